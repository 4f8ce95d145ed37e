import { networkInterfaces } from 'node:os'
import { parseAddress } from '@carillon/runtime'
import { type InterfaceVip, type InterfaceVipKernel, interfaceVipSeconds } from '@carillon/runtime/unstable'
import type { ErrorContext } from './failure.ts'
import { markedAddressesOf } from './loopback-addresses.ts'
import { native } from './native.ts'
import { interfaceVipMetric } from './netlink/address.ts'
import { addressRequest } from './netlink/address-request.ts'
import { changeInBatches } from './netlink/batch.ts'
import { setReplyFilter } from './reply-filter.ts'

const context: ErrorContext = { operation: 'VIP on its interface (rtnetlink)', needs: 'CAP_NET_ADMIN' }

/** @param gossipPort marks the addresses and the filter as this speaker's */
export const interfaceVipKernel = (gossipPort: number): InterfaceVipKernel => ({
  setAddress: (vip, add) => setAddress(vip, add, gossipPort),
  setReplyFilter: (vips, family) => setReplyFilter(vips, family, gossipPort),
})

async function setAddress(vip: InterfaceVip, add: boolean, gossipPort: number): Promise<void> {
  const sockets = native()
  const change = {
    add,
    address: parseAddress(vip.address),
    link: sockets.interfaceIndex(vip.interface),
    metric: interfaceVipMetric + gossipPort,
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

/** Removes the addresses that a killed speaker with this gossip port has left on running interfaces, and their reply filter. */
export async function removeInterfaceVips(gossipPort: number): Promise<void> {
  for (const name of Object.keys(networkInterfaces()))
    for (const { address, metric } of await markedAddressesOf(name))
      if (metric === interfaceVipMetric + gossipPort)
        await setAddress({ address, interface: name }, false, gossipPort)
  // The kernel may lack nftables, and a filter that cannot be removed expires.
  for (const family of [4, 6] as const) await setReplyFilter([], family, gossipPort).catch(() => {})
}
