// What Carillon claims about a VIP and its nodes. `status`, `explain` and the dashboard all take it from here, so that they agree.
import type { ServiceStatus } from '@carillon/core'
import { rewordedReason } from '@carillon/model/unstable'
import { definedFields } from '@carillon/runtime/unstable'
import type { NotAnnouncedReason } from '@carillon/web'
import { announcementLines } from './announcement-lines.ts'
import { groupBy } from './group-by.ts'
import { listedReasons } from './host/reasons.ts'
import { isGeneratedPool } from './service-name.ts'

/** The nodes that announce the Service by BGP. */
export function routingNodes({ owner, announcements, verdicts = [] }: ServiceStatus): readonly string[] {
  const hasFailures = verdicts.some(({ cause }) => cause === 'announcementFailed')
  // A planned announcer without a session does not count.
  const nodes =
    hasFailures && owner === null
      ? verdicts.flatMap(verdict => verdict.nodes)
      : announcements.filter(({ protocol }) => protocol === 'bgp').map(({ node }) => node)
  return [...new Set(nodes)]
}

/** The nodes that would take over, in order. */
export const standbysOf = ({ owner, succession }: ServiceStatus): readonly string[] =>
  succession.filter(name => name !== owner)

/** Explains why the owner was elected. */
export function ownerReason(part: ServiceStatus): string {
  const [first] = part.addresses
  const { decision, silent, electedBy = first, succession, placements } = part
  const hasOtherSubnets = silent.some(({ because }) => because === 'otherSubnet')
  if (succession.length < 2) return 'the only eligible node'
  if (decision === 'claim' && placements) return 'so that the addresses of the Service are on different nodes'
  if (decision === 'claim' && part.namespace === '') return 'kept by the option sticky or placed by spread'
  if (decision === 'preference' && part.namespace === '') return 'preferred by preferredNodes'
  if (decision === 'preference' && isGeneratedPool(part.pool)) return 'the preferred host'
  if (decision === 'place' && part.syncGroup !== undefined)
    return 'because the other nodes have a lower priority for the sync group'
  if (decision === 'claim' && isGeneratedPool(part.pool))
    return 'kept as the sticky owner, or placed by spreading'
  if (decision === 'claim') return 'kept by --sticky or placed by --spread'
  if (decision === 'preference') return 'preferred by the preferredNodeSelectors of an L2Advertisement'
  if (decision === 'place')
    return hasOtherSubnets
      ? 'the only node in the subnet'
      : 'because the other nodes have a lower priority, for example after a failed health check'
  const candidates = hasOtherSubnets ? 'the nodes in the subnet' : 'the candidates'
  return `elected by the smallest SHA-256 of "node#${electedBy}" among ${candidates}`
}

/** The nodes that do not announce the Service, grouped by their reason. Omits witnesses, which are never candidates. */
export function silentGroups({ silent, pool }: ServiceStatus): readonly NotAnnouncedReason[] {
  const rewording = isGeneratedPool(pool) ? listedReasons : {}
  const candidates = silent.filter(({ isWitness }) => !isWitness)
  const groups = groupBy(candidates, ({ protocol, because, detail }) => `${protocol} ${because} ${detail}`)
  return Array.from(groups.values(), group => {
    const [{ protocol, because, detail }] = group
    const nodes = group.map(({ node }) => node)
    return {
      protocol,
      nodes,
      because,
      ...rewordedReason(rewording, because, protocol),
      ...definedFields({ detail }),
    }
  })
}

/** The announcements as lines of text. `unconfirmed` has those of the nodes that have not reported what they announce. */
export function announcementTexts({ announcements, unconfirmed = [], pool }: ServiceStatus): {
  readonly confirmed: readonly string[]
  readonly unconfirmed: readonly string[]
} {
  const confirmed = announcementLines(announcements.filter(({ node }) => !unconfirmed.includes(node)))
  const planned = announcementLines(announcements.filter(({ node }) => unconfirmed.includes(node)))
  return {
    confirmed: isGeneratedPool(pool)
      ? confirmed.map(text => text.replace(', interfaces all', ''))
      : confirmed,
    unconfirmed: planned.map(text => `${text}: planned, but not confirmed by the node`),
  }
}
