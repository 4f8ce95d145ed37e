import { type Clock, type Family, familyOf, type Link, type Links, type Network } from '@carillon/runtime'
import { defaultGateways, forgetConnections } from '@carillon/sockets/unstable'
import type { TargetEndpoint } from '../accept/targets.ts'
import type { ScanConnections } from './buckets/own-bucket-claims.ts'
import { LocalProber } from './paths/local-prober.ts'
import { Prober } from './return-path/prober.ts'
import { witnessesOf } from './return-path/witnesses.ts'
import { expireDirectRules } from './rules/expiry.ts'
import type { Mesh } from './tunnels.ts'

/** What DSR finds out about this host and its network. */
export interface HostInspector extends AsyncDisposable {
  readonly scan: ScanConnections
  /** Whether the tunnel and the rules of a peer work. */
  reaches(node: string, timeoutMs: number): Promise<boolean>
  /** Whether a packet with the VIP as its source passes the interface. Undefined if there is no device to test with. */
  canReply(vip: string, link: Link, timeoutMs: number): Promise<boolean | undefined>
  /** Whether this host forwards a connection from the tunnel to such Pods. Undefined if that cannot be tested. */
  forwards?(pods: readonly TargetEndpoint[], timeoutMs: number): Promise<boolean | undefined>
  /** Postpones the expiry of the rules. Absent: the rules do not expire. */
  renewRules?(): void
  /** Makes the rules expire now. */
  expireRules?(): void
  hasDefaultRoute(link: string, family: Family): boolean
  /** The addresses to which this host has no route. */
  withoutRoute(addresses: readonly string[]): Promise<readonly string[]>
}

/** How long the result of a route lookup is reused. */
const routeCacheMs = 10_000

/** Inspects the kernel that this process runs on. */
export function inspectHost(
  { clock, network, links }: { readonly clock: Clock; readonly network: Network; readonly links: Links },
  mesh: () => Mesh | undefined,
): HostInspector {
  const prober = new Prober({ clock, network, mesh, links: () => links.current() })
  const local = new LocalProber(network, clock)
  let routes = { until: 0, links: links.current(), known: new Map<string, Promise<boolean>>() }
  const hasRoute = (address: string): Promise<boolean> => {
    if (clock.now() >= routes.until || routes.links !== links.current())
      routes = { until: clock.now() + routeCacheMs, links: links.current(), known: new Map() }
    const found =
      routes.known.get(address) ??
      Promise.resolve(network.sourceAddress?.(address)).then(
        () => true,
        () => false,
      )
    routes.known.set(address, found)
    return found
  }
  return {
    scan: forgetConnections,
    reaches: (node, timeoutMs) => prober.reaches(node, timeoutMs),
    async canReply(vip, link, timeoutMs) {
      const family = familyOf(vip)
      const neighbours = (await network.neighbours?.().catch(() => undefined)) ?? []
      const witnesses = witnessesOf(link, family, neighbours, defaultGateways(family))
      return witnesses.length === 0 ? undefined : await prober.canReply(vip, link, witnesses, timeoutMs)
    },
    async forwards(pods, timeoutMs) {
      const own = mesh()
      return own && (await local.forwards(own.address, pods, timeoutMs))
    },
    renewRules() {
      const own = mesh()
      if (own) void local.renewRules(own.address)
    },
    // After a failure, the rules expire with their lifetime.
    expireRules: () => void expireDirectRules(network).catch(() => undefined),
    hasDefaultRoute: (link, family) => defaultGateways(family).some(gateway => gateway.link === link),
    async withoutRoute(addresses) {
      const found = await Promise.all(addresses.map(hasRoute))
      return addresses.filter((_, i) => !found[i])
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([prober, local].map(part => part[Symbol.asyncDispose]()))
    },
  }
}
