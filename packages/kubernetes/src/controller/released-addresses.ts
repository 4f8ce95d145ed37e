import type { Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { canonicalAddress } from '@carillon/runtime'
import { diffLists } from '@carillon/runtime/unstable'

const addressesOf = ({ status }: Service): readonly string[] =>
  status.loadBalancer.ingress.flatMap(({ ip }) => canonicalAddress(ip) ?? [])

/** The IPs that each Service (`namespace/name`) lost between two snapshots. */
export function releasedAddresses(
  before: readonly Service[],
  after: readonly Service[],
): readonly (readonly [service: string, addresses: readonly string[]])[] {
  const { removed, added } = diffLists(before, after)
  const present = new Map(added.map(service => [serviceKey(service), addressesOf(service)]))
  return removed.flatMap(service => {
    const key = serviceKey(service)
    const lost = addressesOf(service).filter(address => !present.get(key)?.includes(address))
    return lost.length > 0 ? [[key, lost] as const] : []
  })
}
