import type { Cluster } from '../cluster.ts'
import { inject } from '../faults.ts'
import { describeFault, type Fault, nameOf, type Scenario } from '../scenario.ts'
import { periodMs } from './host.ts'
import { SessionChecker } from './session-checker.ts'

const checkMs = 20
/** After the last fault. It includes the cooldown of a task that has failed for lack of a link. */
const recoveryMs = 10_000

/** How long a holder may keep its term without an answer, as the Patroni guide says. */
const graceMs = 5000

/** The faults that affect only their own node. */
const localKinds: readonly Fault['kind'][] = [
  ...([
    'crash',
    'kill',
    'stop',
    'pause',
    'freeze',
    'blockMainThread',
    'blockNetworkThread',
    'overload',
  ] as const),
  ...(['unplug', 'isolate', 'dropInbound', 'dropOutbound', 'blockGossip', 'blockInboundGossip'] as const),
]

/** Whether the leader stays healthy, keeps a majority, and has no reason to hand over. */
function mustKeepTerm({ faults, nodes, sticky, primaries }: Scenario, leader: string | undefined): boolean {
  const firstAt = Math.min(...faults.map(({ at }) => at))
  // One probe must get an answer within the grace period.
  const isBriefSilence = ({ kind, at, ms, level }: Fault): boolean =>
    kind === 'unanswered' && !level && at + ms < firstAt + graceMs - periodMs
  if (primaries) return primaries === 1 && faults.every(isBriefSilence)

  const affected = new Set(faults.map(({ node }) => nameOf(node)))
  const areLocal = faults.every(({ kind }) => localKinds.includes(kind))
  return sticky === true && areLocal && !affected.has(leader ?? '') && nodes - affected.size > nodes / 2
}

/** Injects the faults into a group with a leased VIP, and checks its invariants. Returns the outages. */
export async function runQuorumLeaseFaults(cluster: Cluster): Promise<readonly number[]> {
  const { scenario, site, trace, client, prober } = cluster
  const {
    faults,
    leaseMs = 0,
    vips: [vip = ''],
  } = scenario
  const { clock } = site
  const outagesMs: number[] = []
  let lostAt: number | undefined
  let servedAt = clock.now()
  let entry = client.cache.get(vip)
  let totalMoves = 0

  const { leader: firstLeader, terms: firstTerms } = cluster
  const isUndisturbed = firstLeader !== undefined && mustKeepTerm(scenario, firstLeader)

  const sessions = new SessionChecker(cluster, vip)
  sessions.check()

  const answeredAt = new Map<string, number>()

  /** Patroni promotes a replica soon afterwards, and the commits of the old primary are then lost. */
  function checkGrace(): void {
    // The lease covers a thread that is blocked at the end of the grace period.
    const limitMs = periodMs + graceMs + leaseMs
    for (const { name, unanswered, machine } of cluster.nodes) {
      if (unanswered === 0) answeredAt.set(name, clock.now())
      const silentMs = clock.now() - (answeredAt.get(name) ?? clock.now())
      if (silentMs > limitMs && machine.accepts(vip))
        trace.violate('outlivesCheck', `${name} serves the VIP, although its check gets no answer`)
    }
  }
  checkGrace()

  /** For each node whose check declines: the number of terms that had begun when that was first observed. */
  const termsAtDemotion = new Map<string, number>()

  /** A holder may take a check period to notice its demotion, but no term may begin on an outdated result. */
  function checkDemotions(): void {
    for (const { name, unhealthy, machine } of cluster.nodes) {
      const terms = termsAtDemotion.get(name) ?? cluster.terms
      if (unhealthy > 0) termsAtDemotion.set(name, terms)
      else termsAtDemotion.delete(name)
      if (scenario.primaries && unhealthy > 0 && cluster.terms > terms && machine.accepts(vip))
        trace.violate('demotedHolder', `${name} serves the VIP in a term that began after its demotion`)
    }
  }

  function check(): void {
    cluster.checkFences()
    checkGrace()
    checkDemotions()
    sessions.check()
    if (isUndisturbed && cluster.terms > firstTerms)
      trace.violate(
        'needlessTerm',
        `${firstLeader} has lost its term, although it was healthy and had a majority`,
      )
    if (client.cache.get(vip) !== entry) totalMoves++
    entry = client.cache.get(vip)
    const { leader = '' } = cluster
    const isServed = client.cache.get(vip) === leader && cluster.node(leader).machine.accepts(vip)
    if (isServed && lostAt !== undefined) outagesMs.push(clock.now() - lostAt)
    if (!isServed) servedAt = clock.now()
    lostAt = isServed ? undefined : (lostAt ?? clock.now())
  }

  // A frame that was sent in time may arrive late.
  if (!faults.some(({ kind }) => kind === 'delay'))
    prober.onClaim = ({ host }) => {
      if (host !== cluster.leader)
        trace.violate('staleClaim', `${host} claims the VIP in the term of ${cluster.leader}`)
    }
  for (const fault of faults)
    clock.after(fault.at, () => {
      trace.add(`BEGIN ${describeFault(fault)}`)
      const end = inject(cluster, fault)
      checkDemotions()
      clock.after(fault.ms, () => {
        trace.add(`END ${describeFault(fault)}`)
        end?.()
        checkDemotions()
      })
    })
  const endAt = clock.now() + Math.max(0, ...faults.map(({ at, ms }) => at + ms))
  // A term that is about to lose its lease is no recovery.
  while (clock.now() < Math.max(endAt, servedAt) + leaseMs && servedAt < endAt + recoveryMs) {
    if (scenario.busy) prober.resolve()
    await site.run(10 * checkMs, check, checkMs)
  }
  if (lostAt !== undefined)
    trace.violate('neverConverges', `the client has ${client.cache.get(vip)}, and ${cluster.leader} led last`)
  const { outageMs = Number.POSITIVE_INFINITY, moves = Number.POSITIVE_INFINITY } = scenario.limits ?? {}
  const longestMs = Math.max(0, ...outagesMs)
  if (longestMs > outageMs) trace.violate('limits', `${vip}: an outage of ${longestMs} ms`)
  if (totalMoves > moves) trace.violate('limits', `${vip}: ${totalMoves} moves`)
  await sessions.finish()
  return outagesMs
}
