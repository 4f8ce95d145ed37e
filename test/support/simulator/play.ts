import { checkBlackHoles } from './checkers/black-hole-checker.ts'
import { Deadlines } from './checkers/deadlines.ts'
import { addFaultTime, type FaultTime, recoveryMs } from './checkers/fault-time.ts'
import { FloatingIpChecker } from './checkers/floating-ip-checker.ts'
import { orderChecker } from './checkers/order-checker.ts'
import { checkPlans } from './checkers/plan-checker.ts'
import { RoutedVipChecker } from './checkers/routed-vip-checker.ts'
import { Situation } from './checkers/situation.ts'
import { VipChecker } from './checkers/vip-checker.ts'
import { Cluster } from './cluster.ts'
import { inject, leadMs } from './faults.ts'
import { runQuorumLeaseFaults } from './leased/faults.ts'
import { routedVipsOf } from './routing.ts'
import { describeFault, extraVip, type Fault, type Scenario } from './scenario.ts'
import type { Violation } from './trace.ts'

/** The lengths of the outages of the layer 2 VIPs, and of the routed VIPs. */
interface Downtime {
  readonly outagesMs: readonly number[]
  readonly routedOutagesMs: readonly number[]
}

export interface Result extends Downtime {
  readonly violations: readonly Violation[]
  /** Its last line depends on every packet of the run. */
  readonly timeline: readonly string[]
  readonly exceptions: readonly string[]
  readonly states: readonly string[]
  readonly faultTime: FaultTime
  readonly simulatedMs: number
}

const probeMs = 500
/** After the last fault, a run continues for this many checks, and then for as long as a deadline is pending. */
const quietChecks = 80
const maxOvertimeMs = 40_000

/** Injects the faults into a cluster that has formed, and runs the checkers. */
async function runFaults(cluster: Cluster): Promise<Downtime> {
  const { scenario, site, trace, nodes, client, prober, provider } = cluster
  const { clock } = site
  const deadlines = new Deadlines(cluster)
  const checkMs = deadlines.boundMs > 10_000 ? probeMs : 100
  const vips = provider ? [] : scenario.vips.map(address => new VipChecker(cluster, deadlines, address))
  const floating = provider
    ? scenario.vips.map(address => new FloatingIpChecker(cluster, provider, deadlines, address))
    : []
  const routed = routedVipsOf(scenario).map(address => new RoutedVipChecker(cluster, deadlines, address))
  const order = orderChecker(cluster)
  const active = new Set<Fault>()
  const ended = new Set<Fault>()
  let situation = new Situation(cluster, active)
  let phases = nodes.map(({ phase }) => phase)
  let overwriters = ''

  function check(hasChanged = false): void {
    if (hasChanged || nodes.some(({ phase }, i) => phase !== phases[i])) {
      situation = new Situation(cluster, active, ended)
      deadlines.setSituation(situation)
      phases = nodes.map(({ phase }) => phase)
    }
    const { reachable, isolated } = situation.from('lan')
    const cutOff = situation.running.filter(
      node => isolated.includes(node) || !reachable.includes(node) || situation.affects(node),
    )
    cluster.external.observe(situation, cutOff)
    // A write can meet the precondition of `lastWriterDown` while no fault starts or ends.
    if (cluster.external.overwriters.join() !== overwriters) deadlines.setSituation(situation)
    overwriters = cluster.external.overwriters.join()
    for (const vip of [...vips, ...floating]) vip.check(situation)
    order.check()
    deadlines.routes.observe(situation)
    for (const vip of routed) vip.check(situation)
    for (const address of [...routedVipsOf(scenario), extraVip])
      checkBlackHoles(cluster, deadlines.routes, situation, address)
  }

  function change(fault: Fault, edge: 'BEGIN' | 'END', apply: () => void): void {
    trace.add(`${edge} ${describeFault(fault)}`)
    active[edge === 'BEGIN' ? 'add' : 'delete'](fault)
    if (edge === 'END') {
      ended.add(fault)
      clock.after(deadlines.boundMs, () => forget(fault))
    }
    apply()
    deadlines.changedAt = clock.now()
    check(true)
  }

  function forget(fault: Fault): void {
    // A blocked thread reacts to the fault only when it runs again.
    if (situation.has('blockMainThread') || situation.has('blockNetworkThread'))
      clock.after(checkMs, () => forget(fault))
    else if (ended.delete(fault)) check(true)
  }

  function every(ms: number, run: () => void): void {
    run()
    clock.after(ms, () => every(ms, run))
  }

  function probe(): void {
    for (const vip of vips) vip.collectReplies()
    prober.resolve()
  }

  const checkerOf = (address: string): VipChecker | undefined => vips.find(vip => vip.address === address)
  client.onClaim = ({ address, host }) => {
    // A frame that was delayed or replayed says nothing about the present state of its sender.
    if (!situation.has('delay') && !situation.has('replay')) order.onClaim(host, address)
    checkerOf(address)?.onClaim(cluster.node(host), situation)
    // The main thread reports a takeover a moment later.
    if (deadlines.isPending) clock.after(3, check)
  }
  prober.onClaim = ({ address, host, isAnnouncement }) => isAnnouncement || checkerOf(address)?.onReply(host)
  cluster.external.onNeedlessRepeat = message => deadlines.violate('needlessRepeat', message, clock.now())
  cluster.router.onChange = address => {
    routed.find(vip => vip.address === address)?.follow(situation)
    // A wrong order of announcing and accepting may last only until the next packet.
    checkBlackHoles(cluster, deadlines.routes, situation, address)
  }
  for (const fault of scenario.faults)
    clock.after(fault.at, () =>
      change(fault, 'BEGIN', () => {
        const end = inject(cluster, fault)
        clock.after(leadMs, () => check(true))
        if (!fault.isPermanent) clock.after(fault.ms, () => change(fault, 'END', () => end?.()))
      }),
    )
  let isProbing = scenario.busy
  every(probeMs, () => isProbing && probe())
  if (scenario.resolveMs) every(scenario.resolveMs, () => client.resolve())
  every(checkMs, () => {
    client.sendTraffic()
    check()
    const isRecovering = ended.size > 0 && clock.now() - deadlines.changedAt < recoveryMs
    if (active.size > 0 || isRecovering) addFaultTime(trace.faultTime, checkMs, deadlines.excusing)
  })

  const lastEnd = Math.max(0, ...scenario.faults.map(({ at, ms }) => at + ms))
  await site.run(lastEnd + (scenario.holdDownMs ?? 0) + quietChecks * checkMs)
  // A provider's retries take longer than any timer of ARP or BGP.
  const overtimeMs = provider ? 2 * maxOvertimeMs : maxOvertimeMs
  for (let ms = 0; deadlines.isPending && ms < deadlines.boundMs + overtimeMs; ms += 1000)
    await site.run(1000)
  isProbing = false
  probe()
  await site.run(300)
  for (const vip of vips) vip.finish(situation)
  for (const vip of [...routed, ...floating]) vip.finish()
  return {
    outagesMs: [...vips, ...floating].flatMap(({ outages }) => outages.lengthsMs),
    routedOutagesMs: routed.flatMap(({ outages }) => outages.lengthsMs),
  }
}

async function run(cluster: Cluster): Promise<Downtime> {
  await cluster.form()
  if (!cluster.scenario.leaseMs) return runFaults(cluster)
  return { outagesMs: await runQuorumLeaseFaults(cluster), routedOutagesMs: [] }
}

/**
 * Runs a scenario. An uncaught exception counts as its violation, so a thread must run only one scenario at a time.
 *
 * @param hasLogs adds the speakers' logs to the timeline
 */
export async function play(scenario: Scenario, hasLogs = false): Promise<Result> {
  const cluster = new Cluster(scenario, hasLogs)
  const { site, trace, nodes } = cluster
  const failed = (error: unknown): Downtime => {
    trace.violate('error', String((error as Error).stack))
    return { outagesMs: [], routedOutagesMs: [] }
  }
  const planChecker = checkPlans(trace)
  process.on('uncaughtException', failed)
  const downtime = await run(cluster).catch(failed)
  process.off('uncaughtException', failed)
  planChecker[Symbol.dispose]()
  for (const { type, because } of nodes.flatMap(({ instance }) => instance?.history() ?? []))
    trace.states.add(because ? `${type}: ${because}` : type)
  trace.add(`fingerprint ${(site.random() * 2 ** 32).toString(16)}`)
  return {
    violations: trace.violations,
    timeline: trace.lines,
    exceptions: [...trace.exceptions],
    states: [...trace.states],
    ...downtime,
    faultTime: trace.faultTime,
    simulatedMs: site.clock.now(),
  }
}
