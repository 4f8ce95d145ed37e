import { handoverMs } from '../deadlines.ts'
import { fitness, fitnessOf } from '../world.ts'
import type { Finding } from './finding.ts'
import { phaseAt } from './phases.ts'
import type { Span, VipHistory } from './vip-history.ts'

/** No ineligible node acquires a VIP, not even for an instant or while the cluster forms. */
export function* judgeAcquisitions({ address, observations, phases }: VipHistory): Generator<Finding> {
  for (const observation of observations) {
    if (observation.kind !== 'acquired') continue
    const { at, node, key } = observation

    // Eligibility under the IP's previous key does not count for its new key.
    const worlds = phaseAt(phases, at).worlds.filter(world => world.entries.get(address)?.key === key)
    if (worlds.every(world => fitnessOf(world, address, node) === fitness.ineligible))
      yield { rule: 'ineligible', address, at, message: `${node} acquires ${key}` }
  }
}

/** Only a holder claims a VIP on the wire, and only if the entry allows ARP and NDP. */
export function* judgeFrames({ address, observations, isAnycast, spans }: VipHistory): Generator<Finding> {
  for (const { kind, at, node } of observations) {
    const isFrame = kind === 'announces' || kind === 'replies'
    if (!isFrame || at < 0) continue

    const nearby = spans.filter(({ from, to }) => from <= at + handoverMs && to >= at - handoverMs)
    if (!nearby.some(({ holders }) => holders.includes(node)))
      yield { rule: 'strayFrame', address, at, message: `${node} ${kind} without holding the VIP` }
    if (isAnycast) yield { rule: 'strayFrame', address, at, message: `${node} ${kind} despite layer2: false` }
  }
}

/** In the end, the owner answers a request. */
export function* judgeReplies({
  address,
  observations,
  isAnycast,
  spans,
  resolvedAt,
}: VipHistory): Generator<Finding> {
  if (isAnycast) return

  const { holders } = spans.at(-1) as Span
  const replies = observations.filter(({ kind, at }) => kind === 'replies' && at >= resolvedAt)
  for (const holder of holders)
    if (!replies.some(({ node }) => node === holder))
      yield {
        rule: 'unanswered',
        address,
        at: resolvedAt,
        message: `${holder} holds the VIP, but does not reply`,
      }
}
