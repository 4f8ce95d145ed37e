import type { Datagrams, Network } from './network.ts'

/** A UDP socket on a wildcard address that can keep the routes of this process's VIPs from changing its source address. */
export interface SourcePinning {
  /** From now on, sends from `own()` to each destination for which the kernel would select a VIP as the source. */
  pinSource(own: () => string): void
  /** The source address that replaces a VIP towards `to`. Undefined if the kernel's choice applies. */
  pinnedSource(to: string): string | undefined
}

/** A network that recognizes the VIPs on this host, also those of a killed process. */
export interface VipLookup {
  /** Whether a speaker has added this address to lo. */
  isVip(address: string): Promise<boolean>
}

/** False if the network cannot tell. */
export async function isVipOn(network: Network, address: string): Promise<boolean> {
  const lookup: Network & Partial<VipLookup> = network
  return (await lookup.isVip?.(address).catch(() => false)) === true
}

/** Undefined if the socket does not support pinning. */
export const sourcePinningOf = (datagrams: Datagrams): SourcePinning | undefined =>
  'pinSource' in datagrams ? (datagrams as Datagrams & SourcePinning) : undefined
