import type { L2Ad, LabelMap } from '../../config/config.ts'
import { matchesAny } from '../../config/selector.ts'
import { textOf } from '../../config/share.ts'

/** Whether and how much an advertisement prefers a node. Caches results by the identity of the labels. */
export class NodeMatcher {
  /** Equality key. */
  readonly text: string
  readonly #ad: L2Ad
  readonly #scores = new WeakMap<LabelMap, number>()

  constructor(ad: L2Ad) {
    this.#ad = ad
    this.text = NodeMatcher.textOf(ad)
  }

  static textOf({ nodeSelectors, preferences }: L2Ad): string {
    return JSON.stringify([
      nodeSelectors.map(selector => selector.text),
      preferences.map(({ weight, selector }) => [weight, selector.text]),
    ])
  }

  /** Sum of the weights of the preferences that match these labels; undefined: the node is not included. */
  score(labels: LabelMap | undefined): number | undefined {
    if (!labels) return undefined
    let score = this.#scores.get(labels)
    if (score === undefined) {
      score = -1
      if (matchesAny(this.#ad.nodeSelectors, labels)) {
        score = 0
        for (const { weight, selector } of this.#ad.preferences) if (selector.matches(labels)) score += weight
      }
      this.#scores.set(labels, score)
    }
    return score < 0 ? undefined : score
  }
}

/** A layer 2 advertisement with its cached matcher. */
export interface Layer2Ad {
  readonly ad: L2Ad
  readonly matcher: NodeMatcher
  /** Equality key of the fields that affect elections. */
  readonly text: string
}

/** @param matcher a matcher for the same selectors, to share its cache */
export function layer2AdOf(ad: L2Ad, matcher: NodeMatcher = new NodeMatcher(ad)): Layer2Ad {
  const { name: _name, serviceSelectors: _serviceSelectors, ...forElections } = ad
  return { ad, matcher, text: textOf(forElections) }
}

/** The sum of the weights with which these advertisements prefer a node. */
export function preferenceOf(ads: readonly Layer2Ad[], labels: LabelMap | undefined): number {
  let total = 0
  for (const { matcher } of ads) total += matcher.score(labels) ?? 0
  return total
}
