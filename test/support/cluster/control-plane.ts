import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from './machine.ts'

export const serviceCidrs = '10.96.0.0/16,fd96::/112'
const port = 6443

/** Users of the cluster's own programs, with their groups. */
const users = {
  admin: 'system:masters',
  'system:kube-proxy': '',
  'system:kube-controller-manager': '',
  'system:kube-scheduler': '',
}

/** etcd, API server, controller manager and scheduler on one node. */
export class ControlPlane {
  readonly #folder: string
  readonly #address: string
  readonly #tokens = new Map<string, string>()

  readonly #monitorGracePeriod: string

  /** @param address the node address at which the API server is reachable */
  constructor(folder: string, address: string, nodes: readonly string[], monitorGracePeriod: string) {
    this.#monitorGracePeriod = monitorGracePeriod
    this.#folder = folder
    this.#address = address
    mkdirSync(folder, { recursive: true })
    const groups: Readonly<Record<string, string>> = {
      ...users,
      ...Object.fromEntries(nodes.map(name => [`system:node:${name}`, 'system:nodes'])),
    }
    const lines = Object.entries(groups).map(([user, group]) => {
      const token = randomBytes(16).toString('hex')
      this.#tokens.set(user, token)
      return `${token},${user},${user},${group}\n`
    })
    writeFileSync(this.#file('tokens.csv'), lines.join(''), { mode: 0o600 })
    const { publicKey, privateKey } = generateKeyPairSync('rsa', {
      modulusLength: 2048,
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
    })
    writeFileSync(this.#file('accounts.pub'), publicKey)
    writeFileSync(this.#file('accounts.key'), privateKey, { mode: 0o600 })
  }

  #file(name: string): string {
    return join(this.#folder, name)
  }

  /** The path of a kubeconfig file for one of the users. */
  kubeconfig(user: string): string {
    const path = this.#file(`${user.replaceAll(':', '-')}.kubeconfig`)
    const cluster = {
      server: `https://${this.#address}:${port}`,
      'certificate-authority': this.#file('certificates/apiserver.crt'),
    }
    const content = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'e2e', cluster }],
      users: [{ name: user, user: { token: this.#tokens.get(user) } }],
      contexts: [{ name: 'e2e', context: { cluster: 'e2e', user } }],
      'current-context': 'e2e',
    }
    writeFileSync(path, JSON.stringify(content), { mode: 0o600 })
    return path
  }

  /** Copies the files of etcd, which must be paused. */
  backUp(): void {
    cpSync(this.#file('etcd'), this.#file('etcd-backup'), { recursive: true })
  }

  /** Replaces the files of etcd, which must have stopped. */
  restore(): void {
    rmSync(this.#file('etcd'), { recursive: true })
    renameSync(this.#file('etcd-backup'), this.#file('etcd'))
  }

  /** Starts etcd and the API server, which generates a self-signed certificate. */
  startServer(machine: Machine, programs: string, logs: string): void {
    machine.start(join(logs, 'etcd'), join(programs, 'etcd'), [
      `--data-dir=${this.#file('etcd')}`,
      '--unsafe-no-fsync=true',
    ])
    machine.start(join(logs, 'kube-apiserver'), join(programs, 'kube-apiserver'), [
      '--etcd-servers=http://127.0.0.1:2379',
      `--advertise-address=${this.#address}`,
      `--secure-port=${port}`,
      `--cert-dir=${this.#file('certificates')}`,
      `--service-cluster-ip-range=${serviceCidrs}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${this.#file('accounts.pub')}`,
      `--service-account-signing-key-file=${this.#file('accounts.key')}`,
      `--token-auth-file=${this.#file('tokens.csv')}`,
      '--authorization-mode=Node,RBAC',
      '--enable-admission-plugins=NodeRestriction',
      '--allow-privileged=true',
      // Node names do not resolve in this cluster.
      '--kubelet-preferred-address-types=InternalIP',
    ])
  }

  startControllers(machine: Machine, programs: string, logs: string): void {
    machine.start(join(logs, 'kube-controller-manager'), join(programs, 'kube-controller-manager'), [
      `--kubeconfig=${this.kubeconfig('system:kube-controller-manager')}`,
      `--root-ca-file=${this.#file('certificates/apiserver.crt')}`,
      `--service-account-private-key-file=${this.#file('accounts.key')}`,
      '--use-service-account-credentials=true',
      '--leader-elect=false',
      `--node-monitor-grace-period=${this.#monitorGracePeriod}`,
    ])
    machine.start(join(logs, 'kube-scheduler'), join(programs, 'kube-scheduler'), [
      `--kubeconfig=${this.kubeconfig('system:kube-scheduler')}`,
      '--leader-elect=false',
    ])
  }
}
