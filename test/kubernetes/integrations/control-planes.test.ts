import type { ChildProcess } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'
import { monotonic } from '../../support/lab/arp-watch.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const service = `default/address-${vip.replaceAll('.', '-')}`
const nodes = ['node-a', 'node-b', 'node-c'] as const
const addressOf = (node: string): string => `10.77.0.1${(nodes as readonly string[]).indexOf(node) + 1}`
const client = fileURLToPath(new URL('../../support/cluster/readiness.mjs', import.meta.url))
/** Longer than the client's request timeout. */
const quietMs = 2000

/**
 * Hosts with an etcd member and an API server each, as kubeadm sets them up. Runs alone: alongside a cluster, an API
 * server can be slow for seconds, and the VIP then rightly fails over.
 */
describeLab('control-plane VIP on three hosts', ['kubernetes'], () => {
  let lab: SpeakerLab
  let programs = ''
  const failed: number[] = []
  const servers = new Map<string, ChildProcess>()
  const members = new Map<string, ChildProcess>()

  const startMember = (node: string): void => {
    const cluster = nodes.map(name => `${name}=http://${addressOf(name)}:2380`).join()
    const own = `http://${addressOf(node)}`
    members.set(
      node,
      lab.net.spawn(
        node,
        join(programs, 'etcd'),
        [
          `--name=${node}`,
          `--data-dir=${join(lab.folder, node, 'etcd')}`,
          `--initial-cluster=${cluster}`,
          `--initial-advertise-peer-urls=${own}:2380`,
          `--listen-peer-urls=${own}:2380`,
          '--listen-client-urls=http://127.0.0.1:2379',
          '--advertise-client-urls=http://127.0.0.1:2379',
          '--unsafe-no-fsync=true',
        ],
        { stdio: 'ignore' },
      ),
    )
  }
  const startServer = (node: string): void => {
    const words = [
      '--etcd-servers=http://127.0.0.1:2379',
      `--advertise-address=${addressOf(node)}`,
      `--cert-dir=${join(lab.folder, node, 'certificates')}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${join(lab.folder, 'accounts.pub')}`,
      `--service-account-signing-key-file=${join(lab.folder, 'accounts.key')}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      '--authorization-mode=RBAC',
    ]
    servers.set(node, lab.net.spawn(node, join(programs, 'kube-apiserver'), words, { stdio: 'ignore' }))
  }
  /** Returns the host that holds the VIP. */
  const owner = async (): Promise<string> => (await lab.waitForOwner(service, one => one !== null)) ?? ''
  /** Injects a failure on the owner, and waits until another host serves all new connections. Returns the former owner. */
  const movesAfter = async (name: string, fault: (owner: string) => unknown): Promise<string> => {
    const from = await owner()
    await fault(from)
    // A host without its link soon takes its peers for dead, and then knows of no owner.
    const peers = nodes.filter(node => node !== from)
    const hasMoved = () =>
      lab.owner(service, peers).then(
        now => peers.some(peer => peer === now) || undefined,
        () => undefined,
      )
    await eventually(`${name}: the VIP fails over`, hasMoved)
    const isServed = () => monotonic() - (failed.at(-1) ?? 0) > quietMs || undefined
    await eventually(`${name}: all connections are served`, isServed)
    return from
  }
  const isReady = (node: string): Promise<unknown> =>
    eventually(`the API server on ${node} is ready`, async () => {
      const words = ['--silent', '--insecure', '--max-time', '1', 'https://127.0.0.1:6443/readyz']
      return (await lab.net.exec(node, 'curl', words)).stdout === 'ok' || undefined
    })

  beforeAll(async () => {
    programs = kubernetesPrograms()
    lab = await SpeakerLab.build('planes', { nodes, manifests: '', gossip: 'fast' })
    for (const node of nodes) mkdirSync(join(lab.folder, node))
    const { publicKey, privateKey } = generateKeyPairSync('rsa', {
      modulusLength: 2048,
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
    })
    writeFileSync(join(lab.folder, 'accounts.pub'), publicKey)
    writeFileSync(join(lab.folder, 'accounts.key'), privateKey)
  })

  beforeEach(({ onTestFailed }) => {
    onTestFailed(() => void process.stderr.write(nodes.map(node => lab.log(node)).join('\n')))
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('the VIP has a stable owner before any API server runs, then moves to the first ready API server', async () => {
    const hosts = nodes.map(addressOf).join()
    const words = [bin, 'control-plane', '--systemd', '--address', vip, '--hosts', hosts, ...lab.keyFlags]
    const { stdout } = await lab.client(execPath, ...words)
    const [, options = ''] = /CARILLON_OPTIONS=([^"]*)"/.exec(stdout) ?? []
    const split = options.split(' ').flatMap(word => word.split(/=(.*)/, 2))
    await lab.start(nodes, [...split, '--http', '127.0.0.1:7472'])
    const first = await owner()
    await pause(quietMs)
    expect(await owner()).toBe(first)

    const last = nodes.find(node => node !== first) ?? ''
    for (const node of nodes) startMember(node)
    startServer(last)
    await isReady(last)
    await eventually(
      'the VIP is on the host with the API server',
      async () => (await owner()) === last || undefined,
    )
    for (const node of nodes.filter(one => one !== last)) {
      startServer(node)
      await isReady(node)
    }
    expect(await owner()).toBe(last)
    const { stdout: lines } = lab.net.spawn('client', execPath, [client, `https://${vip}:6443/readyz`, '10'])
    if (lines) createInterface(lines).on('line', line => failed.push(Number(line)))
  })

  it('the VIP fails over when the API server is killed, hangs, stops or loses etcd, or its host is isolated', async () => {
    const killed = await movesAfter('killed', node => servers.get(node)?.kill('SIGKILL'))
    startServer(killed)
    await isReady(killed)
    const hanging = await movesAfter('hanging', node => servers.get(node)?.kill('SIGSTOP'))
    servers.get(hanging)?.kill('SIGCONT')
    await isReady(hanging)
    const upgraded = await movesAfter('stopped', node => servers.get(node)?.kill('SIGTERM'))
    startServer(upgraded)
    await isReady(upgraded)
    // Without etcd, the API server responds with 500 or not at all.
    const unready = await movesAfter('without etcd', node => members.get(node)?.kill('SIGSTOP'))
    members.get(unready)?.kill('SIGCONT')
    await isReady(unready)
    const port = (node: string): string => lab.port(node).port
    const cut = await movesAfter('cut', node => lab.net.ipIn('switch', 'link', 'set', port(node), 'down'))
    await lab.net.ipIn('switch', 'link', 'set', port(cut), 'up')
  })

  it('the VIP stays on its host when all API servers are down', async () => {
    for (const node of nodes) servers.get(node)?.kill('SIGKILL')
    await pause(quietMs)
    const last = await owner()
    await pause(quietMs)
    expect(await owner()).toBe(last)
  })
})
