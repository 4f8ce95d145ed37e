import { setTimeout as pause } from 'node:timers/promises'
import { monotonic } from '../probe-client.ts'
import { ChaosLab, type Programs } from './chaos-lab.ts'
import { type Fault, hasHealthyHost } from './fault.ts'
import type { History } from './history.ts'
import type { Comparison } from './observation.ts'
import { type HealthChange, replyTimeoutMs } from './outages.ts'
import { products } from './products.ts'

/** keepalived repeats its gratuitous ARP 5 s after a transition. The warm-up and the final recovery include that repeat. */
const warmUpMs = 5000
const recoveryMs = 7000
const startTimeoutMs = 60_000

/** Applies a history to all products at the same time, each in its own network. Removes the networks, also on abort. */
export async function play(history: History, programs: Programs, signal: AbortSignal): Promise<Comparison> {
  const labs = products.map(product => new ChaosLab(product, history))
  try {
    await inAll(labs, lab => lab.build(programs))
    await startDaemons(labs, history, signal)
    const from = monotonic()
    const changes = await applyFaults(labs, history, from, signal)
    await pause(recoveryMs, undefined, { signal })
    const to = monotonic()
    // The replies to the last probes are still in flight.
    await pause(2 * replyTimeoutMs)
    for (const lab of labs) lab.assertRunning()
    const entries = labs.map(lab => [lab.product, lab.observe({ from, to }, changes)])
    return { history, observations: Object.fromEntries(entries) }
  } finally {
    await inAll(labs, lab => lab[Symbol.asyncDispose]())
  }
}

/** Starts the preferred host first, so that it owns the VIP also without preemption. */
async function startDaemons(labs: readonly ChaosLab[], history: History, signal: AbortSignal): Promise<void> {
  const [preferred = '', ...standbys] = history.hosts
  for (const lab of labs) lab.start(preferred)
  await untilServed(labs, preferred, 200, signal)
  for (const lab of labs) for (const host of standbys) lab.start(host)
  await pause(warmUpMs, undefined, { signal })
  await untilServed(labs, preferred, 2000, signal)
}

async function untilServed(
  labs: readonly ChaosLab[],
  host: string,
  steadyMs: number,
  signal: AbortSignal,
): Promise<void> {
  const deadline = monotonic() + startTimeoutMs
  for (;;) {
    for (const lab of labs) lab.assertRunning()
    const waiting = labs.find(lab => !lab.isServedBy(host, steadyMs))
    if (!waiting) return
    if (monotonic() > deadline) throw new Error(`${waiting.product}: the VIP did not settle on ${host}`)
    await pause(100, undefined, { signal })
  }
}

/** Injects and reverts the faults on schedule. A host counts as failed from before an injection until after its reversal. */
async function applyFaults(
  labs: readonly ChaosLab[],
  { hosts, faults }: History,
  startedAt: number,
  signal: AbortSignal,
): Promise<HealthChange[]> {
  const steps = faults.flatMap(fault => [
    { at: fault.from, fault, injects: true },
    { at: fault.to, fault, injects: false },
  ])
  const changes: HealthChange[] = [{ at: startedAt, hasHealthyHost: true }]
  let active: readonly Fault[] = []
  const recordHealth = (): void => {
    changes.push({ at: monotonic(), hasHealthyHost: hasHealthyHost(hosts, active) })
  }
  for (const [i, { at, fault, injects }] of steps.toSorted((a, b) => a.at - b.at).entries()) {
    await pause(Math.max(0, startedAt + at - monotonic()), undefined, { signal })
    // Each lab's commands start a few milliseconds after the previous lab's, so the order rotates.
    const first = i % labs.length
    const ordered = [...labs.slice(first), ...labs.slice(0, first)]
    if (injects) {
      active = [...active, fault]
      recordHealth()
      await inAll(ordered, lab => lab.inject(fault, active))
    } else {
      active = active.filter(other => other !== fault)
      await inAll(ordered, lab => lab.revert(fault, active))
      recordHealth()
    }
  }
  return changes
}

/** Runs an action in all labs concurrently. Throws only after all have finished, so that the clean-up misses nothing. */
async function inAll(labs: readonly ChaosLab[], action: (lab: ChaosLab) => Promise<void>): Promise<void> {
  const actions = labs.map(action)
  await Promise.allSettled(actions)
  await Promise.all(actions)
}
