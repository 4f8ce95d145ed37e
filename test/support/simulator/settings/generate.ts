import { Dice } from '../dice.ts'
import { generate, withRouting } from '../generate.ts'
import { nameOf, type Scenario } from '../scenario.ts'
import { segments } from '../site/site.ts'
import { faultsOf } from './faults.ts'

function withCommonSettings(dice: Dice, scenario: Scenario): Scenario {
  const layer2 = dice.some(0.1, {
    rounds: dice.pick([2, 8]),
    roundIntervalMs: dice.pick([300, 1500]),
    refreshMs: dice.pick([1000, 5000]),
    frameBudget: 100,
    conflictGraceMs: dice.pick([500, 2000]),
    probe: true,
    hostAddresses: 'all' as const,
    interfaces: ['eth0', 'eth1'],
    excludeInterfaces: ['^veth'],
  })
  const common = dice.some(0.1, {
    key: '0123456789abcdefghijklmnopqrstuv',
    label: 'site',
    checkPeriodMs: dice.pick([250, 500]),
    namesInterfaces: true,
  })
  return { ...scenario, ...common, layer2: { ...layer2, ...dice.some(0.03, { defend: false }) } }
}

function withLibrarySettings(dice: Dice, scenario: Scenario): Scenario {
  const options = dice.some(0.15, { stallTimeoutMs: dice.pick([500, 3000]), failOverAfterMs: 8000 })
  if (dice.chance(0.65)) return { ...scenario, ...options }

  const provider = {
    actionMs: dice.pick([300, 2000, 5000]),
    ...dice.some(0.25, { neverReleases: true, timeoutMs: 20_000, concurrency: 2, refreshMs: 10_000 }),
  }
  return { ...scenario, ...options, provider, customAnnouncer: false, noDelivery: false }
}

function withHostSettings(dice: Dice, scenario: Scenario): Scenario {
  const options = dice.some(0.1, { trustsOwners: true, hooksPerGroup: true, hookRetries: dice.pick([0, 3]) })
  if (dice.chance(0.5)) return { ...scenario, ...options }
  return { ...scenario, ...options, onInterface: dice.pick([1, 1, scenario.vips.length]), noDelivery: false }
}

function withBgpSettings(dice: Dice, scenario: Scenario, isRanked: boolean): Scenario {
  const routed = withRouting(dice, { ...scenario, bgp: true })
  const rankRoutes = dice.chance(0.7) || isRanked
  const singleOwner = rankRoutes && !scenario.provider && !scenario.revisions && dice.chance(0.5)
  const management = dice.chance(0.4)
  const timers = { receiveInterval: 200, transmitInterval: 200, detectMultiplier: 5, passiveMode: true }
  const peer = dice.some(0.15, {
    nodes: Array.from({ length: scenario.nodes }, (_, i) => nameOf(i + 1)),
    holdTimeSeconds: 120,
    bfd: dice.some(0.5, timers),
  })
  const attributes = dice.some(0.15, {
    communities: ['65000:1'],
    localPref: 200,
    asPathPrepend: 2,
    peers: ['router'],
  })
  const toWan = (vip: string): string =>
    vip.replace(segments.lan.ipv4, segments.wan.ipv4).replace(segments.lan.ipv6, segments.wan.ipv6)
  return {
    ...routed,
    ...dice.some(0.15, { bgpDrainTimeMs: dice.pick([0, 500, 3000]) }),
    vips: management ? scenario.vips.map(toWan) : scenario.vips,
    bothProtocols: singleOwner ? dice.chance(0.6) : routed.bothProtocols === true,
    holdTimeMs: dice.pick([9000, 90_000, 90_000]),
    rankRoutes,
    singleOwner,
    management,
    attributes,
    peer: { ...peer, name: 'router', ebgpMultiHop: !routed.ibgp && !peer.bfd && dice.chance(0.1) },
  }
}

/** The cluster of a fault seed with any further settings, under faults that overlap with routine work. */
export function generateWithSettings(seed: number, { isRanked = false } = {}): Scenario {
  const dice = new Dice(~seed)
  const base = generate(seed)
  const nodes = base.witness ? base.nodes : dice.pick([1, 2, 2, 2, 3, 3, 3, 3, 4, 5])
  const syncGroup = !base.revisions && dice.chance(base.embedded ? 0.15 : 0.5)
  const preferredNode = dice.pick([0, 1, 1])
  const common = withCommonSettings(dice, {
    ...base,
    nodes,
    syncGroup,
    preferredNode,
    silent: base.silent === true && nodes > 2,
  })
  const program = base.embedded ? withLibrarySettings(dice, common) : withHostSettings(dice, common)
  const cluster =
    base.bgp || isRanked || dice.chance(0.3) ? withBgpSettings(dice, program, isRanked) : program
  // The VIPs of one entry of the library have the same protocols.
  const isMixedGroup = cluster.embedded && cluster.bothProtocols
  return { ...cluster, syncGroup: syncGroup && !isMixedGroup, faults: faultsOf(dice, cluster) }
}

/** Always with `rankRoutes`. In some seeds, the first fault hits two nodes together. */
export function generateRanked(seed: number): Scenario {
  const scenario = generateWithSettings(seed, { isRanked: true })
  const [first] = scenario.faults
  if (!first || first.other || scenario.nodes === 1 || seed % 5 !== 0) return scenario
  const twin = { ...first, node: 1 + (first.node % scenario.nodes), ms: 2 * first.ms }
  return { ...scenario, faults: [...scenario.faults, twin] }
}
