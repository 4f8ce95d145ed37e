import { bgpDrainMs, handoverMs, lingerMs } from '../deadlines.ts'
import type { Period } from '../history.ts'
import { nodeNames } from '../scenario.ts'
import { fitness, fitnessOf, type World } from '../world.ts'
import { transientsIn } from './allowances.ts'
import type { Allowance, Finding, Rule } from './finding.ts'
import type { Span, VipHistory } from './vip-history.ts'

/** A state that may last only for a limited time. */
export type Condition = (span: Span, vip: VipHistory) => boolean

function hasEligibleNode({ phase }: Span, { address }: VipHistory): boolean {
  return phase.worlds.every(world =>
    nodeNames.some(node => fitnessOf(world, address, node) > fitness.ineligible),
  )
}

/** Whether the manual promises that `rival` takes the VIP from `owner`. */
function mustYield(world: World, { address, scenario }: VipHistory, owner: string, rival: string): boolean {
  const ownerFitness = fitnessOf(world, address, owner)
  const rivalFitness = fitnessOf(world, address, rival)
  if (ownerFitness === fitness.ineligible || rivalFitness > ownerFitness) return true

  if (scenario.sticky || rivalFitness !== fitness.healthy) return false
  if (scenario.holdDownMs && world.heldDown.has(rival)) return false
  const preferred = world.entries.get(address)?.preferredNodes?.find(node => node === owner || node === rival)
  return preferred === rival && rival !== owner
}

function hasWrongOwner({ holders, phase }: Span, vip: VipHistory): boolean {
  // With several holders, the rule `overlap` applies.
  const [owner, second] = holders
  if (owner === undefined || second !== undefined) return false
  return nodeNames.some(rival => phase.worlds.every(world => mustYield(world, vip, owner, rival)))
}

function hasStaleCache(span: Span, vip: VipHistory): boolean {
  const { holders, cached = '' } = span
  return holders.length > 0 && !holders.includes(cached) && hasEligibleNode(span, vip)
}

function lacksHealthyNode({ holders, phase }: Span, { address }: VipHistory): boolean {
  const others = nodeNames.filter(node => !holders.includes(node))
  return others.some(node => phase.worlds.every(world => fitnessOf(world, address, node) === fitness.healthy))
}

function hasIneligibleHolder({ holders, phase }: Span, { address }: VipHistory): boolean {
  return holders.some(node =>
    phase.worlds.every(world => fitnessOf(world, address, node) === fitness.ineligible),
  )
}

interface Limit {
  readonly rule: Rule
  readonly maxMs: number
  readonly condition: Condition
}

const anycastLimits: readonly Limit[] = [
  { rule: 'gap', maxMs: handoverMs, condition: lacksHealthyNode },
  { rule: 'wrongOwner', maxMs: bgpDrainMs, condition: hasIneligibleHolder },
]

const layer2Limits: readonly Limit[] = [
  {
    rule: 'gap',
    maxMs: handoverMs,
    condition: (span, vip) => span.holders.length === 0 && hasEligibleNode(span, vip),
  },
  { rule: 'overlap', maxMs: handoverMs, condition: span => span.holders.length > 1 },
  { rule: 'wrongOwner', maxMs: handoverMs, condition: hasWrongOwner },
  {
    rule: 'blackHole',
    maxMs: handoverMs,
    condition: (span, vip) => !span.isAccepted && hasEligibleNode(span, vip),
  },
  // The client loses nothing while the previous owner still accepts its traffic. Afterwards, `blackHole` applies.
  { rule: 'staleCache', maxMs: lingerMs, condition: hasStaleCache },
]

/** The runs of consecutive spans in which a condition holds. */
export function* episodesOf(vip: VipHistory, condition: Condition): Generator<readonly Span[]> {
  let episode: Span[] = []
  for (const span of vip.spans) {
    if (condition(span, vip)) episode.push(span)
    else if (episode.length > 0) {
      yield episode
      episode = []
    }
  }
  if (episode.length > 0) yield episode
}

/** The time of `period` outside all `covers`, each of which must intersect it. */
function uncoveredMs(period: Period, covers: readonly Period[]): number {
  let total = 0
  let position = period.from
  for (const { from, to } of covers.toSorted((a, b) => a.from - b.from)) {
    total += Math.max(0, from - position)
    position = Math.max(position, to)
  }
  return total + Math.max(0, period.to - position)
}

/** Returns a transient if the time outside all transients is no longer than a handover. */
function allowanceFor(vip: VipHistory, episode: readonly Span[], rule: Rule): Allowance | undefined {
  let allowance: Allowance | undefined
  let remainingMs = 0
  for (const span of episode) {
    const transients = [...transientsIn(vip, span, rule)].filter(
      ({ from, to }) => from < span.to && to > span.from,
    )
    allowance ??= transients[0]?.name
    remainingMs += uncoveredMs(span, transients)
  }
  return remainingMs <= handoverMs ? allowance : undefined
}

/** Except during a handover, a VIP has one owner, no other node is fitter, and the client reaches the owner. */
export function* judgeConditions(vip: VipHistory): Generator<Finding> {
  for (const { rule, maxMs, condition } of vip.isAnycast ? anycastLimits : layer2Limits)
    for (const episode of episodesOf(vip, condition)) {
      const { from, holders, cached = 'no node' } = episode[0] as Span
      const ms = Math.round((episode.at(-1) as Span).to - from)
      if (ms <= maxMs) continue

      const message = `for ${ms} ms; held by ${holders.join(' and ') || 'no node'}, cached with ${cached}`
      yield { rule, address: vip.address, at: from, ms, message, allowance: allowanceFor(vip, episode, rule) }
    }
}
