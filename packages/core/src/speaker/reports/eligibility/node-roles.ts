import type { Config, L2Ad, LabelMap, NodeConditions, Pool, SpeakerRole } from '@carillon/model'
import { dutyOf, matchesAny } from '@carillon/model/unstable'
import type { Family } from '@carillon/runtime'

/** The roles (IPv4 layer 2, IPv6 layer 2, BGP) that the configuration gives a node, each with its L2Advertisements. */
export type NodeRoles = ReadonlyMap<SpeakerRole, ReadonlySet<L2Ad>>

/** The families of a pool, the first range's first. A pool may have thousands of ranges. */
function familiesIn(ranges: Pool['ranges']): readonly Family[] {
  const first = ranges[0]?.family
  const other = ranges.find(({ family }) => family !== first)?.family
  return [first, other].filter(family => family !== undefined)
}

/** Returns the roles of a node with these labels. */
export function nodeRolesOf({ pools, peers }: Config, labels: LabelMap): NodeRoles {
  const roles = new Map<SpeakerRole, Set<L2Ad>>()
  const matchCache = new Map<unknown, boolean>()
  const selectsNode = (selecting: Pick<L2Ad, 'nodeSelectors'>): boolean => {
    const cached = matchCache.get(selecting)
    const matches = cached ?? matchesAny(selecting.nodeSelectors, labels)
    if (cached === undefined) matchCache.set(selecting, matches)
    return matches
  }
  const add = (role: SpeakerRole, ...ads: readonly L2Ad[]): void => {
    const all = roles.get(role) ?? new Set()
    for (const ad of ads) all.add(ad)
    roles.set(role, all)
  }
  const hasPeer = peers.some(selectsNode)
  for (const { ranges, l2Advertisements, bgpAdvertisements } of pools) {
    const ads = l2Advertisements.filter(selectsNode)
    if (ads.length > 0) for (const family of familiesIn(ranges)) add(dutyOf(family), ...ads)
    if (hasPeer && bgpAdvertisements.some(selectsNode)) add('bgp')
  }
  return roles
}

/** Returns the L2Advertisements of a role for which the node can use none of the listed interfaces. */
export function unusableAds(
  roles: NodeRoles,
  role: SpeakerRole,
  { without }: NodeConditions,
): readonly L2Ad[] {
  const missing = without[role]
  if (!missing) return []
  return [...(roles.get(role) ?? [])].filter(
    ({ interfaces }) => interfaces.length > 0 && interfaces.every(name => missing.has(name)),
  )
}

/** Whether a node can perform none of its roles. False for a node without roles. */
export function hasNoAvailableRole(roles: NodeRoles, conditions: NodeConditions): boolean {
  const isUnavailable = (role: SpeakerRole): boolean =>
    conditions.unable[role] !== undefined ||
    (role !== 'bgp' && unusableAds(roles, role, conditions).length === roles.get(role)?.size)
  return roles.size > 0 && [...roles.keys()].every(isUnavailable)
}
