import type { Change, Period } from './history.ts'
import { isListAction, type Options, type Step } from './scenario.ts'
import type { World } from './world.ts'

/** The longest time for which a VIP may have no owner, or two. A packet takes 1 ms. */
export const handoverMs = 100

/** The longest time for which a previous owner may keep accepting traffic or, if it stops, answering. */
export const lingerMs = 3000

/** The time for gossip to spread a change, and for the nodes to act on it. */
const reactionMs = 500

/** A check runs every second, and changes its state after two results. */
const detectionMs = 2000

/** The time for a speaker to join the cluster and verify its link. */
const joinMs = 1500

/** A speaker that stops first drains its BGP routes for 1.5 s, and accepts their traffic for another second. */
export const bgpDrainMs = 2500

function skewOf(step: Step, at: number, world: World): Period | undefined {
  if (!isListAction(step) && step.kind !== 'label') return undefined
  const lags = [...world.running].map(node => step.lagMs?.[node] ?? 0)
  return { from: at + Math.min(...lags), to: at + Math.max(...lags) }
}

/** The time that a node needs to notice the effect of a step. */
function delayOf(step: Step, world: World, { checkMs = 0, bgp }: Options): number {
  if (step.kind === 'stop' && bgp) return bgpDrainMs
  if (step.kind === 'fail' || step.kind === 'recover') return detectionMs + checkMs
  if (step.kind === 'start') return joinMs + checkMs
  if (!('entry' in step) || step.entry.check === undefined) return 0

  const { key, check, addresses } = step.entry
  const before = world.entries.get(addresses[0] ?? '')
  // The first result of a key applies at once.
  if (before?.key !== key || before.check === undefined) return checkMs
  // A speaker cannot distinguish another check from a new closure, so the thresholds apply.
  return before.check === check ? 0 : detectionMs + checkMs
}

/** The changes that a step at this time causes in `world`, each with its deadline. */
export function changesOf(step: Step, at: number, world: World, options: Options): readonly Change[] {
  const skew = skewOf(step, at, world)
  const delayMs = delayOf(step, world, options)
  const to = (skew?.to ?? at) + delayMs + reactionMs
  // An entry with a new check takes effect on each node when that check has answered.
  const answerMs = Math.min(delayMs, options.checkMs ?? 0)
  const change: Change = { action: step, from: at, to, skew: skew && { ...skew, to: skew.to + answerMs } }
  if (step.kind !== 'start' || !options.holdDownMs) return [change]

  const { holdDownMs } = options
  return [
    change,
    { action: { kind: 'endHoldDown', node: step.node }, from: at + holdDownMs, to: to + holdDownMs },
  ]
}
