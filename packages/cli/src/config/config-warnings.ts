// Finds the valid settings of a configuration file that have no effect with BGP.
import { parseResource } from '@carillon/model'
import { bgpWarnings, noOwnerMessage } from '@carillon/speaker/unstable'
import { isLease } from '../manifests/address-manifests.ts'
import type { AddressEntry, ConfigDocument } from './config-shape.ts'
import type { ConfigVip, ConfigVips } from './config-vips.ts'
import { valueAt } from './flag-fields.ts'
import type { Mistake } from './shape.ts'

/** The fields of an entry, and those of the whole file, that concern an elected owner. */
const entryOwnerFields = ['preferredNodes', 'syncGroup', 'onMove', 'onRelease'] as const
const fileOwnerFields = ['sticky', 'spread', 'holdDownMs', 'whenIsolated', 'onMove', 'onRelease']

function isSet(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0
  // The default of `whenIsolated` does no harm if it is written out.
  return Boolean(value) && value !== 'announce'
}

function layer2Of({ hasLayer2, impliesLayer2 }: ConfigVip): 'off' | 'implied' | 'requested' {
  if (!hasLayer2) return 'off'
  return impliesLayer2 ? 'implied' : 'requested'
}

export function configWarnings(
  document: ConfigDocument,
  { vips = [], routers }: ConfigVips,
): readonly Mistake[] {
  const resources = routers.flatMap(object => parseResource(object)?.resource ?? [])
  const peers = resources.filter(resource => resource.kind === 'BGPPeer')
  const warnings: Mistake[] = []

  for (const [i, vip] of vips.entries()) {
    if (!vip.bgp || isLease(vip.address)) continue
    const written = document.addresses?.[i] as AddressEntry
    const ownerFields = entryOwnerFields.filter(name => isSet(written[name]))
    const entry = { addresses: [vip.address], bgp: vip.bgp, layer2: layer2Of(vip), ownerFields }
    for (const { field, message } of bgpWarnings(entry, peers))
      warnings.push({ field: `addresses[${i}].${field}`, message })
  }

  // Manifests may have VIPs with an owner.
  const hasOwners =
    vips.length === 0 || vips.some(vip => vip.hasLayer2) || isSet(valueAt(document, 'manifests'))
  if (hasOwners) return warnings
  const fields = fileOwnerFields.filter(name => isSet(valueAt(document, name)))
  return [...warnings, ...fields.map(field => ({ field, message: noOwnerMessage }))]
}
