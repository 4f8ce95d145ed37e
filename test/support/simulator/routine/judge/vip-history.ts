import type { History, Observation, Period } from '../history.ts'
import { type Phase, phaseAt } from './phases.ts'

interface VipState {
  /** The nodes between their `acquired` and `released` events, in order of acquisition. */
  readonly holders: readonly string[]
  /** The node in the client's neighbour entry. */
  readonly cached: string | undefined
  /** Whether the cached node accepts the VIP's traffic. */
  readonly isAccepted: boolean
  /** The nodes in the router's forwarding table. */
  readonly nextHops: readonly string[]
}

/** A period in which neither the state of a VIP nor the phase changes. */
export interface Span extends Period, VipState {
  readonly phase: Phase
}

/** A history from the view of one VIP. */
export interface VipHistory extends Omit<History, 'observations'> {
  readonly address: string
  /** The entry has `layer2: false`, so every healthy node holds the VIP. No step changes that. */
  readonly isAnycast: boolean
  readonly observations: readonly Observation[]
  readonly phases: readonly Phase[]
  /** From time 0 to the end. */
  readonly spans: readonly Span[]
}

function stateAfter(state: VipState, { kind, node }: Observation): VipState {
  if (kind === 'acquired') return { ...state, holders: [...state.holders, node] }
  if (kind === 'released') return { ...state, holders: state.holders.filter(holder => holder !== node) }
  if (kind === 'accepts' || kind === 'drops')
    return { ...state, cached: node, isAccepted: kind === 'accepts' }
  if (kind === 'selected') return { ...state, nextHops: [...state.nextHops, node] }
  if (kind === 'deselected') return { ...state, nextHops: state.nextHops.filter(hop => hop !== node) }
  return state
}

/** A renamed key is released and acquired in the same instant, which must not make its node the latest holder. */
function inOrderOf(earlier: readonly string[], holders: readonly string[]): readonly string[] {
  return [...new Set([...earlier.filter(node => holders.includes(node)), ...holders])]
}

export function vipHistoryOf(history: History, phases: readonly Phase[], address: string): VipHistory {
  const observations = history.observations.get(address) ?? []
  const byTime = new Map<number, Observation[]>(phases.map(({ from }) => [from, []]))
  for (const observation of observations) {
    const at = Math.max(0, observation.at)
    byTime.set(at, [...(byTime.get(at) ?? []), observation])
  }

  const instants = [...byTime].sort(([a], [b]) => a - b)
  const spans: Span[] = []
  let state: VipState = { holders: [], cached: undefined, isAccepted: false, nextHops: [] }
  for (const [i, [from, simultaneous]] of instants.entries()) {
    const next = simultaneous.reduce(stateAfter, state)
    state = { ...next, holders: inOrderOf(state.holders, next.holders) }
    spans.push({ from, to: instants[i + 1]?.[0] ?? history.endedAt, phase: phaseAt(phases, from), ...state })
  }

  const isAnycast = phases.some(({ worlds }) => worlds.at(-1)?.entries.get(address)?.layer2 === false)
  return { ...history, address, isAnycast, observations, phases, spans }
}
