import type { Assignment, ReasonCode, Service } from '@carillon/model'
import { deprecatedPrefix } from '@carillon/model/unstable'
import { aboutService, type EventDraft } from './event-draft.ts'
import { eventReasons } from './reasons.ts'

const warnings: { readonly [Code in ReasonCode]?: string } = {
  AllocationFailed: eventReasons.allocationFailed,
  FamilyMismatch: eventReasons.allocationFailed,
  LoadBalancerFailed: eventReasons.loadBalancerFailed,
  NotEnoughClusterIPs: eventReasons.notEnoughClusterIPs,
  NoClusterIPs: eventReasons.noClusterIPs,
  NoPrefix: eventReasons.allocationFailed,
  AddressOfNode: eventReasons.addressOfNode,
  NoPools: eventReasons.allocationFailed,
}

const listed = (addresses: readonly string[]): string => addresses.join(' and ')

const usesDeprecatedAnnotation = ({ metadata }: Service): boolean =>
  Object.keys(metadata.annotations).some(key => key.startsWith(deprecatedPrefix))

const prefersDualStack = ({ spec }: Service): boolean =>
  spec.ipFamilyPolicy === 'PreferDualStack' && spec.clusterIPs.length === 2

const familyOf = (address: string): 'IPv4' | 'IPv6' => (address.includes(':') ? 'IPv6' : 'IPv4')

/** The IP families that the Service still requests but no longer has an IP for. Empty for a Service that is now ignored. */
const lostFamilies = (
  { spec: { ipFamilies } }: Service,
  lost: readonly string[],
  { state, addresses: has }: Assignment,
): readonly string[] =>
  state !== 'ignored'
    ? [...new Set(lost.map(familyOf))]
        .filter(family => !has.some(address => familyOf(address) === family))
        .filter(family => ipFamilies.length === 0 || ipFamilies.includes(family))
    : []

/**
 * The events for a Service whose assignment has changed. IPs that the Service had before the controller
 * started are not reported again.
 *
 * @param before undefined for the first assignment since the start; the Service's status is compared instead
 */
export function allocationNotes(
  service: Service,
  before: Assignment | undefined,
  after: Assignment,
): readonly EventDraft[] {
  const about = aboutService(service)
  const had = before?.addresses ?? service.status.loadBalancer.ingress.map(({ ip }) => ip)
  const has = after.addresses
  const drafts: EventDraft[] = []
  const lost = had.filter(address => !has.includes(address))
  if (lost.length > 0 && after.publish !== 'asIs') {
    const missing = lostFamilies(service, lost, after)
    const without =
      missing.length > 0 ? `, and the Service has no ${missing.join(' or ')} address instead` : ''
    drafts.push({
      about,
      type: missing.length > 0 ? 'Warning' : 'Normal',
      reason: eventReasons.clearAssignment,
      message: `${listed(lost)} ${lost.length > 1 ? 'are' : 'is'} no longer assigned${without}`,
    })
  }
  const gained = has.filter(address => !had.includes(address))
  if (gained.length > 0) {
    drafts.push({
      about,
      type: 'Normal',
      reason: eventReasons.ipAllocated,
      message: `assigned ${listed(has)}${after.pool === undefined ? '' : ` from pool ${after.pool}`}`,
    })
    if (prefersDualStack(service) && has.length === 1) {
      drafts.push({
        about,
        type: 'Normal',
        reason: eventReasons.additionalAssignFailed,
        message: `there was no address of the other family to go with ${listed(has)}`,
      })
    }
    if (usesDeprecatedAnnotation(service)) {
      drafts.push({
        about,
        type: 'Warning',
        reason: eventReasons.deprecatedAnnotation,
        message: `annotations with the prefix ${deprecatedPrefix} are deprecated: use metallb.io/`,
      })
    }
  }
  const { reason } = after
  const warning = reason && warnings[reason.code]
  if (reason && warning !== undefined && reason.message !== before?.reason?.message)
    drafts.push({ about, type: 'Warning', reason: warning, message: reason.message })
  return drafts
}
