import type { Faults } from '@carillon/core'
import { type Clock, familyOf, type Logger } from '@carillon/runtime'
import { listed } from '@carillon/runtime/unstable'
import type { TargetEndpoint } from '../../accept/targets.ts'
import { reasons } from '../direct-return-status.ts'
import type { DsrPort } from '../dsr-services.ts'
import type { HostInspector } from '../host-inspector.ts'
import { PathMonitor, type PathProbe } from './path-monitor.ts'

interface PathChecksOptions {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly inspector: HostInspector | undefined
  readonly faults: Pick<Faults, 'report' | 'resolve'> | undefined
  /** The running peers that may get packets from this node. */
  readonly peers: () => readonly string[]
  /** Whether the kernel refuses updates. The outdated rules are then not renewed. */
  readonly isRefused: () => boolean
  readonly changed: () => void
}

/** A NetworkPolicy may drop the probes for some Pods. */
const maxProbedPods = 4

const advice =
  'open UDP port 7948 between the nodes, and accept forwarded DNAT connections on each node; run "carillon doctor" there'

/** No node has such a name. */
const forwardingPath = (address: string): string => `forwarding IPv${familyOf(address)}`

/**
 * Probes the way of a client's packet: through the tunnel to each peer, and from the tunnel to this node's Pods. New connections
 * avoid a path that fails, whatever the cause. Each round also renews the rules.
 */
export class PathChecks implements Disposable {
  readonly #options: PathChecksOptions
  readonly #monitor: PathMonitor
  #ports: readonly DsrPort[] = []
  #hostAddresses: ReadonlySet<string> = new Set()
  /** The Pods to probe, by path. */
  #pods = new Map<string, TargetEndpoint[]>()
  /** By VIP. */
  #problems: ReadonlyMap<string, string> = new Map()

  constructor(options: PathChecksOptions) {
    this.#options = options
    this.#monitor = new PathMonitor(options.clock, () => this.#startRound(), options.changed)
  }

  /** @param hostAddresses packets for a Pod with one of these addresses are not forwarded */
  update(ports: readonly DsrPort[], hostAddresses: ReadonlySet<string>): void {
    this.#ports = ports
    this.#hostAddresses = hostAddresses
    this.#pods = new Map()
    for (const port of ports) {
      const pod = this.#localPodOf(port)
      if (!pod) continue
      const pods = this.#pods.get(forwardingPath(pod.address)) ?? []
      if (pods.length < maxProbedPods) this.#pods.set(forwardingPath(pod.address), [...pods, pod])
    }
    if (ports.length > 0 && this.#options.inspector) this.#monitor.start()
    else this.#monitor[Symbol.dispose]()
    this.#report()
  }

  /** Whether probes through the tunnel to a peer get no response. */
  isBlocked(peer: string): boolean {
    return this.#monitor.failed.has(peer)
  }

  /** The VIPs whose packets this node does not forward to its Pods. */
  get unforwarded(): readonly string[] {
    return this.#monitor.failed.size === 0
      ? []
      : this.#ports.filter(port => this.#isUnforwarded(port)).map(({ address }) => address)
  }

  problemOf(address: string): string | undefined {
    return this.#problems.get(address)
  }

  #localPodOf({ hasLocalPod, endpoints }: DsrPort): TargetEndpoint | undefined {
    if (!hasLocalPod) return undefined
    return endpoints.find(
      ({ node, address }) => node === this.#options.node && !this.#hostAddresses.has(address),
    )
  }

  #isUnforwarded(port: DsrPort): boolean {
    return this.#monitor.failed.has(forwardingPath(port.address)) && this.#localPodOf(port) !== undefined
  }

  #startRound(): ReadonlyMap<string, PathProbe> {
    const { inspector, peers, isRefused } = this.#options
    const probes = new Map<string, PathProbe>()
    // Without current rules, a failed probe says nothing about its path.
    if (!inspector || isRefused()) return probes
    inspector.renewRules?.()
    for (const peer of peers()) probes.set(peer, ms => inspector.reaches(peer, ms))
    for (const [path, pods] of this.#pods)
      probes.set(path, async ms => (await inspector.forwards?.(pods, ms)) !== false)
    return probes
  }

  #report(): void {
    const { node, faults, log } = this.#options
    const problems = new Map<string, string>()
    for (const port of this.#monitor.failed.size > 0 ? this.#ports : []) {
      const blocked = new Set(port.endpoints.flatMap(({ node = '' }) => (this.isBlocked(node) ? node : [])))
      if (this.#isUnforwarded(port)) problems.set(port.address, reasons.unforwarded(node))
      else if (blocked.size > 0)
        problems.set(port.address, reasons.blocked(node, listed([...blocked].sort(), 3)))
    }
    for (const address of this.#problems.keys())
      if (!problems.has(address)) faults?.resolve(address, 'dsrPath')
    for (const [address, message] of problems)
      faults?.report({ address, code: 'dsrPath', node, message, advice })
    const [first] = problems.values()
    if (first !== undefined && this.#problems.size === 0) log.warn({ advice }, first)
    if (first === undefined && this.#problems.size > 0) log.info({}, 'no DSR path fails any more')
    this.#problems = problems
  }

  [Symbol.dispose](): void {
    this.#monitor[Symbol.dispose]()
  }
}
