import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { writeKeyFile } from '../../test/support/lab/gossip-key.ts'

/** The virtual IPs, by address family. */
export const vip = { 4: '10.77.0.100', 6: 'fd77::100' } as const

/** Name and address of a node. */
export interface Peer {
  readonly name: string
  readonly address: string
}

/** The node on which a speaker is started. */
export interface Placement extends Peer {
  /** Node number, starting at 1. */
  readonly number: number
  readonly others: readonly Peer[]
  /** An empty working folder for this speaker. */
  readonly folder: string
}

/** A VIP failover implementation under test. */
export interface SpeakerKind {
  readonly name: string
  /** False for keepalived, which leaves its VIPs on the interface when it is killed. */
  readonly isCarillon: boolean
  /** Maximum time to wait for a failover, in milliseconds. */
  readonly timeoutMs: number
  /** Maximum time between the first and the last speaker becoming ready, in milliseconds. */
  readonly startSkewMs?: number
  /** The speaker's longest timer interval. Faults are injected at a random point within it. */
  readonly phaseMs: number
  /** Writes the configuration into the node's folder. Returns the command line. */
  prepare(place: Placement): readonly [command: string, ...args: string[]]
}

/** Path of the built CLI. */
export const bin = fileURLToPath(new URL('../../../../packages/cli/bin/carillon.js', import.meta.url))

const manifests = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan }
spec: { addresses: [${vip[4]}/32, '${vip[6]}/128'] }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: all }
---
apiVersion: v1
kind: Service
metadata:
  name: echo
  annotations: { metallb.io/loadBalancerIPs: '${vip[4]},${vip[6]}' }
spec: { type: LoadBalancer, ports: [{ port: 7000, protocol: UDP }] }
`

/**
 * `carillon run --address` with a gossip profile.
 *
 * @param hasManifests uses `--manifests` and `--accept local` instead
 */
export function carillon(profile: 'fastest' | 'fast' | 'lan', hasManifests = false): SpeakerKind {
  return {
    name: profile,
    isCarillon: true,
    timeoutMs: profile === 'lan' ? 15_000 : 4000,
    phaseMs: profile === 'lan' ? 1000 : 250,
    prepare({ name, address, others, folder }) {
      const path = join(folder, 'cluster.yaml')
      writeFileSync(path, manifests)
      const where = ['--gossip-bind', address, ...others.flatMap(peer => ['--gossip-join', peer.address])]
      const vips = hasManifests
        ? ['--manifests', path, '--accept', 'local', '--check-ports', 'off']
        : ['--address', vip[4], '--address', vip[6]]
      const what = ['--node', name, ...vips, '--gossip-profile', profile]
      const key = ['--gossip-key-file', writeKeyFile(folder)]
      return [execPath, bin, 'run', ...what, ...where, ...key, '--http', 'off', '--log-level', 'warn']
    },
  }
}

/** A program that calls `createSpeaker` for the IPv4 VIP, and blocks its main thread for `blockMs` at a time. */
export function embedded(blockMs = 0): SpeakerKind {
  const program = fileURLToPath(new URL('./embedded-speaker.js', import.meta.url))
  return {
    ...carillon('fast'),
    name: 'embedded',
    prepare: ({ name, address, others, folder }) => [
      execPath,
      program,
      name,
      writeKeyFile(folder),
      address,
      others.map(peer => peer.address).join(),
      vip[4],
      String(blockMs),
    ],
  }
}

/** Number of Services of a busy speaker. */
const manyServices = 10_000

/** Like `carillon('fast')`, but reloads 10,000 Services continuously, so that its main thread is never idle. */
export function busyCarillon(): SpeakerKind {
  const base = carillon('fast', true)
  return {
    ...base,
    name: 'fast busy',
    // Long enough that a slow failover is measured in full.
    timeoutMs: 30_000,
    startSkewMs: 15_000,
    prepare(place) {
      const { folder } = place
      const command = base.prepare(place)
      const others = Array.from({ length: manyServices }, (_, i) => {
        const address = `10.78.${64 + Math.floor(i / 256)}.${i % 256}`
        return `---
apiVersion: v1
kind: Service
metadata:
  name: web-${i}
  annotations: { metallb.io/loadBalancerIPs: ${address} }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`
      })
      const pool = `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: others }
spec: { addresses: [10.78.64.0/18] }
`
      writeFileSync(join(folder, 'many'), `${manifests}${pool}${others.join('')}`)
      const rewrite =
        'while sleep 0.2; do cp many next && echo "# $((i=i+1))" >> next && mv next cluster.yaml; done'
      // The shell execs the speaker, so the child's PID is the speaker's.
      return ['sh', '-c', `cd "$0" && { ${rewrite}; } & exec "$@"`, folder, ...command]
    },
  }
}

interface KeepalivedOptions {
  /** @default [4, 6] */
  readonly families?: readonly (4 | 6)[]
  /** False sets `nopreempt`. @default true */
  readonly preempts?: boolean
}

/** keepalived with one VRRP instance per family and `seconds` as `advert_int`. The first node has the highest priority. */
export function keepalived(
  seconds: number,
  { families = [4, 6], preempts = true }: KeepalivedOptions = {},
): SpeakerKind {
  const instance = (family: 4 | 6, number: number): string => {
    const version = family === 4 && seconds >= 1 ? 2 : 3
    const addresses = family === 4 ? [`${vip[4]}/24`] : ['fe80::56', `${vip[6]}/64`]
    return `vrrp_instance V${family} {
  state BACKUP
  interface eth0
  virtual_router_id 5${family}
  priority ${Math.max(10, 150 - 30 * (number - 1))}
  advert_int ${seconds}
  version ${version}
  ${preempts ? '' : 'nopreempt'}
  virtual_ipaddress {
    ${addresses.join('\n    ')}
  }
}
`
  }
  return {
    name: `keepalived ${seconds}`,
    isCarillon: false,
    timeoutMs: 4000 + 4000 * seconds,
    phaseMs: 1000 * seconds,
    prepare({ name, number, folder }) {
      const path = join(folder, 'keepalived.conf')
      const version = seconds >= 1 ? 2 : 3
      const global = `global_defs {\n  router_id ${name}\n  vrrp_version ${version}\n}\n`
      const instances = families.map(family => instance(family, number))
      writeFileSync(path, [global, ...instances].join(''))
      const files = ['-p', join(folder, 'main.pid'), '-r', join(folder, 'vrrp.pid')]
      return ['keepalived', '--dont-fork', '--log-console', '-P', '-f', path, ...files]
    },
  }
}
