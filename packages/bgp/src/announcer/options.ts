import { CarillonError, canonicalAddress } from '@carillon/runtime'
import type { NetworkModule } from '../bfd/index.ts'
import type { ImportOptions } from '../import/imported-routes.ts'
import { prefixFilter } from '../import/prefix-filter.ts'
import type { ListenOptions } from '../speaker/listeners.ts'
import { checkNestedOptions } from '../speaker/options.ts'

/** Options of `bgp`. */
export interface BgpOptions {
  /**
   * Accept connections from configured peers.
   * @default only when a BGPPeer has the annotation `carillon.io/bgp-passive`
   */
  readonly listen?: ListenOptions
  /**
   * BGP identifier for peers that have no `routerID`.
   * @default this node's IPv4 address on the session, else the node's main IPv4 address, else a hash of its name
   */
  readonly routerId?: string
  /**
   * Install routes learned from the peers in a kernel routing table.
   * @default none
   */
  readonly importRoutes?: ImportOptions
  /**
   * A module that exports a network, such as `carillon/sockets`. BFD then runs in a worker thread, so its
   * sessions survive a busy main thread.
   * @default BFD runs in the calling thread
   */
  readonly bfdNetwork?: NetworkModule
}

const bad = (field: string, value: unknown, wanted: string): CarillonError =>
  new CarillonError('BAD_OPTIONS', `${field} is ${JSON.stringify(value)}: expected ${wanted}`, { field })

/** Validates the options. Throws `BAD_OPTIONS`, which names the field, or a `TypeError` for an unknown field. */
export function checkOptions({ listen, routerId, importRoutes }: BgpOptions): void {
  checkNestedOptions({ listen, importRoutes })
  if (importRoutes) prefixFilter(importRoutes.prefixes)
  const { port, address } = listen ?? {}
  if (port !== undefined && !(Number.isInteger(port) && port >= 1 && port <= 65535))
    throw bad('listen.port', port, 'a TCP port')
  if (address !== undefined && canonicalAddress(address) === undefined)
    throw bad('listen.address', address, 'an IP address')
  if (routerId === undefined) return
  const canonical = canonicalAddress(routerId)
  if (canonical === undefined || canonical.includes(':') || canonical === '0.0.0.0')
    throw bad('routerId', routerId, 'an IPv4 address other than 0.0.0.0')
}
