import { networkInterfaces } from 'node:os'
import { type Family, familyOf, parseAddress } from '@carillon/runtime'
import { type InterfaceVip, type InterfaceVipKernel, interfaceVipSeconds } from '@carillon/runtime/unstable'
import type { ErrorContext } from './failure.ts'
import { markedAddressesOf } from './loopback-addresses.ts'
import { native } from './native.ts'
import { interfaceVipMetric } from './netlink/address.ts'
import { addressRequest } from './netlink/address-request.ts'
import { changeInBatches } from './netlink/batch.ts'
import { hasReplyFilter, setReplyFilter } from './reply-filter.ts'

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

/** The VIPs on running interfaces that are marked with this gossip port. */
async function listInterfaceVips(gossipPort: number): Promise<readonly InterfaceVip[]> {
  const vips: InterfaceVip[] = []
  for (const name of Object.keys(networkInterfaces()))
    for (const { address, metric } of await markedAddressesOf(name))
      if (metric === interfaceVipMetric + gossipPort) vips.push({ address, interface: name })
  return vips
}

/** Finds and removes the addresses and reply filters that are marked with one gossip port. */
export interface StaleFilterKernel {
  /** The families that have a reply filter. A filter that this process may not read is left out. */
  filteredFamilies(): Promise<readonly Family[]>
  /** The families that have a VIP on an interface. */
  addressFamilies(): Promise<readonly Family[]>
  /** See `removeInterfaceVips`. */
  removeAll(): Promise<void>
}

/** The `StaleFilterKernel` of this host. */
export const staleFilterKernel = (gossipPort: number): StaleFilterKernel => ({
  async filteredFamilies() {
    const found: Family[] = []
    for (const family of [4, 6] as const)
      if (await hasReplyFilter(family, gossipPort).catch(() => false)) found.push(family)
    return found
  },
  addressFamilies: async () => (await listInterfaceVips(gossipPort)).map(({ address }) => familyOf(address)),
  removeAll: () => removeInterfaceVips(gossipPort),
})

/** Removes the addresses that a killed speaker with this gossip port has left on running interfaces, and their reply filter. */
export async function removeInterfaceVips(gossipPort: number): Promise<void> {
  for (const vip of await listInterfaceVips(gossipPort)) await setAddress(vip, false, gossipPort)
  // The kernel may lack nftables, and a filter that cannot be removed expires.
  for (const family of [4, 6] as const) await setReplyFilter([], family, gossipPort).catch(() => {})
}
