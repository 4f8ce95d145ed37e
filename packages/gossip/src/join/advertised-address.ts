import { type Family, familyOf, formatAddress, type Link, type Network, systemClock } from '@carillon/runtime'
import {
  dnsLookup,
  globalAddress,
  isVipOn,
  localAddressFor,
  mainAddress,
  parseJoinTarget,
  within,
} from '@carillon/runtime/unstable'
import type { GossipOptions } from '../gossip-options.ts'

/** Timeout for resolving the join targets, in milliseconds, so that the member starts even if DNS is down. */
const resolveMs = 1000

/** The options that determine the advertised address. */
export type AdvertisedAddressOptions = Pick<GossipOptions, 'network' | 'join' | 'resolve' | 'clock'>

/**
 * Chooses the address to advertise for the bind address `bound`. For a wildcard, that is the source address
 * towards the join targets, or else the host's main address. For 0.0.0.0, IPv6 is chosen only if IPv4 is not
 * usable.
 */
export async function advertisedAddress(options: AdvertisedAddressOptions, bound: string): Promise<string> {
  if (bound !== '0.0.0.0' && bound !== '::') return bound
  const links = await options.network.links()
  try {
    const all = links.current()
    const source = await sourceTowardsMembers(options, bound, all)
    if (source !== undefined) return stableAddress(source, all)
    const families: readonly Family[] = bound === '::' ? [6, 4] : [4, 6]
    const main = first(families, family => mainAddress(all, family, links.defaultLink?.(family)))
    const others = all.filter(({ loopback, up }) => up && !loopback)
    const address = main ?? first(families, family => globalAddress(others, family))
    if (address) return formatAddress(address)
    return '127.0.0.1'
  } finally {
    await links[Symbol.asyncDispose]()
  }
}

function first<Item, Found>(
  items: readonly Item[],
  find: (item: Item) => Found | undefined,
): Found | undefined {
  for (const item of items) {
    const found = find(item)
    if (found !== undefined) return found
  }
  return undefined
}

/** This host's source address towards the first join target that has a route. */
async function sourceTowardsMembers(
  options: AdvertisedAddressOptions,
  bound: string,
  links: readonly Link[],
): Promise<string | undefined> {
  const { network, join = [] } = options
  const targets = join.map(target => parseJoinTarget(target, 0))
  const hosts = (named: boolean): readonly string[] =>
    targets.filter(target => target.named === named).map(({ at }) => at.address)
  const families: readonly Family[] = bound === '::' ? [4, 6] : [4]
  const [given, names] = [hosts(false), hosts(true)]
  const source = await sourceTowards(network, given, families, links)
  if (source !== undefined) return source
  const found = names.length > 0 ? await resolved(names, options) : []
  return (
    (await sourceTowards(network, found, families, links)) ??
    (await sourceTowards(network, [...given, ...found], [6], links))
  )
}

async function sourceTowards(
  network: Network,
  addresses: readonly string[],
  families: readonly Family[],
  links: readonly Link[],
): Promise<string | undefined> {
  for (const address of addresses) {
    if (!families.includes(familyOf(address))) continue
    const source = await ownSource(network, address, links)
    // Skip loopback, unspecified and link-local addresses, which peers cannot use.
    if (source !== undefined && !/^(127\.|0\.|fe[89ab]|::1?$)/.test(source)) return source
  }
  return undefined
}

/** The route of a killed process's VIP may still cover `to`. That VIP is about to expire, and so must not be advertised. */
async function ownSource(network: Network, to: string, links: readonly Link[]): Promise<string | undefined> {
  const source = await network.sourceAddress?.(to).catch(() => undefined)
  if (source === undefined) return undefined
  return (await isVipOn(network, source)) ? localAddressFor(to, links)?.address : source
}

/** Resolves `names` and returns the addresses found within `resolveMs`. */
async function resolved(
  names: readonly string[],
  options: AdvertisedAddressOptions,
): Promise<readonly string[]> {
  const { clock = systemClock, resolve = dnsLookup } = options
  const found: string[] = []
  const lookups = names.map(async name => {
    found.push(...(await resolve(name).catch(() => [])))
  })
  await within(clock, resolveMs, Promise.all(lookups))
  return [...found]
}

/** Replaces a temporary IPv6 source address (RFC 8981) by a stable address of the same interface. */
function stableAddress(source: string, links: readonly Link[]): string {
  const link = links.find(({ addresses }) =>
    addresses.some(entry => entry.address === source && entry.transient),
  )
  const address = link && globalAddress([link], familyOf(source))
  return address ? formatAddress(address) : source
}
