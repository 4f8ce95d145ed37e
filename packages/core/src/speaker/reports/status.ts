import type {
  Plan,
  PlanDocument,
  Problem,
  Reason,
  ServicePlan,
  SessionDocument,
  SilentNode,
  SpeakerRole,
  VipStatus,
} from '@carillon/model'
import {
  describeService,
  describeSession,
  dutyOf,
  HealthCheckFailures,
  rangesHave,
  segmentsOf,
} from '@carillon/model/unstable'
import { canonicalAddress, familyOf, formatMac, type Link, type Member } from '@carillon/runtime'
import { byName, compareText, definedFields, isAliveMember } from '@carillon/runtime/unstable'
import type { AnnouncerRunner } from '../announcers/announcer-runner.ts'
import { type AddressFault, type FaultReport, faultReport } from '../fault-message.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import type { IneligibleReason } from './eligibility/ineligible-reason.ts'
import type { Faults } from './faults/faults.ts'
import type { OwnerTracker } from './owner-tracker.ts'
import { mistakeVerdict, type ServiceMistake } from './verdicts/service-mistakes.ts'
import type { VipVerdict } from './verdicts/vip-verdict.ts'

/** The status of a speaker and its cluster; `carillon status --json`, `/api/v1/status`. Dates are ISO 8601. */
export interface SpeakerStatus {
  readonly node: string
  readonly version: string
  readonly startedAt: string
  readonly now: string
  /** Uptime in milliseconds on the monotonic clock. */
  readonly upMs?: number
  /**
   * `stale`: objects that affect this node are invalid, and the last valid version of each is used, if any.
   * `loading` and `invalid`: nothing is announced yet.
   */
  readonly configuration: 'loading' | 'valid' | 'stale' | 'invalid'
  readonly members: readonly MemberStatus[]
  /** Gossip seeds (`address:port`) that have not responded for several seconds. Absent if there are none. */
  readonly unanswered?: readonly string[]
  /** Present if gossip has no key, and so is neither encrypted nor authenticated. */
  readonly unencrypted?: true
  /** Present if this node reaches no peer and no neighbour, so that it may be cut off itself. */
  readonly cutOff?: true
  readonly services: readonly ServiceStatus[]
  readonly pools: PlanDocument['pools']
  readonly problems: readonly Problem[]
  /** Faults of the selected Services, as detected by any speaker. */
  readonly faults?: readonly AddressFault[]
  /** Number of faults omitted from `faults`, if any. */
  readonly moreFaults?: number
  /** Services whose IP is the egress IP of their Pods. Absent if there are none. */
  readonly egress?: readonly EgressStatus[]
  /** Services that use direct server return (DSR). Absent if there are none. */
  readonly directReturn?: readonly DirectReturnStatus[]
  /** Kernel state that another program removed and Carillon restored. Absent if there is none. */
  readonly restored?: readonly RestoredStatus[]
  /** Addresses leased from DHCP servers. Absent if none is requested. */
  readonly leases?: readonly LeaseStatus[]
  readonly interfaces: readonly InterfaceStatus[]
  readonly announcers: readonly AnnouncerStatus[]
  /** The sessions of all announcers, by announcer and peer. */
  readonly sessions: readonly SessionDocument[]
  /** Oldest first. */
  readonly events: readonly SpeakerEvent[]
}

/** Kernel state that another program removed and Carillon restored. */
export interface RestoredStatus {
  /** A description such as "the routes of BGP peers". */
  readonly what: string
  /** The program that removed the state, if the kernel reports it. */
  readonly by?: string
  readonly times: number
  /** Time of the latest restoration. */
  readonly at: string
}

/** An address leased from a DHCP server. */
export interface LeaseStatus {
  /** The lease's user: `dhcp:web` for a host's VIP, or `default/web` for a Service. */
  readonly name: string
  /** Null before the first lease and after the lease has expired. */
  readonly address: string | null
  /** When the lease expires unless it is renewed. */
  readonly until: string | null
  /** A response from a DHCP server is overdue. */
  readonly failing: boolean
  /** Why the lease is missing or not renewed, for people to read. Absent if the only cause is a silent server. */
  readonly problem?: string
  /** The client MAC address that DHCP servers see. Use it for reservations. */
  readonly mac: string
}

/** The egress IPs of a Service's Pods. */
export interface EgressStatus {
  /** `namespace/name` */
  readonly service: string
  /** Each Pod's IP (`address`), and the source IP of its outbound connections after SNAT. */
  readonly pods: readonly { readonly address: string; readonly source: string }[]
  /** Why some Pods use their node's IP instead, or have no egress at all, as a sentence. */
  readonly because?: string
  /** @internal The code of `because`, where a decision depends on it. `pending`: the Service lacks only an address or an owner. */
  readonly cause?: 'ebpfDataPlane' | 'pending'
}

/** Whether direct server return is active for a Service, so that its connections survive a failover. */
export interface DirectReturnStatus {
  /** `namespace/name` */
  readonly service: string
  /** Why connections depend on the owner or may fail, as a sentence. Absent if direct server return works. */
  readonly because?: string
  /** @internal The code of `because`, where a decision depends on it. */
  readonly cause?: 'ebpfDataPlane'
  /** The reason lies in the Service, such as its session affinity, and is no failure. */
  readonly expected?: boolean
}

/** The status without Services and without the addresses of announcers. */
export type SpeakerOverview = Omit<SpeakerStatus, 'services' | 'announcers'>

/** A member in the status of a speaker. */
export interface MemberStatus extends Omit<Member, 'meta'> {
  /** Why the member is ineligible or has the lowest priority. Absent if no reason is known. */
  readonly obstacles?: readonly IneligibleReason[]
}

/** A node that does not announce a Service. */
export interface SilentStatus extends SilentNode {
  /** Details for `because`, with advice, as a sentence that follows the node's name. */
  readonly detail?: string
  /** @internal The node is a witness, which has no reason code of its own. */
  readonly isWitness?: true
}

/** A Service of the plan with its owner. */
export type ServiceStatus = Omit<PlanDocument['services'][number], 'silent'> &
  OwnerStatus & {
    readonly silent: readonly SilentStatus[]
    /**
     * What clients get, for each of `addresses`. `service` is set if the cause lies in this Service, and not in its VIP.
     */
    readonly verdicts?: readonly (VipVerdict & { readonly address: string; readonly service?: string })[]
    /** The IP of a host's VIP that could not be assigned; see `reason`. */
    readonly refusedVip?: string
    /** A probable mistake that Carillon cannot confirm, with advice. */
    readonly hint?: string
    /** The nodes in `announcements` that did not report what they really announce. Only in the status of selected Services. */
    readonly unconfirmed?: readonly string[]
    /**
     * The owner of each group of addresses, for a Service whose addresses can have different owners. The
     * top-level owner fields then repeat the first group that has an owner. Absent for most Services.
     */
    readonly placements?: readonly (OwnerStatus & { readonly addresses: readonly string[] })[]
    /** `namespace/name` of the sync group, if any. */
    readonly syncGroup?: string
  }

/** The owner and the failover order of a Service's addresses. */
export interface OwnerStatus {
  /** The elected node, if any. */
  readonly owner: string | null
  /** Why the owner beat the next candidate, if there is one. Only in the status of selected Services. */
  readonly decision?: NonNullable<ServicePlan['decision']>
  /** The key that the election hashes, if it is not the first address: the host part of an address whose prefix may change. */
  readonly electedBy?: string
  /** When this node saw the owner elected. */
  readonly since: string | null
  /** The failover order, starting with the owner. The full status of a large cluster lists only the owner. */
  readonly succession: readonly string[]
}

/** A network interface in the status of a speaker. */
export interface InterfaceStatus {
  readonly name: string
  readonly mac: string
  readonly up: boolean
  readonly carrier: boolean
  readonly addresses: readonly string[]
}

interface PlainError {
  readonly code: string
  readonly message: string
}

const plainError = ({ code, message }: PlainError): PlainError => ({ code, message })

/** An announcer in the status of a speaker. */
export interface AnnouncerStatus {
  readonly name: string
  /** Why the announcer has failed. Null while it works. */
  readonly failure: string | null
  readonly status: readonly {
    readonly address: string
    readonly state: 'pending' | 'announced' | 'failed'
    readonly via: readonly string[]
    readonly error: PlainError | null
    /** Only while this node probes before it announces. */
    readonly vip?: VipStatus
    /** The peers to which the address cannot be announced, each with the reason. Absent if there are none. */
    readonly failures?: readonly { readonly via: string; readonly error: PlainError }[]
  }[]
}

/** The inputs of a status. */
export interface StatusParts {
  readonly node: string
  readonly version: string
  readonly startedAt: Date
  readonly upMs: number
  readonly now: Date
  readonly members: readonly Member[] | undefined
  readonly unanswered: readonly string[]
  readonly unencrypted?: boolean
  readonly alive: ReadonlySet<string> | undefined
  readonly links: readonly Link[]
  readonly runners: readonly AnnouncerRunner[]
  readonly plan: Plan | undefined
  readonly problems: readonly Problem[]
  readonly faults: Faults
  /** By Service. Absent outside Kubernetes. */
  readonly mistakes?: (() => ReadonlyMap<string, ServiceMistake>) | undefined
  readonly owners: OwnerTracker
  readonly verdicts: () => ReadonlyMap<string, VipVerdict>
  readonly isCutOff: boolean
  readonly events: readonly SpeakerEvent[]
  /** Returns why a node is ineligible. */
  readonly ineligibleReasonsOf: (name: string, member?: Member) => readonly IneligibleReason[]
  readonly isWitness: (name: string, member?: Member) => boolean
  /** Explains why a Service (`namespace/name`) has no address. Undefined if the plan already has the reason. */
  readonly whyPending: ((key: string) => Reason | undefined) | undefined
  /** Selects Services: `namespace/name`, or an address; undefined: all. */
  readonly of: string | undefined
}

/**
 * Maximum number of verdicts (Services times nodes) in a full status. Computing more would block the process
 * for seconds. The status of a single Service is always complete.
 */
const maxNodeVerdicts = 20_000

/** The selected Services, by namespace and name. */
function select(plan: Plan, of: string | undefined): readonly ServicePlan[] {
  if (of === undefined) return [...plan.services.values()].sort(byName)
  const address = canonicalAddress(of)
  const keys = address === undefined ? [of] : (plan.addresses.get(address)?.services ?? [])
  return keys.flatMap(key => plan.services.get(key) ?? [])
}

/** The reasons that a node gets if no advertisement selects it. */
const unselected: ReadonlySet<string> = new Set(['noMatchingAdvertisement', 'notOwner'])

/** The reasons that an `IneligibleReason` can explain further. `notOwner` may be due to the lowest priority. */
const explained: ReadonlySet<string> = new Set([
  'cannotAnnounce',
  'otherManifests',
  'notOwner',
  'otherSubnet',
])

const witnessDetail = 'is a witness: it takes part in failure detection, and never holds a VIP'

/** The result of a node's failing check for one of these addresses. The replicas of a leased VIP have no `IneligibleReason` for it. */
function failingCheck(plan: Plan, node: string, addresses: readonly string[]): string | undefined {
  const checks = HealthCheckFailures.in(plan.nodes)
  const failure = addresses.flatMap(address => checks.of(address)).find(each => each.node === node)
  return failure && `does not pass the health check${failure.why && `: ${failure.why}`}`
}

const groupsByPlan = new WeakMap<Plan, ReadonlyMap<string, readonly string[]>>()

/** The addresses whose health decides the owner of a Service: those of its whole sync group, if it has one. */
function electedWith(plan: Plan, { syncGroup, addresses }: ServicePlan): readonly string[] {
  if (syncGroup === undefined) return addresses
  let groups = groupsByPlan.get(plan)
  if (!groups) {
    const found = new Map<string, string[]>()
    for (const member of plan.services.values()) {
      if (member.syncGroup === undefined) continue
      const known = found.get(member.syncGroup) ?? []
      known.push(...member.addresses)
      found.set(member.syncGroup, known)
    }
    groups = found
    groupsByPlan.set(plan, groups)
  }
  return groups.get(syncGroup) ?? addresses
}

/** Returns a function that adds `detail` to a node that does not announce a Service. */
function detailAdder({
  members = [],
  ineligibleReasonsOf,
  isWitness,
  plan,
}: StatusParts): (silent: SilentNode, addresses: readonly string[]) => SilentStatus {
  const known = new Map(members.map(member => [member.name, member]))
  return (silent, addresses) => {
    const { node, because } = silent
    if (because !== 'notAlive' && isWitness(node, known.get(node)))
      return { ...silent, detail: witnessDetail, isWitness: true }
    const facts = plan?.nodes.get(node)
    if (facts && !facts.labels && unselected.has(because)) {
      const detail = `there is no Node object "${node}", so no advertisement can select it by labels; restart its kubelet to register it again`
      return { ...silent, detail }
    }
    if (!explained.has(because)) return silent
    const roles = new Set<SpeakerRole>(addresses.map(address => dutyOf(familyOf(address))))
    const found = ineligibleReasonsOf(node, known.get(node)).filter(reason =>
      reason.addresses === undefined
        ? (reason.because === because || reason.because === 'drained' || reason.healthCheck !== undefined) &&
          (reason.duty === undefined || roles.has(reason.duty))
        : addresses.some(address => rangesHave(segmentsOf([reason.addresses ?? '']), address)),
    )
    if (found.length === 0)
      return { ...silent, ...definedFields({ detail: plan && failingCheck(plan, node, addresses) }) }
    const isDrained = because === 'cannotAnnounce' && found.some(reason => reason.because === 'drained')
    const detail = found.map(({ message, advice }) => `${message}; ${advice}`).join('; ')
    return { ...silent, ...(isDrained && { because: 'drained' }), detail }
  }
}

/** The names of the members that have failed or left. */
export const downMembersAmong = (members: readonly Member[]): readonly string[] =>
  members.filter(member => !isAliveMember(member)).map(({ name }) => name)

function servicesOf(parts: StatusParts): readonly ServiceStatus[] {
  const { plan, owners, node, of } = parts
  if (!plan) return []
  const detail = detailAdder(parts)
  const selected = select(plan, of)
  const verdicts = selected.length > 0 ? parts.verdicts() : undefined
  const mistakes = selected.length > 0 ? parts.mistakes?.() : undefined
  const verdictOf = (address: string, service: string): NonNullable<ServiceStatus['verdicts']> => {
    const verdict = verdicts?.get(address)
    if (!verdict) return []
    const own = mistakeVerdict(mistakes?.get(service), verdict)
    return [own ? { address, service, ...own } : { address, ...verdict }]
  }
  // The plan lacks the hosts that are down, but an explanation must name them.
  const down =
    of === undefined
      ? []
      : downMembersAmong((parts.members ?? []).filter(member => !parts.isWitness(member.name, member)))
  const all = [...new Set([...plan.nodes.keys(), ...down])].sort(compareText)
  const complete = of !== undefined || selected.length * all.length <= maxNodeVerdicts
  const nodes = complete ? all : [node]
  return selected.map(service => {
    const placements = service.placements.map((placement, place) => {
      const { owner, addresses, electedBy } = placement
      const decision = of === undefined ? undefined : placement.decision
      return {
        addresses,
        owner: owner ?? null,
        ...(decision && { decision }),
        ...(electedBy !== undefined && electedBy !== addresses[0] && { electedBy }),
        since: owners.since(service.key, place)?.toISOString() ?? null,
        succession: complete ? placement.succession() : owner === undefined ? [] : [owner],
      }
    })
    const { addresses: _, ...first } = (placements.find(entry => entry.owner !== null) ??
      placements[0]) as (typeof placements)[number]
    const mistake = mistakes?.get(service.key)
    const described = describeService(service, nodes)
    const checked = of === undefined ? described.addresses : electedWith(plan, service)
    // `whyPending` allocates all Services, so it runs only for a query about specific Services.
    const needsReason = of !== undefined && described.reason?.code === 'noIPAllocated'
    const reason = (needsReason && parts.whyPending?.(service.key)) || described.reason
    return {
      ...described,
      ...(service.syncGroup !== undefined && { syncGroup: service.syncGroup }),
      ...(service.refusedVip !== undefined && { refusedVip: service.refusedVip }),
      reason,
      silent: described.silent.map(entry =>
        detail(entry, entry.protocol === 'layer2' ? checked : described.addresses),
      ),
      verdicts: service.addresses.flatMap(address => verdictOf(address, service.key)),
      ...(mistake?.state === 'hint' && { hint: `${mistake.message}; ${mistake.advice}` }),
      ...first,
      ...(placements.length > 1 && { placements }),
    }
  })
}

/** Without a membership, nodes of the plan are shown as alive members without an address. */
const assumedMembers = (alive: ReadonlySet<string> | undefined): readonly Member[] =>
  [...(alive ?? [])].sort().map(name => ({ name, address: '', liveness: 'alive' }))

/** The state of the configuration. */
export function configurationOf({
  plan,
  problems,
}: Pick<StatusParts, 'plan' | 'problems'>): SpeakerStatus['configuration'] {
  const broken = problems.some(problem => problem.severity === 'error')
  if (plan) return broken ? 'stale' : 'valid'
  return broken ? 'invalid' : 'loading'
}

/** Returns the faults of the selected Services, or a truncated list of all faults. */
function faultsOf({ faults, plan, of }: StatusParts): FaultReport {
  const all = faults.all()
  if (of === undefined || all.length === 0) {
    const { faults: first, more } = faultReport(all)
    return { faults: first, more: more + faults.more }
  }
  const addresses = new Set(plan ? select(plan, of).flatMap(service => service.addresses) : [])
  return { faults: all.filter(({ address }) => addresses.has(address)), more: 0 }
}

/** The Services of one address, without the mistakes of Kubernetes Services, which cost a pass over all Services. Pure. */
export const describeAddress = (parts: StatusParts, address: string): Pick<SpeakerStatus, 'services'> => ({
  services: servicesOf({ ...parts, mistakes: undefined, of: address }),
})

/** Assembles the parts of a status that do not grow with the number of addresses. Pure. */
export function describeOverview(parts: StatusParts): SpeakerOverview {
  const {
    node,
    version,
    startedAt,
    upMs,
    now,
    members,
    unanswered,
    alive,
    links,
    runners,
    plan,
    problems,
    events,
    ineligibleReasonsOf,
  } = parts
  const { faults, more } = faultsOf(parts)
  return {
    node,
    version,
    startedAt: startedAt.toISOString(),
    now: now.toISOString(),
    upMs,
    configuration: configurationOf(parts),
    members: (members ?? assumedMembers(alive)).map(member => {
      const { meta: _, ...shown } = member
      const obstacles = ineligibleReasonsOf(member.name, member)
      return obstacles.length === 0 ? shown : { ...shown, obstacles }
    }),
    ...(unanswered.length > 0 && { unanswered }),
    ...(parts.unencrypted && { unencrypted: true }),
    ...(parts.isCutOff && { cutOff: true }),
    pools: plan?.pools ?? [],
    problems,
    faults,
    ...(more > 0 && { moreFaults: more }),
    interfaces: links.map(link => ({
      name: link.name,
      mac: formatMac(link.mac),
      up: link.up,
      carrier: link.carrier,
      addresses: link.addresses.map(({ address, prefixLength }) => `${address}/${prefixLength}`),
    })),
    sessions: runners.flatMap(runner =>
      runner.sessions().map(session => describeSession(runner.announcer.name, session)),
    ),
    events,
  }
}

/** Assembles the whole status. Pure. */
export function describeSpeaker(parts: StatusParts): SpeakerStatus {
  const { node, version, startedAt, now, upMs, configuration, members, ...rest } = describeOverview(parts)
  const { pools, problems, interfaces, sessions, events, ...found } = rest
  const head = { node, version, startedAt, now, ...(upMs !== undefined && { upMs }), configuration, members }
  const announcers = parts.runners.map(runner => ({
    name: runner.announcer.name,
    failure: runner.failure ?? null,
    status: runner.status().map(({ address, state, via, error, failures, vip }) => ({
      address,
      state,
      via,
      error: error ? plainError(error) : null,
      ...(vip && { vip }),
      ...(failures && {
        failures: failures.map(failure => ({ via: failure.via, error: plainError(failure.error) })),
      }),
    })),
  }))
  const services = servicesOf(parts)
  return { ...head, services, pools, problems, ...found, interfaces, announcers, sessions, events }
}
