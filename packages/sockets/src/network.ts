import type {
  ClosedConnection,
  Connection,
  Endpoint,
  Neighbour,
  Network,
  RouteTable,
  SocketOptions,
} from '@carillon/runtime'
import { moduleFile, type VipLookup } from '@carillon/runtime/unstable'
import { watchClosedConnections } from './connections/closed-connections.ts'
import { readConnections } from './connections/connections.ts'
import { openDatagrams } from './datagrams.ts'
import { openFrames } from './frames.ts'
import { openIcmp6, type SystemIcmp6 } from './icmp6.ts'
import { LinkRemovalWatcher } from './link-removal-watcher.ts'
import { openLinks } from './links.ts'
import { isLoopbackVip } from './loopback-addresses.ts'
import { hasNative, native } from './native.ts'
import { openPortableDatagrams } from './portable/datagrams.ts'
import { openPortableLinks, portableSourceAddress } from './portable/links.ts'
import { connectPortably, openPortableListener } from './portable/streams.ts'
import { defaultGateways, forwardsIpv6 } from './routing/default-route.ts'
import { readNeighbours } from './routing/neighbours.ts'
import { type LinkWatchers, openRouteTable } from './routing/route-table.ts'
import { sourceAddress } from './routing/source-address.ts'
import { type ConnectOptions, connectStream } from './tcp/connect.ts'
import { openListener } from './tcp/listen.ts'
import type { SystemStream } from './tcp/stream.ts'

/** The host's `Network`. Its streams are `node:net` Sockets, and its ICMPv6 sockets have statistics. */
export interface SystemNetwork extends Network {
  connect(to: Endpoint, options?: ConnectOptions): Promise<SystemStream>
  icmp6(link: number, types: readonly number[]): Promise<SystemIcmp6>
  neighbours(): Promise<readonly Neighbour[]>
  connections(remote: string, options?: { readonly all?: boolean }): Promise<readonly Connection[]>
  sourceAddress(to: string, options?: Pick<SocketOptions, 'device'>): Promise<string>
  routeTable(table: number): Promise<RouteTable>
  closedConnections(port: number, handle: (connection: ClosedConnection) => void): Promise<AsyncDisposable>
}

/** URL of this module, from which `threadModule`, the entry point that a worker imports, is derived. */
const here = moduleFile(import.meta.url)
const threadModule = new URL(here.endsWith('.ts') ? './index.ts' : './index.js', here).href

/**
 * Whether to fall back to Node's own sockets: the addon is missing and no option needs it. `networkControl`
 * is ignored, since it only affects queueing.
 */
const isPortable = ({
  device,
  ttl,
  minimumTtl,
  reuse,
  md5,
}: SocketOptions & { readonly reuse?: boolean; readonly md5?: unknown } = {}): boolean =>
  !hasNative() &&
  device === undefined &&
  ttl === undefined &&
  minimumTtl === undefined &&
  !reuse &&
  (md5 === undefined || (Array.isArray(md5) && md5.length === 0))

/**
 * The host's network, in the network namespace of the calling thread. Sockets are opened synchronously, and a
 * failure rejects with a CarillonError (see `codes`).
 *
 * UDP, TCP and the list of interfaces work wherever Node does. Everything else needs Linux and the addon, and
 * rejects with `SOCKETS_UNAVAILABLE` without them, as it does in Bun and Deno.
 *
 * @example
 * ```ts
 * import { systemNetwork } from 'carillon/sockets'
 *
 * await using socket = await systemNetwork().datagrams({ address: '127.0.0.1', port: 0 })
 * console.log(socket.local.port)
 * ```
 */
export function systemNetwork(): SystemNetwork {
  const removals = new LinkRemovalWatcher(() => openLinks(native()))
  const linkWatchers: LinkWatchers = new Set()
  const network: SystemNetwork & VipLookup = {
    async datagrams(at, options = {}) {
      return isPortable(options) ? openPortableDatagrams(at) : openDatagrams(native(), at, options)
    },
    async listen(at, options = {}) {
      return isPortable(options) ? openPortableListener(at) : openListener(native(), at, options)
    },
    async connect(to, options = {}) {
      return isPortable(options) ? connectPortably(to, options) : connectStream(native(), to, options)
    },
    async frames(link, etherType, filter) {
      return openFrames(native(), removals, link, etherType, filter)
    },
    async icmp6(link, types) {
      return openIcmp6(native(), link, types)
    },
    async links() {
      if (isPortable()) return openPortableLinks()
      return openLinks(native(), link => {
        for (const touched of linkWatchers) touched(link)
      })
    },
    async neighbours() {
      return readNeighbours(native())
    },
    isVip: isLoopbackVip,
    gateways: defaultGateways,
    forwardsIpv6,
    async connections(remote, { all = false } = {}) {
      return readConnections(native(), remote, all)
    },
    async sourceAddress(to, options = {}) {
      return isPortable(options) ? portableSourceAddress(to) : sourceAddress(native(), to, options)
    },
    async closedConnections(port, handle) {
      return watchClosedConnections(native(), port, handle)
    },
    async routeTable(table) {
      return openRouteTable(native(), table, linkWatchers)
    },
  }
  // Not enumerable, so that a spread copy with overridden methods does not claim to be importable by a
  // worker.
  return Object.defineProperty(network, 'threadModule', { value: threadModule })
}
