import type { Plan } from '@carillon/model'
import { changedKeys } from '@carillon/runtime/unstable'

/**
 * The addresses whose reports may differ between two plans. `Plan.addresses` alone would miss some: without a layer 2 owner, the
 * plan of an address stays the same when its key or its protocols change.
 */
export function replannedAddresses(before: Plan | undefined, after: Plan): ReadonlySet<string> {
  const addresses = new Set(changedKeys(before?.addresses, after.addresses))
  for (const id of changedKeys(before?.services, after.services))
    for (const address of after.services.get(id)?.addresses ?? []) addresses.add(address)
  return addresses
}
