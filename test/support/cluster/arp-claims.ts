import type { Capture } from '../lab/capture.ts'

/** An ARP frame in which a host claims an address. */
export interface ArpClaim {
  /** Milliseconds since 1970. */
  readonly at: number
  readonly address: string
  readonly mac: string
}

/** Returns, in order, every captured ARP frame whose sender IP is one of `addresses`. */
export async function arpClaimsIn(
  capture: Capture,
  addresses: readonly string[],
): Promise<readonly ArpClaim[]> {
  const fields = ['frame.time_epoch', 'arp.src.proto_ipv4', 'arp.src.hw_mac'] as const
  const frames = await capture.frames('arp', fields)
  return frames
    .map(frame => ({
      at: 1000 * Number(frame['frame.time_epoch']),
      address: frame['arp.src.proto_ipv4'],
      mac: frame['arp.src.hw_mac'],
    }))
    .filter(({ address }) => addresses.includes(address))
}

/**
 * Returns the claims that violate a clean failover: an address moves once, from its owner in `before` to its
 * owner in `after`, and no other node ever claims it.
 */
export function wrongArpClaims<Named extends ArpClaim & { readonly node: string }>(
  claims: readonly Named[],
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): readonly Named[] {
  const moved = new Set<string>()
  return claims.filter(({ address, node }) => {
    if (node === after.get(address)) {
      moved.add(address)
      return false
    }
    return node !== before.get(address) || moved.has(address)
  })
}
