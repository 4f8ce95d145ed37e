import type { NodeFacts, SilenceReason } from '@carillon/model'
import { SegmentIndex } from '@carillon/model/unstable'
import { signOf } from '@carillon/runtime/unstable'
import { describeSign } from '../forwarding-signs.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import { lacksRoutersReason, linkProblemOf } from './link-problems.ts'

/** What is known about the previous owner of an address. */
export interface PreviousOwner {
  readonly because: SilenceReason | undefined
  readonly facts: NodeFacts | undefined
  /** 0 if the node left the cluster gracefully. */
  readonly gapMs: number | undefined
}

/** The parsed ranges of `unserved`, because a failover looks up every address that moves. */
const parsed = new WeakMap<NodeFacts, SegmentIndex>()

/**
 * Returns how the previous owner of a group of addresses failed; nothing if it did not fail. The election's
 * reason is not enough: a failing health check or a lost link only lowers the priority, and so is `notOwner`.
 */
export function ownerFailure(
  { because, facts, gapMs }: PreviousOwner,
  addresses: readonly string[],
): Pick<SpeakerEvent, 'failure' | 'detail'> {
  if (because === 'notAlive') return gapMs === 0 ? {} : { failure: 'nodeDown' }
  const { unserved, strict, drained } = facts?.inability ?? {}
  if (drained) return {}
  const isIneligible = because === 'cannotAnnounce' || because === 'nodeNetworkUnavailable'
  const otherwise = isIneligible ? ({ failure: 'network' } as const) : {}
  // A node with another election config is no candidate here, so its reason says nothing about why it lost.
  const mayBeOutranked =
    facts?.apart || because === 'notOwner' || because === 'otherSubnet' || because === 'syncGroup'
  if (!facts || !(isIneligible || mayBeOutranked)) return otherwise
  const ranges = parsed.get(facts) ?? new SegmentIndex(unserved?.keys())
  parsed.set(facts, ranges)
  const failing = addresses.flatMap(address => ranges.containing(address))
  // Only a strict check makes a node ineligible, so no other check can be the cause of that.
  const cause = isIneligible ? failing.find(range => strict?.has(range)) : failing[0]
  if (cause !== undefined) {
    const detail = unserved?.get(cause)
    return detail ? { failure: 'healthCheck', detail } : { failure: 'healthCheck' }
  }
  const [failed] = addresses.flatMap(address => linkProblemOf(facts.inability, address) ?? [])
  if (failed === undefined) return otherwise
  const rangeProblem = facts.inability?.lacksRouters ? lacksRoutersReason : 'its replies do not arrive'
  return {
    failure: 'network',
    detail: failed.includes('/') ? `its link to ${failed} is down` : rangeProblem,
  }
}

/** The failure that caused a move, in words. */
export function describeFailure({
  from,
  failure,
  detail,
}: Pick<SpeakerEvent, 'from' | 'failure' | 'detail'>): string | undefined {
  const sign = failure === 'healthCheck' && signOf(detail)
  if (sign) return `${from} ${describeSign(sign)}`
  const texts = {
    nodeDown: `${from} is down`,
    healthCheck: `health check failed on ${from}`,
    network: `${from} is unreachable for clients`,
  }
  return failure && `${texts[failure]}${detail ? `: ${detail}` : ''}`
}
