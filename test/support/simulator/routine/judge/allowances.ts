// The exceptions and transients of "Guarantees for routine work" in docs/operations/maintenance.md. Nothing
// else excuses a finding.
import { bgpDrainMs, lingerMs } from '../deadlines.ts'
import type { Period } from '../history.ts'
import { addressesOf, isListAction } from '../scenario.ts'
import { fails, fitness, fitnessOf } from '../world.ts'
import { concerns, type Move } from './causes.ts'
import type { Allowance, Finding, Rule } from './finding.ts'
import type { Effect, Phase } from './phases.ts'
import type { Span, VipHistory } from './vip-history.ts'

/** A period that does not count towards the duration of a condition. */
export interface Transient extends Period {
  readonly name: Allowance
}

/** The entry gets another check, with another result or strictness on some node. Until all nodes run it, they compare results of two checks. */
function replacesCheck({ before, after }: Effect, address: string): boolean {
  const oldEntry = before.entries.get(address)
  const newEntry = after.entries.get(address)
  if (!oldEntry || !newEntry) return false

  const isEquallyStrict = oldEntry.strictHealthCheck === newEntry.strictHealthCheck
  if (oldEntry.check === newEntry.check && isEquallyStrict) return false
  return [...after.running].some(node => {
    const hasFailed = fails(before, oldEntry.check, node)
    return hasFailed !== fails(after, newEntry.check, node) || (hasFailed && !isEquallyStrict)
  })
}

/** A key appears or disappears whose check fails on some node, so the nodes disagree on the load that `spread` balances. */
function addsOrDeletesFailingKey({ before, after }: Effect, address: string): boolean {
  const oldEntry = before.entries.get(address)
  const newEntry = after.entries.get(address)
  if (oldEntry?.key === newEntry?.key) return false
  return [...after.running].some(
    node => fails(before, oldEntry?.check, node) || fails(after, newEntry?.check, node),
  )
}

/** An exception excuses additional moves, but no ineligible owner, gap or overlap. */
export function exceptionAt({ address, scenario }: VipHistory, { effects }: Phase): Allowance | undefined {
  if (effects.some(effect => replacesCheck(effect, address))) return 'replacedCheck'
  if (!scenario.spread) return undefined

  for (const effect of effects) {
    const { action } = effect.change
    const edited = isListAction(action) ? addressesOf(action) : []
    if (edited.some(other => addsOrDeletesFailingKey(effect, other))) return 'spreadWithUnknownHealth'
    // Each new result is a change of health, after which `spread` rebalances.
    if (edited.some(other => replacesCheck(effect, other))) return 'replacedCheck'
  }
  return undefined
}

/** With `spread`, each change may move any VIP once. A healthy owner, or the last one, yields only to a healthy node. */
export function mayRebalance(
  { address, scenario }: VipHistory,
  { phase, source, target, wasSourceHealthy }: Move,
): boolean {
  if (!scenario.spread) return false
  // One change must have taken the VIP from this node, and another must have returned it.
  if (source === target && phase.pending.length < 2) return false

  const required = wasSourceHealthy ? fitness.healthy : fitness.unhealthy
  return phase.worlds.some(world => fitnessOf(world, address, target) >= required)
}

/** The transients that may explain a condition in this span. */
export function* transientsIn(vip: VipHistory, { phase, holders }: Span, rule: Rule): Generator<Transient> {
  for (const effect of phase.effects) {
    const { action, skew } = effect.change
    const mayMove = vip.scenario.spread || concerns(effect, vip.address)
    if (skew && mayMove) yield { ...skew, name: action.kind === 'label' ? 'labelsDiffer' : 'listsDiffer' }

    // Between two of its additional moves, the VIP is on a node that will not keep it.
    const areEligible = holders.every(node => fitnessOf(effect.after, vip.address, node) > fitness.ineligible)
    if (rule === 'wrongOwner' && areEligible && replacesCheck(effect, vip.address))
      yield { from: phase.from, to: phase.to, name: 'replacedCheck' }
  }

  // A speaker that stops answers until the new owner has announced each VIP.
  if (rule !== 'overlap' && rule !== 'wrongOwner') return
  // It keeps a VIP without another eligible node until it has drained its routes too.
  const closeMs = rule === 'wrongOwner' && vip.scenario.bgp ? bgpDrainMs + lingerMs : lingerMs
  for (const { action, from } of vip.changes)
    if (action.kind === 'stop' && holders.includes(action.node))
      yield { from, to: from + closeMs, name: 'closing' }
}

/** `acquired` with `again` moves nothing, so it is only counted. */
export function* countRepeatedEvents({ address, observations }: VipHistory): Generator<Finding> {
  for (const { kind, at, node } of observations)
    if (kind === 'acquiredAgain' && at >= 0)
      yield {
        rule: 'repeatedEvent',
        address,
        at,
        message: `${node} repeats its event`,
        allowance: 'acquiredAgain',
      }
}
