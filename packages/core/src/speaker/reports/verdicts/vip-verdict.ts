import type { Unannounced } from '@carillon/model/unstable'
import { isDeclined, isForwardingSign, listed, signOf } from '@carillon/runtime/unstable'
import type { AddressFault } from '../../fault-message.ts'
import { describeSign, signAdvice } from '../../forwarding-signs.ts'
import { type LeasedVips, missingVotersAdvice } from '../../leased-vips.ts'
import type { Outcome } from '../outcomes/outcome.ts'

/** What clients get from a VIP, as far as one node can tell from the reports of all nodes. */
export interface VipVerdict {
  /**
   * - `serving`: a node announces the VIP and passes its health checks, and another node could take over.
   * - `noStandby`: the same, but no other node could take over.
   * - `degraded`: the VIP is served, but something is wrong, such as a second device with the IP.
   * - `down`: no node serves the VIP.
   * - `unknown`: this node cannot tell.
   */
  readonly state: 'serving' | 'noStandby' | 'degraded' | 'down' | 'unknown'
  /** A stable code. Absent with `serving`. */
  readonly cause?:
    | 'noEligibleNode'
    | 'noNodes'
    | 'announcementFailed'
    | 'healthCheck'
    | 'unreachable'
    | 'conflict'
    | 'hook'
    | 'kernel'
    | 'dsrPath'
    | 'bgpSession'
    | 'linkDown'
    | 'isolated'
    | 'notReported'
    | 'lastNode'
    | 'quorum'
    | 'noEndpoints'
    | 'unknownTargetPort'
  /** The cause as a sentence. Empty with `serving`. */
  readonly message: string
  /** What to do. Empty with `serving`. */
  readonly advice: string
  /** The nodes that are known to serve the VIP, sorted. */
  readonly nodes: readonly string[]
  /** Set if the VIP would go down without this node, as after a drain. `why` says what keeps the other nodes from serving. */
  readonly lastNode?: { readonly node: string; readonly why: string }
  /** For a leased VIP: the voters without which it would go down. */
  readonly neededVoters?: readonly string[]
}

/** What is known about one node, for one VIP. */
export interface NodeFindings {
  readonly node: string
  /** Why its health check fails. Empty if the text is unknown, and undefined if the check passes. */
  readonly failingCheck: string | undefined
  /** It reports a problem with its link to the clients. */
  readonly hasLinkProblem: boolean
  /** What its announcers have reported. */
  readonly outcome?: Outcome | undefined
}

/** The inputs of `verdictOf`. */
export interface VipFindings {
  /** The layer 2 owner or, if clients cannot use one, the nodes that should announce the VIP by BGP. */
  readonly announcers: readonly NodeFindings[]
  /** The node that would take over on layer 2. */
  readonly standby: NodeFindings | undefined
  /** The other nodes whose health check fails. */
  readonly unhealthy: readonly NodeFindings[]
  /** A node whose route to the VIP is missing at some router, or has no working BFD. */
  readonly impairedRoute?: Pick<NodeFindings, 'node' | 'outcome'> | undefined
  /** Why there are no announcers, if this node knows. */
  readonly unannounced: Unannounced | undefined
  readonly faults: readonly AddressFault[]
  /** Set if this node has no contact with its peers, and no sign that it reaches the clients itself. */
  readonly isolation: string | undefined
  readonly advice: Readonly<Record<'announcementFailed' | 'isolated' | 'notReported', string>>
}

type Problem = Required<Pick<VipVerdict, 'cause' | 'message' | 'advice'>>

/** Whether a node serves the VIP. */
type Service = { readonly serves: 'yes' } | ({ readonly serves: 'no' | 'unknown' } & Problem)

/** Maximum number of nodes listed in a message. */
const maxNodes = 4

/** Also names those of `others` whose check has the same result. */
function checkProblem({ node, failingCheck }: NodeFindings, others: readonly NodeFindings[] = []): Problem {
  const sign = signOf(failingCheck)
  if (sign)
    return { cause: 'healthCheck', message: `${node} ${describeSign(sign)}`, advice: signAdvice[sign] }
  const alike = others.filter(other => other.node !== node && other.failingCheck === failingCheck)
  const nodes = listed([node, ...alike.map(other => other.node).sort()], maxNodes)
  return {
    cause: 'healthCheck',
    message: `the health check fails on ${nodes}${failingCheck && `: ${failingCheck}`}`,
    advice: `repair the backend on ${alike.length === 0 ? node : 'these nodes'}`,
  }
}

const linkProblem = ({ node }: NodeFindings): Problem => ({
  cause: 'linkDown',
  message: `${node} reports a problem with its link to the clients`,
  advice: `check the cable and the switch port of ${node}`,
})

const announcementProblem = ({ node, outcome }: NodeFindings, advice: VipFindings['advice']): Problem => ({
  cause: 'announcementFailed',
  message: `${node}: ${outcome?.message}`,
  advice: advice.announcementFailed,
})

/** A known failure outweighs a missing report, and both outweigh a report of success. */
function serviceOf(findings: NodeFindings, { faults, advice }: VipFindings): Service {
  const { node, outcome, failingCheck, hasLinkProblem } = findings
  if (failingCheck !== undefined && !isForwardingSign(failingCheck))
    return { serves: 'no', ...checkProblem(findings) }
  if (outcome?.state === 'failed' && !outcome.isPartial)
    return { serves: 'no', ...announcementProblem(findings, advice) }
  const lost = faults.find(
    fault => fault.node === node && ['failed', 'silent', 'misdirected'].includes(fault.code),
  )
  // A report of success may follow a `failed` fault before that is resolved.
  if (lost && (lost.code !== 'failed' || !outcome)) {
    const cause = lost.code === 'failed' ? 'announcementFailed' : 'unreachable'
    // Until a second node confirms the silence, the port of the probing node may be at fault.
    const isUnconfirmed = lost.code === 'silent' && !hasLinkProblem
    return { serves: isUnconfirmed ? 'unknown' : 'no', cause, message: lost.message, advice: lost.advice }
  }
  if (hasLinkProblem) return { serves: 'unknown', ...linkProblem(findings) }
  if (outcome?.state === 'announced' || outcome?.isPartial) return { serves: 'yes' }
  const message = outcome ? `${node}: ${outcome.message}` : `${node} has not reported what it announces`
  return { serves: 'unknown', cause: 'notReported', message, advice: advice.notReported }
}

/** Why no further node could serve the VIP. Undefined if one could. */
function whyNoStandby({ standby, unhealthy }: VipFindings, failed: readonly Problem[]): string | undefined {
  if (standby?.failingCheck !== undefined) return checkProblem(standby).message
  if (standby?.hasLinkProblem) return linkProblem(standby).message
  if (standby) return undefined
  return (
    failed[0]?.message ?? (unhealthy[0] ? checkProblem(unhealthy[0]).message : 'no other node is eligible')
  )
}

const degradingCodes = ['conflict', 'hook', 'kernel', 'dsrPath'] as const

function degradingFault({ faults, announcers, advice }: VipFindings): Problem | undefined {
  for (const cause of degradingCodes) {
    const fault = faults.find(({ code }) => code === cause)
    if (fault) return { cause, message: fault.message, advice: fault.advice }
  }
  const suspect = announcers.find(({ failingCheck }) => isForwardingSign(failingCheck))
  if (suspect) return checkProblem(suspect)
  const partial = announcers.find(({ outcome }) => outcome?.isPartial && outcome.state === 'failed')
  return partial && announcementProblem(partial, advice)
}

function sessionProblem({ impairedRoute }: VipFindings): Problem | undefined {
  if (!impairedRoute) return undefined
  const { node, outcome } = impairedRoute
  return {
    cause: 'bgpSession',
    message: `${node}: ${outcome?.message}`,
    advice: `check the router, and its sessions with ${node}`,
  }
}

function withoutAnnouncer({ unannounced, advice }: VipFindings): VipVerdict {
  if (!unannounced) {
    const message = 'a node with another configuration may announce it'
    return { state: 'unknown', cause: 'notReported', message, advice: advice.notReported, nodes: [] }
  }
  const cause = unannounced.isIntended ? 'noNodes' : 'noEligibleNode'
  return { state: 'down', cause, message: unannounced.message, advice: unannounced.advice, nodes: [] }
}

/** Decides the verdict of a VIP. Pure. The first rule that applies decides. */
export function verdictOf(findings: VipFindings): VipVerdict {
  const { announcers, isolation, advice } = findings
  // The plan of an isolated node says nothing about its peers.
  if (isolation !== undefined)
    return { state: 'unknown', cause: 'isolated', message: isolation, advice: advice.isolated, nodes: [] }
  if (announcers.length === 0) return withoutAnnouncer(findings)

  const nodes: string[] = []
  const uncertain: { readonly node: string; readonly problem: Problem }[] = []
  const failed: Problem[] = []
  for (const announcer of announcers) {
    const service = serviceOf(announcer, findings)
    if (service.serves === 'yes') {
      nodes.push(announcer.node)
      continue
    }
    const { serves, ...problem } = service
    if (serves === 'no') failed.push(problem)
    else uncertain.push({ node: announcer.node, problem })
  }
  nodes.sort()
  const [first, second] = [...nodes, ...uncertain.map(({ node }) => node)]
  if (first === undefined) {
    const problem =
      failed[0]?.cause === 'healthCheck'
        ? checkProblem(announcers[0] as NodeFindings, [...announcers, ...findings.unhealthy])
        : (failed[0] as Problem)
    return { state: 'down', ...problem, nodes }
  }

  const why = second === undefined ? whyNoStandby(findings, failed) : undefined
  const known = { nodes, ...(why !== undefined && { lastNode: { node: first, why } }) }
  const fault = degradingFault(findings)
  if (nodes.length === 0) return { state: 'unknown', ...(uncertain[0]?.problem as Problem), ...known }
  const problem = fault ?? failed[0] ?? sessionProblem(findings)
  if (problem) return { state: 'degraded', ...problem, ...known }
  if (why === undefined) return { state: 'serving', message: '', advice: '', nodes }
  const message = `only ${first} can serve it: ${why}`
  return { state: 'noStandby', cause: 'lastNode', message, advice: 'add or repair a second node', ...known }
}

/** Corrects the verdict of a leased VIP, which depends on the voters, and whose standbys are expected to decline it. Pure. */
export function withQuorum(verdict: VipVerdict, { unhealthy }: VipFindings, leased: LeasedVips): VipVerdict {
  if (verdict.state === 'down' || verdict.state === 'unknown') return verdict
  const { needed, present, missing } = leased
  const known = { ...verdict, ...(present.length <= needed && { neededVoters: present }) }
  if (verdict.state === 'degraded') return known
  if (missing.length > 0) {
    const message = `${present.length} of ${present.length + missing.length} voters answer, and the lease needs ${needed}; missing voters: ${missing.join(', ')}`
    return { ...known, state: 'degraded', cause: 'quorum', message, advice: missingVotersAdvice }
  }
  if (!unhealthy.some(({ failingCheck }) => isDeclined(failingCheck))) return known
  const { cause: _, ...rest } = known
  return { ...rest, state: 'serving', message: '', advice: '' }
}

/** Orders verdicts from best to worst. */
export const verdictSeverity: Readonly<Record<VipVerdict['state'], number>> = {
  serving: 0,
  noStandby: 1,
  unknown: 2,
  degraded: 3,
  down: 4,
}

/** The verdict of several VIPs, such as those of a dual-stack Service. */
export function worstVerdict(verdicts: readonly (VipVerdict | undefined)[]): VipVerdict | undefined {
  let worst: VipVerdict | undefined
  for (const verdict of verdicts)
    if (verdict && (!worst || verdictSeverity[verdict.state] > verdictSeverity[worst.state])) worst = verdict
  return worst
}
