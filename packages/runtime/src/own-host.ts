import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { canonicalAddress } from './address.ts'

const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1'

/** The name or address in a Host header: without port and brackets. */
const hostOf = (header: string): string => header.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')

/** The addresses of this host. */
const ownAddresses = (): readonly (string | undefined)[] =>
  Object.values(networkInterfaces())
    .flatMap((all): readonly NetworkInterfaceInfo[] => all ?? [])
    .map(({ address }) => canonicalAddress(address))

/** Whether a connection arrived over loopback. `local` is its local address, undefined if it is closed. */
export function isOverLoopback(local: string | undefined): boolean {
  const address = canonicalAddress(local ?? '')
  return address !== undefined && isLoopback(address)
}

/** Where a request came in. */
export interface Arrival {
  /** The address that the server is bound to. */
  readonly bound: string
  /** The address of this end of the connection; absent if it is closed. */
  readonly local: string | undefined
}

/**
 * Validates the Host header against DNS rebinding: a website can point its own name at 127.0.0.1 and read the
 * responses through a browser on this host. Over loopback, the header must therefore name this host. Remote
 * clients may use any name, such as that of a proxy or the API server.
 */
export function isOwnHost(header: string | undefined, { bound, local }: Arrival): boolean {
  // HTTP/1.0 needs no such header, and browsers always send one.
  if (!header) return true
  const arrived = canonicalAddress(local ?? '')
  if (arrived !== undefined && !isLoopback(arrived)) return true
  const host = hostOf(header)
  if (/^localhost\.?$/i.test(host)) return true
  const address = canonicalAddress(host)
  if (address === undefined) return false
  return isLoopback(address) || address === canonicalAddress(bound) || ownAddresses().includes(address)
}
