// Finds the valid settings of a configuration file that probably do not do what their author expects.

import { parseResource } from '@carillon/model'
import { tryParseAddress } from '@carillon/runtime'
import { speakerSettingRows } from '@carillon/runtime/unstable'
import { bgpWarnings, noOwnerMessage } from '@carillon/speaker/unstable'
import { defaultOf, fieldOfFlag } from '../config/flag-fields.ts'
import type { Mistake } from '../config/mistake.ts'
import { selfChecks } from './self-checks.ts'
import { type HostSettings, hostListsOf, ownerFieldsOf } from './settings.ts'
import { syncGroupsOf } from './source.ts'
import { isFromDhcp } from './vip-text.ts'

/** The settings of the whole file that concern an elected owner. */
const ownerFlags = speakerSettingRows.filter(({ needsOwner }) => needsOwner).map(({ flag }) => flag)
const fileOwnerKeys = [...ownerFlags, 'onMove', 'onRelease'] as const

function isSet(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0
  return Boolean(value)
}

function* ignoredByBgp(settings: HostSettings, hasManifests: boolean): Iterable<Mistake> {
  const { vips = [], routerObjects = [], values, origins } = settings
  const resources = routerObjects.flatMap(object => parseResource(object)?.resource ?? [])
  const peers = resources.filter(resource => resource.kind === 'BGPPeer')
  for (const vip of vips) {
    const { address, bgp, layer2 = 'requested' } = vip
    if (!bgp || isFromDhcp(address)) continue
    // With layer 2, such an entry has stated `bgp`, or is refused.
    const ownerFields = layer2 === 'off' ? ownerFieldsOf(vip) : []
    for (const { field, message } of bgpWarnings({ addresses: [address], bgp, layer2, ownerFields }, peers))
      yield { field: `${vip.field}.${field}`, message }
  }

  // Manifests may have VIPs with an owner.
  if (vips.length === 0 || vips.some(({ layer2 }) => layer2 !== 'off') || hasManifests) return
  for (const key of fileOwnerKeys) {
    // A default does no harm if it is written out.
    if (values[key] === defaultOf(key)) continue
    if (origins[key] === 'file' && isSet(values[key]))
      yield { field: fieldOfFlag[key], message: noOwnerMessage }
  }
}

function* addressesAsNames(settings: HostSettings): Iterable<Mistake> {
  // The hosts are named after their IPs.
  if (tryParseAddress(settings.values.node ?? '')) return
  const message = 'expected the name of a host, as "carillon members" shows it, not its IP'
  for (const { field, names } of hostListsOf(settings))
    for (const [i, name] of names.entries())
      if (tryParseAddress(name)) yield { field: `${field}[${i}]`, message }
}

function* groupsOfOne({ vips = [] }: HostSettings): Iterable<Mistake> {
  const groups = syncGroupsOf(vips)
  for (const { field, syncGroup } of vips)
    if (syncGroup !== undefined && groups.get(syncGroup)?.length === 1)
      yield { field: `${field}.syncGroup`, message: 'no other VIP is in this group' }
}

/** @param hasManifests manifests may have further VIPs */
export const warningsOf = (settings: HostSettings, hasManifests: boolean): readonly Mistake[] => [
  ...ignoredByBgp(settings, hasManifests),
  ...addressesAsNames(settings),
  ...groupsOfOne(settings),
  // A command or a probe file may mention the VIP without connecting to it.
  ...selfChecks(settings, 'mentioned'),
]
