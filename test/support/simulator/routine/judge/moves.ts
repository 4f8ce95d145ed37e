import type { Change } from '../history.ts'
import { fitness, fitnessOf } from '../world.ts'
import { exceptionAt, mayRebalance } from './allowances.ts'
import { concerns, isCause, type Move } from './causes.ts'
import type { Finding, Rule } from './finding.ts'
import type { Span, VipHistory } from './vip-history.ts'

/**
 * Whether a VIP has returned to a holder that has never released it. It has not if that holder is only closing, or has acquired the VIP
 * during the pending steps: then two moves have overlapped, and each was counted at its acquisition.
 */
function isReturn({ observations }: VipHistory, { from, phase }: Span, holder: string): boolean {
  if (!phase.worlds.at(-1)?.running.has(holder)) return false
  const acquisition = observations.findLast(
    ({ kind, node, at }) => kind === 'acquired' && node === holder && at < from,
  )
  return !phase.pending.some(change => acquisition && change.from <= acquisition.at)
}

/** If a second holder appears and then releases the VIP, that is two moves. */
function* movesOf(vip: VipHistory): Generator<Move> {
  const { address, spans } = vip
  let owner = spans[0]?.holders.at(-1)
  let source = owner
  let wasSourceHealthy = false
  for (const [i, span] of spans.entries()) {
    const { from, phase, holders } = span
    const target = holders.at(-1)
    if (target !== undefined && target !== owner) {
      const hasAcquired = !spans[i - 1]?.holders.includes(target)
      if (hasAcquired || isReturn(vip, span, target))
        yield { at: from, phase, source, target, wasSourceHealthy }
      source = target
      wasSourceHealthy = false
    }
    owner = target
    if (target === undefined) continue

    wasSourceHealthy ||= phase.worlds.every(world => fitnessOf(world, address, target) === fitness.healthy)
  }
}

/** Assigns a change of its own to each move: a bipartite matching by augmenting paths. */
class CauseMatching {
  /** For each assigned change, all possible causes of its move. */
  readonly #assigned = new Map<Change, readonly Change[]>()

  /** Returns false if earlier moves need all of these causes. */
  add(causes: readonly Change[], visited: Set<Change> = new Set()): boolean {
    for (const cause of causes) {
      if (visited.has(cause)) continue
      visited.add(cause)

      const alternatives = this.#assigned.get(cause)
      if (alternatives && !this.add(alternatives, visited)) continue
      this.#assigned.set(cause, causes)
      return true
    }
    return false
  }
}

function brokenRule({ phase }: Move, address: string, causes: readonly Change[]): Rule {
  if (causes.length > 0) return 'movesTwice'
  return phase.effects.some(effect => concerns(effect, address)) ? 'needlessMove' : 'bystander'
}

/** A VIP moves only with a cause, and at most once for each cause. */
export function* judgeMoves(vip: VipHistory): Generator<Finding> {
  const { address, isAnycast } = vip
  if (isAnycast) return

  const matching = new CauseMatching()
  for (const move of movesOf(vip)) {
    const { at, phase, source = 'no owner', target } = move
    const finding = { address, at, message: `moves from ${source} to ${target}` }
    const ownCauses = phase.effects.filter(effect => isCause(effect, move, vip)).map(({ change }) => change)
    const causes = mayRebalance(vip, move) ? phase.pending : ownCauses

    const hasCause = matching.add(causes)
    if (!hasCause)
      yield { ...finding, rule: brokenRule(move, address, causes), allowance: exceptionAt(vip, phase) }
    else if (ownCauses.length === 0) yield { ...finding, rule: 'bystander', allowance: 'rebalancing' }
  }
}
