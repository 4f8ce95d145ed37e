import { networkInterfaces } from 'node:os'
import { parseAddress } from '@carillon/runtime'
import type { ErrorContext } from './failure.ts'
import { markedAddressesOf } from './loopback-addresses.ts'
import { native } from './native.ts'
import { interfaceVipMetric } from './netlink/address.ts'
import { addressRequest } from './netlink/address-request.ts'
import { changeInBatches } from './netlink/batch.ts'

/** A VIP as an address of an interface other than lo. The links of a network do not list it. */
export interface InterfaceVip {
  readonly address: string
  readonly interface: string
  /** Marks the address as this speaker's. */
  readonly gossipPort: number
  /** For IPv6: the kernel prefers other source addresses (RFC 6724 section 5, rule 3). */
  readonly isDeprecated?: boolean
}

/** The kernel removes the address unless it is added again within this time. */
export const interfaceVipSeconds = 8

const context: ErrorContext = { operation: 'VIP on its interface (rtnetlink)', needs: 'CAP_NET_ADMIN' }

/** Adds, renews or removes the address. Removing a missing one is no error. */
export async function setInterfaceVip(vip: InterfaceVip, add: boolean): Promise<void> {
  const sockets = native()
  const change = {
    add,
    address: parseAddress(vip.address),
    link: sockets.interfaceIndex(vip.interface),
    metric: interfaceVipMetric + vip.gossipPort,
    lifetimeSeconds: interfaceVipSeconds,
    replace: true,
    isSource: !vip.isDeprecated,
    skipsDad: true,
  }
  const [error] = await changeInBatches(sockets, context, [{ add, address: vip.address }], (_, sequence) =>
    addressRequest(change, sequence),
  )
  const isMissing = error?.code === 'EADDRNOTAVAIL' || error?.code === 'ENODEV'
  if (error && (add || !isMissing)) throw error
}

/** Removes the addresses that a killed speaker with this gossip port has left on running interfaces. */
export async function removeInterfaceVips(gossipPort: number): Promise<void> {
  for (const name of Object.keys(networkInterfaces()))
    for (const { address, metric } of await markedAddressesOf(name))
      if (metric === interfaceVipMetric + gossipPort)
        await setInterfaceVip({ address, interface: name, gossipPort }, false)
}
