import { type ProfileName, profiles } from '@carillon/gossip'
import { Dice } from './dice.ts'
import { basicFaultKinds, type Fault, type Scenario, segmentsOf } from './scenario.ts'
import { segments } from './site/site.ts'

/** The timeouts of the failure detector, and those of rejoining and defending an address. */
function timeoutsOf(profile: ProfileName): readonly number[] {
  const { watch, probeIntervalMs, suspicionMult, suspicionMaxTimeoutMult } = profiles[profile]
  if (watch) return [watch.accuseMs, watch.accuseMs + watch.aloneMs, 500, watch.stalledMs ?? 0, 3000, 10_000]
  return [1, 1 + suspicionMult, 2 * suspicionMult, suspicionMult * suspicionMaxTimeoutMult].map(
    n => n * probeIntervalMs,
  )
}

/** Most faults end close to a timeout. The others last long enough for a steady state, or until dead members are reaped. */
function duration(dice: Dice, profile: ProfileName, leaseMs?: number): number {
  if (leaseMs) return dice.between(0.5 * leaseMs, dice.pick([1.5, 1.5, 3, 8]) * leaseMs)
  const { watch, gossipToTheDeadMs, probeIntervalMs } = profiles[profile]
  const near = (ms: number): number => dice.between(0.7 * ms, 1.5 * ms)
  if (dice.chance(0.7)) return near(dice.pick(timeoutsOf(profile)))
  if (!watch) return near(80 * probeIntervalMs)
  return dice.chance(0.15) && profile === 'fast' ? near(1.5 * gossipToTheDeadMs) : dice.between(5000, 15_000)
}

const levels: Partial<Record<Fault['kind'], readonly number[]>> = {
  loss: [0.05, 0.2, 0.4],
  delay: [10, 40, 120],
  overload: [15, 50, 150],
}

const listFaults: readonly Fault['kind'][] = ['unlisted', 'unlisted', 'staleList', 'restore']

export function generateFaults(dice: Dice, cluster: Omit<Scenario, 'faults'>): readonly Fault[] {
  const { nodes, profile = 'fast', healthChecks, embedded, leaseMs } = cluster
  const numbers = Array.from({ length: nodes }, (_, i) => i + 1)
  const kinds = [
    ...basicFaultKinds.filter(
      kind => !listFaults.includes(kind) && kind !== 'unhealthy' && !(kind === 'drain' && embedded),
    ),
    ...(['isolate', 'kill'] as const),
    ...(healthChecks ? (['unhealthy', 'unhealthy', 'unhealthy'] as const) : []),
  ]
  const edges = [0]
  return Array.from({ length: dice.pick([1, 2, 2, 3, 3, 4]) }, () => {
    const [kind, node, ms] = [dice.pick(kinds), dice.pick(numbers), duration(dice, profile, leaseMs)]
    // Most faults begin shortly after another has begun or ended.
    const at = dice.pick(edges) + dice.between(0, dice.pick([100, 400, leaseMs ?? 3000, leaseMs ?? 8000]))
    edges.push(at, at + ms)
    const isOfLink = ['unplug', 'blockedPort', 'isolate'].includes(kind) && segmentsOf(cluster).length > 1
    return {
      kind,
      node,
      at,
      ms,
      ...(['cutPath', 'cutOneWay', 'partition'].includes(kind) && {
        other: dice.pick(numbers.filter(n => n !== node)),
      }),
      ...(kind.startsWith('close') && dice.chance(0.5) && { protocol: dice.pick(['udp', 'tcp']) }),
      // A leased VIP must converge, which needs a quorum.
      ...(!leaseMs && dice.chance(0.1) && { isPermanent: true }),
      ...(levels[kind] && { level: dice.pick(levels[kind]) }),
      ...(isOfLink && dice.chance(0.7) && { segment: dice.pick(['lan', 'wan']) }),
    }
  })
}

/** The scenario of a seed. */
export function generate(seed: number): Scenario {
  const dice = new Dice(seed)
  const nodes = dice.pick([2, 2, 2, 2, 3, 3, 3, 3, 3, 4, 5, dice.pick([4, 6, 7])])
  const witness = nodes === 3 && dice.chance(0.4)
  const mode = dice.pick(['sticky', 'sticky', 'spread', 'preempt', 'preempt'])
  const embedded = dice.chance(0.5)
  const gateway = dice.chance(0.7)
  const hasWan = dice.chance(0.15)
  const vips = Array.from({ length: dice.pick([1, 2, 3]) }, (_, i) => {
    const { ipv4, ipv6 } = segments[hasWan && i === 0 ? 'wan' : 'lan']
    const host = 100 + 10 * i + dice.between(0, 9)
    return dice.chance(0.25) ? `${ipv6}::1:${host}` : `${ipv4}.1.${host}`
  })
  const cluster = {
    seed,
    nodes,
    vips,
    embedded,
    witness,
    ...(dice.chance(0.15) && { profile: dice.pick(['fastest', 'lan', 'lan', 'local', 'wan']) }),
    noDelivery: dice.chance(0.4),
    sticky: mode === 'sticky',
    spread: mode === 'spread',
    silent: dice.chance(witness ? 0.8 : nodes > 2 ? 0.25 : 0),
    holdDownMs: dice.pick([0, 0, 0, 3000]),
    syncGroup: !embedded && dice.chance(0.3),
    healthChecks: dice.chance(0.4),
    preferredNode: dice.chance(0.3) ? dice.pick([1, 2]) : 0,
    bgp: dice.chance(0.15),
    customAnnouncer: dice.chance(0.3),
    busy: dice.chance(0.5),
    resolveMs: dice.pick([0, 0, 0, dice.between(300, 3000)]),
    gateway,
    defaultRoute: gateway && dice.chance(0.7),
  }
  const faults = generateFaults(dice, cluster)
  const strictChecks = cluster.healthChecks && dice.chance(0.3)
  const revisions = embedded && dice.chance(0.3)
  const edits = revisions ? generateListFaults(dice, witness ? nodes - 1 : nodes) : []
  const scenario = { ...cluster, strictChecks, revisions, faults: [...faults, ...edits] }
  return scenario.bgp ? withRouting(dice, scenario) : scenario
}

/** Adds the BGP options, and perhaps a planned restart and an edit. */
export function withRouting(dice: Dice, scenario: Scenario): Scenario {
  const gracefulRestart = dice.chance(0.4)
  const options = {
    ibgp: dice.chance(0.4),
    ...(dice.chance(0.4) && { holdTimeMs: 90_000 }),
    gracefulRestart,
    gracefulNotification: gracefulRestart && dice.chance(0.5),
    // The route checker does not follow the `nodes` of an entry.
    bothProtocols: !scenario.revisions && dice.chance(0.3),
    ...(scenario.embedded && dice.chance(0.3) && { stallTimeoutMs: dice.pick([500, 3000]) }),
  }
  const timing = (): Omit<Fault, 'kind'> => ({
    node: dice.between(1, scenario.nodes),
    at: dice.between(0, 8000),
    ms: dice.pick([100, 2000, 12_000]),
  })
  const faults = [...scenario.faults]
  if (dice.chance(gracefulRestart ? 0.7 : 0.2)) faults.push({ kind: 'stop', isRestart: true, ...timing() })
  if (dice.chance(0.3)) faults.push({ kind: 'edit', ...timing() })
  return { ...scenario, ...options, ignoresGracefulShutdown: !options.ibgp && dice.chance(0.5), faults }
}

function generateListFaults(dice: Dice, nodes: number): readonly Fault[] {
  return Array.from({ length: dice.between(1, 3) }, () => ({
    kind: dice.pick(listFaults),
    node: dice.between(1, nodes),
    at: dice.between(0, 8000),
    ms: dice.between(500, 15_000),
  }))
}

/** The scenario of a seed for a leased VIP. Node 1 is the first leader, and has the first fault. */
export function generateLeased(seed: number): Scenario {
  const dice = new Dice(seed)
  const cluster = {
    seed,
    nodes: dice.pick([3, 3, 3, 3, dice.pick([4, 5])]),
    vips: [dice.pick(['10.9.1.1', 'fd09::1:1'])],
    embedded: true,
    leaseMs: dice.pick([500, 1500]),
    promotionMs: dice.pick([0, 0, dice.between(1, 1500)]),
    sticky: dice.chance(0.8),
    witness: dice.chance(0.3),
    busy: dice.chance(0.5),
  }
  const faults = generateFaults(dice, cluster)
  const scenario = {
    ...cluster,
    faults: faults.map((fault, i) => (i > 0 || fault.other === 1 ? fault : { ...fault, node: 1 })),
  }
  return dice.chance(0.5) ? onHosts(dice, scenario) : scenario
}

/** Runs a leased scenario with `carillon run`, and adds the routine work of a database host. */
function onHosts(dice: Dice, { seed, nodes, vips, leaseMs = 0, busy = false, faults }: Scenario): Scenario {
  const primaries = dice.pick([1, 2])
  const work = Array.from({ length: dice.pick([1, 1, 2, 3]) }, (): Fault => {
    const kind = dice.pick(['stop', 'stop', 'stop', 'drain', 'edit', 'unhealthy', 'unanswered', 'unanswered'])
    return {
      kind,
      node: dice.between(1, primaries),
      at: dice.between(0, 4000),
      ms: dice.between(300, dice.pick([1000, 5000, 5000, dice.pick([5000, 25_000, 100_000])])),
      ...(kind === 'stop' && { isRestart: dice.chance(0.5) }),
      ...(kind === 'unanswered' && { level: dice.pick([0, 300]) }),
    }
  })
  const kept = faults.slice(0, dice.pick([0, 1, 4]))
  return {
    seed,
    nodes,
    vips,
    leaseMs,
    busy,
    primaries,
    closesNodeFirst: dice.chance(0.2),
    faults: [...kept, ...work],
  }
}
