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
  return { kubernetes: true, seed, nodes, services, ...options, faults }
}
