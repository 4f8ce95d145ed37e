import { Dice } from '../routine/generate/dice.ts'
import type { Fault, FaultKind, KubernetesScenario, Service } from './scenario.ts'

/** How often each kind is drawn, and its typical durations, on both sides of the timeouts that apply. */
const kinds: Readonly<Record<FaultKind, { readonly weight: number; readonly seconds: readonly number[] }>> = {
  loseApiServer: { weight: 3, seconds: [8, 30, 60, 70] },
  apiOutage: { weight: 1, seconds: [8, 30, 60] },
  deadKubeProxy: { weight: 3, seconds: [8, 30, 60, 70] },
  reboot: { weight: 2, seconds: [5, 15, 50] },
  cordon: { weight: 1, seconds: [5, 30] },
  exclude: { weight: 1, seconds: [5, 30] },
  stop: { weight: 2, seconds: [0.5, 3, 15] },
  kill: { weight: 2, seconds: [0.2, 3, 15] },
  blockMainThread: { weight: 2, seconds: [0.5, 3, 12] },
  // These matter only beside a stale node, so `drawBesideStaleNode` draws them.
  removeService: { weight: 0, seconds: [15, 30] },
  replacePods: { weight: 0, seconds: [1] },
  moveHealthPort: { weight: 0, seconds: [120] },
  // Only written scenarios have these.
  unplug: { weight: 0, seconds: [] },
  loseRouter: { weight: 0, seconds: [] },
  evictPods: { weight: 0, seconds: [] },
}

const weightedKinds = (Object.keys(kinds) as FaultKind[]).flatMap(kind =>
  Array.from({ length: kinds[kind].weight }, () => kind),
)

function drawService(dice: Dice, id: number, nodes: number): Service {
  const replicas = dice.pick([1, 1, 2, 3, 5])
  const pods = new Set(Array.from({ length: replicas }, () => 1 + dice.below(nodes)))
  return {
    id,
    pods: [...pods].sort(),
    policy: dice.pick(['Cluster', 'Cluster', 'Local']),
    bgp: dice.chance(0.35),
  }
}

/** Most faults begin during an earlier fault, and about half of them hit the same node. */
function drawFault(dice: Dice, kind: FaultKind, nodes: number, earlier: Fault | undefined): Fault {
  const node = earlier && dice.chance(0.4) ? earlier.node : 1 + dice.below(nodes)
  const at = earlier ? earlier.at + dice.below(1.2 * earlier.ms) : 0
  const ms = Math.round(dice.pick(kinds[kind].seconds) * (800 + dice.below(400)))
  if (kind !== 'reboot') return { kind, node, at, ms }

  // By design, a speaker waits at most a minute for the routes, so they arrive sooner.
  return { kind, node, at, ms, withoutRoutesMs: dice.pick([0, 15_000, 40_000]) }
}

/** Routine work while a node has had no API server for long enough to know that. */
function drawBesideStaleNode(dice: Dice, nodes: number): readonly Fault[] {
  const cut: Fault = { kind: 'loseApiServer', node: 1 + dice.below(nodes), at: 15_000, ms: 100_000 }
  const peer = 1 + (cut.node % nodes)
  const draw = (kind: FaultKind, at: number): Fault => ({
    ...drawFault(dice, kind, nodes, undefined),
    node: peer,
    at,
  })
  const at = 20_000 + dice.below(60_000)
  const work = dice.pick([
    [draw('removeService', at)],
    [draw('replacePods', 20_000), draw('stop', 60_000), draw('stop', 90_000)],
    [draw('moveHealthPort', 0), draw('stop', 1000), draw('replacePods', at)],
  ])
  return [cut, ...work].sort((a, b) => a.at - b.at)
}

export function generateKubernetes(seed: number): KubernetesScenario {
  const dice = new Dice(seed)
  const nodes = dice.pick([1, 2, 2, 2, 3, 3, 3, 4, 5])
  const services = Array.from({ length: 1 + dice.below(4) }, (_, i) => drawService(dice, i + 1, nodes))
  const placement = dice.pick(['hash', 'hash', 'sticky', 'spread'])
  const options = {
    sticky: placement === 'sticky',
    spread: placement === 'spread',
    holdDownMs: dice.pick([0, 0, 3000]),
    avoidCordoned: dice.chance(0.4),
    ignoreExcludeLb: dice.chance(0.3),
    withoutKubeProxy: dice.chance(0.2),
    dropsApiPackets: dice.chance(0.4),
  }

  const possible = weightedKinds.filter(kind => kind !== 'deadKubeProxy' || !options.withoutKubeProxy)
  // These two settings have no effect without a cordon or the label, so draw those more often.
  if (options.avoidCordoned) possible.push('cordon', 'cordon')
  if (options.ignoreExcludeLb) possible.push('exclude')

  const faults = [drawFault(dice, dice.pick(possible), nodes, undefined)]
  for (let left = dice.below(5); left > 0; left--)
    faults.push(drawFault(dice, dice.pick(possible), nodes, dice.pick(faults)))
  faults.sort((a, b) => a.at - b.at)

  const other = 1 + dice.below(nodes)
  // By design, a dead kube-proxy counts only beside a working one, and that node would be no such peer.
  const needsKubeProxy = faults.some(({ kind }) => kind === 'deadKubeProxy')
  const otherProxyOn = !needsKubeProxy && dice.chance(0.3) ? other : 0
  const scenario = { kubernetes: true, seed, nodes, services, ...options, otherProxyOn, faults } as const
  return dice.chance(0.2) ? { ...scenario, faults: drawBesideStaleNode(dice, nodes) } : scenario
}
