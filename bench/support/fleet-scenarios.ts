import { setTimeout as pause } from 'node:timers/promises'
import type { Fleet, Usage } from './fleet.ts'
import { monotonic } from './probe-client.ts'
import type { BenchResult } from './result.ts'
import { count } from './settings.ts'
import { largest, quantile, summary } from './statistics.ts'

/** The longest wait for convergence after an event. A start may take three times as long. */
const limitMs = 60_000
/** Time in which gossip about an event ends, and rejoined hosts finish their hold-down. */
const settleMs = 8000

const result = (name: string, value: number, unit: string): BenchResult => ({ name, value, unit })

/** Waits for convergence. A fleet that has not converged gets the limit as its value, with a note. */
async function convergence(
  fleet: Fleet,
  name: string,
  nodes = fleet.nodes,
  withinMs = limitMs,
): Promise<BenchResult> {
  const ms = await fleet.converge(nodes, withinMs)
  if (Number.isFinite(ms)) return result(name, ms / 1000, 's')
  return { ...result(name, withinMs / 1000, 's'), note: `${fleet.product.name} had not converged by then` }
}

/** Starts measuring. The returned function gives the usage per host, and the elapsed time. */
function meter(fleet: Fleet): () => Usage & { readonly seconds: number } {
  const [from, before] = [monotonic(), fleet.usage()]
  return () => {
    const { cpuMs, packets } = fleet.usage()
    return {
      cpuMs: (cpuMs - before.cpuMs) / fleet.nodes.length,
      packets: (packets - before.packets) / fleet.nodes.length,
      seconds: (monotonic() - from) / 1000,
    }
  }
}

async function downtime(fleet: Fleet, event: string): Promise<readonly BenchResult[]> {
  const worstMs = largest(await fleet.downtimes())
  return fleet.product.announces ? [result(`${event}: downtime of the worst VIP`, worstMs, 'ms')] : []
}

/** Starts all hosts at once. */
export async function start(fleet: Fleet): Promise<readonly BenchResult[]> {
  const from = monotonic()
  fleet.start()
  const startedMs = monotonic() - from
  const converged = await convergence(
    fleet,
    'start: from the last start until converged',
    fleet.nodes,
    3 * limitMs,
  )
  const { cpuMs } = fleet.usage()
  await pause(settleMs)
  return [
    result('start: from the first start to the last', startedMs / 1000, 's'),
    converged,
    result('start: CPU per host', cpuMs / fleet.nodes.length, 'ms'),
    result('start: false failures', fleet.falseFailures(fleet.nodes), ''),
  ]
}

async function idle(fleet: Fleet): Promise<readonly BenchResult[]> {
  const used = meter(fleet)
  await pause(30_000)
  const { cpuMs, packets, seconds } = used()
  const { length } = fleet.nodes
  return [
    result('idle: CPU per host', cpuMs / seconds / 10, '%'),
    result('idle: packets per host', packets / seconds, '1/s'),
    result('idle: private memory per host', fleet.memory('Private_Dirty') / length, 'MB'),
    result('idle: PSS per host', fleet.memory('Pss') / length, 'MB'),
  ]
}

/** Waits until the work of earlier events has ended, and returns the usage of five idle seconds. */
async function idleUsage(fleet: Fleet): Promise<Usage & { readonly seconds: number }> {
  let before = Number.POSITIVE_INFINITY
  for (const end = monotonic() + limitMs; monotonic() < end;) {
    const used = meter(fleet)
    await pause(5000)
    const usage = used()
    // Below 1 % of a core, and no longer falling.
    if (usage.cpuMs < 10 * usage.seconds && usage.cpuMs > 0.8 * before) return usage
    before = usage.cpuMs
  }
  throw new Error(`the fleet of ${fleet.product.name} does not become idle`)
}

/** Takes the links of a quarter of the hosts down, and up again. Up to 40 speakers do so three times. */
async function rack(fleet: Fleet): Promise<readonly BenchResult[]> {
  const baseline = await idleUsage(fleet)
  const first = await rackRound(fleet, baseline)
  if (fleet.nodes.length > 40 || !fleet.product.announces) return first
  const rounds = [first, await rackRound(fleet, baseline), await rackRound(fleet, baseline)]
  return first.map((figure, i) => ({ ...figure, ...summary(rounds.flatMap(round => round[i]?.value ?? [])) }))
}

async function rackRound(
  fleet: Fleet,
  baseline: Usage & { readonly seconds: number },
): Promise<readonly BenchResult[]> {
  const survivors = fleet.nodes.slice(0, Math.ceil(0.75 * fleet.nodes.length))
  const lost = fleet.nodes.slice(survivors.length)
  const results: BenchResult[] = []
  for (const [event, state, connected] of [
    ['rack lost', 'down', survivors],
    ['rack returns', 'up', fleet.nodes],
  ] as const) {
    await fleet.downtimes()
    fleet.falseFailures(survivors)
    const used = meter(fleet)
    fleet.setLinks(lost, state)
    const converged = await convergence(fleet, `${event}: until converged`, connected)
    await pause(settleMs)
    const { cpuMs, seconds } = used()
    results.push(
      ...(await downtime(fleet, event)),
      converged,
      result(`${event}: false failures`, fleet.falseFailures(survivors), ''),
      result(
        `${event}: CPU per host above idle`,
        cpuMs - (baseline.cpuMs * seconds) / baseline.seconds,
        'ms',
      ),
    )
  }
  return results
}

/** Keeps all cores busy for a minute. */
async function busy(fleet: Fleet): Promise<readonly BenchResult[]> {
  await fleet.downtimes()
  fleet.falseFailures([])
  {
    using _ = fleet.loadCores()
    await pause(60_000)
  }
  return [
    await convergence(fleet, 'busy cores: from the end until converged'),
    ...(await downtime(fleet, 'busy cores')),
    result('busy cores: false failures', fleet.falseFailures(fleet.nodes), ''),
  ]
}

/** Takes the link of one owner down, `CARILLON_BENCH_RUNS` times. */
async function owner(fleet: Fleet): Promise<readonly BenchResult[]> {
  if (!fleet.product.announces) return []
  const runs = count('CARILLON_BENCH_RUNS', 10)
  const downtimesMs: number[] = []
  for (let run = 0; downtimesMs.length < runs; run++) {
    if (run > 2 * runs) throw new Error('the client has no ARP entries for the VIPs')
    const owners = await fleet.owners()
    const node = owners[run % owners.length]
    if (!node) continue
    await fleet.downtimes()
    fleet.setLinks([node], 'down')
    await pause(1000)
    await fleet.converge(
      fleet.nodes.filter(other => other !== node),
      limitMs,
    )
    downtimesMs.push(largest(await fleet.downtimes()))
    fleet.setLinks([node], 'up')
    await fleet.converge(fleet.nodes, limitMs)
    // A peer that has just joined has a second's grace. The random part varies the phase of the heartbeats.
    await pause(1500 + 300 * Math.random())
  }
  fleet.falseFailures([])
  return [
    { name: 'owner lost: downtime', ...summary(downtimesMs), unit: 'ms' },
    { ...result('owner lost: downtime, 99th percentile', quantile(downtimesMs, 0.99), 'ms'), runs },
  ]
}

/** Keeps all cores busy and drops 2 % of the gossip, for `CARILLON_BENCH_MINUTES`. */
async function loss(fleet: Fleet): Promise<readonly BenchResult[]> {
  const minutes = count('CARILLON_BENCH_MINUTES', 2)
  const event = `${minutes} minutes of busy cores and 2 % loss`
  using _ = fleet.loadCores()
  await fleet.dropGossip(2)
  await fleet.downtimes()
  await pause(minutes * 60_000)
  const results = [
    ...(await downtime(fleet, event)),
    result(`${event}: false failures`, fleet.falseFailures(fleet.nodes), ''),
  ]
  await fleet.dropGossip(0)
  return results
}

/** The scenarios that run on a started fleet. */
export const scenarios = { rack, busy, owner, loss, idle }
