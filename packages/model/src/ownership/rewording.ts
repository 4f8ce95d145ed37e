import { type ReasonText, reasonText, type SilenceReason } from './node-verdict.ts'
import type { Protocol } from './protocol.ts'
import { causeText } from './unannounced.ts'
import type { UnannouncedCause } from './unannounced-cause.ts'

interface RewordedReason extends Partial<ReasonText> {
  /** The sentence if the reason applies to all nodes. */
  readonly everywhere?: string
}

/** The reasons that a front end words in its own terms, such as those of a list without Services or pools. */
export type Rewording = Partial<Record<SilenceReason, RewordedReason>>

function entryOf(rewording: Rewording, because: SilenceReason, protocol: Protocol): RewordedReason {
  // In BGP, `notOwner` means that no advertisement selects the node.
  const isUnselected = because === 'notOwner' && protocol === 'bgp'
  return rewording[isUnselected ? 'noMatchingAdvertisement' : because] ?? {}
}

/** Why one node does not announce a VIP. */
export function rewordedReason(rewording: Rewording, because: SilenceReason, protocol: Protocol): ReasonText {
  const text = reasonText(because, protocol)
  const { sentence = text.sentence, advice = text.advice } = entryOf(rewording, because, protocol)
  return { sentence, advice }
}

/** Why no node is eligible for a VIP. */
export function rewordedCause(
  rewording: Rewording,
  cause: Extract<UnannouncedCause, { readonly code: 'noEligibleNode' }>,
): ReasonText {
  const text = causeText(cause)
  const { everywhere = text.sentence, advice = text.advice } = entryOf(
    rewording,
    cause.because,
    cause.protocol,
  )
  return { sentence: everywhere, advice }
}
