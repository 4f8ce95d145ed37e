import type { Answer } from '../answers.ts'
import { requestIntervalMs } from './web-traffic.ts'

/** A period, in milliseconds since the start of its strip. */
interface Period {
  readonly from: number
  readonly to: number
}

/** What the client received during `spanMs`. */
export interface RequestStrip {
  readonly spanMs: number
  /** Consecutive requests that one node answered. */
  readonly bars: readonly (Period & { readonly node: string })[]
  /** Consecutive requests that were lost. */
  readonly gaps: readonly Period[]
}

/** A change of the answering node, or the end of an outage. */
export interface Transition {
  readonly from: string
  readonly to: string
  /** The time between the two responses; 0 if no request was lost. */
  readonly downtimeMs: number
  /** A close-up, with the transition in its middle. */
  readonly strip: RequestStrip
}

/** Length of the live strip. */
export const liveSpanMs = 10_000
const liveBarMs = 200
/** A close-up shows at least this much before and after the transition. */
const minMarginMs = 150
const maxCloseUpBars = 120

const isLoss = (silenceMs: number): boolean => silenceMs > 1.5 * requestIntervalMs

/** Bars end at multiples of `barMs` on the client's clock, so that they keep their shape while the strip scrolls. */
function stripOf(
  answers: readonly Answer[],
  now: number,
  { start, spanMs, barMs }: { readonly start: number; readonly spanMs: number; readonly barMs: number },
): RequestStrip {
  const end = Math.min(now, start + spanMs)
  const before = answers.findLastIndex(({ at }) => at < start)
  const bars: { node: string; from: number; to: number }[] = []
  const gaps: Period[] = []
  let previous = answers[before]
  const addGapUntil = (at: number): boolean => {
    if (!previous || !isLoss(at - previous.at)) return false
    gaps.push({ from: Math.max(0, previous.at + requestIntervalMs - start), to: at - start })
    return true
  }

  for (const answer of answers.slice(before + 1, answers.findLastIndex(({ at }) => at <= end) + 1)) {
    const { at, node } = answer
    const followsGap = addGapUntil(at)
    const isSameBar = previous?.node === node && Math.floor(previous.at / barMs) === Math.floor(at / barMs)
    const bar = bars.at(-1)
    const to = at + requestIntervalMs - start
    if (bar && isSameBar && !followsGap) bar.to = to
    else bars.push({ node, from: at - start, to })
    previous = answer
  }
  addGapUntil(end)
  return { spanMs, bars, gaps }
}

/** The strip that ends now. */
export const liveStrip = (answers: readonly Answer[], now: number): RequestStrip =>
  stripOf(answers, now, { start: now - liveSpanMs, spanMs: liveSpanMs, barMs: liveBarMs })

/** The newest transition that ended after `since`, if any. */
export function lastTransition(
  answers: readonly Answer[],
  now: number,
  since: number,
): Transition | undefined {
  const index = answers.findLastIndex(({ at, node }, i) => {
    const previous = answers[i - 1]
    return previous !== undefined && (previous.node !== node || isLoss(at - previous.at))
  })
  const before = answers[index - 1]
  const after = answers[index]
  if (!before || !after || after.at <= since) return undefined

  const silenceMs = after.at - before.at
  const marginMs = Math.max(minMarginMs, silenceMs / 2)
  const spanMs = silenceMs + requestIntervalMs + 2 * marginMs
  const barMs = requestIntervalMs * Math.ceil(spanMs / maxCloseUpBars / requestIntervalMs)
  return {
    from: before.node,
    to: after.node,
    downtimeMs: isLoss(silenceMs) ? Math.round(silenceMs) : 0,
    strip: stripOf(answers, now, { start: before.at - marginMs, spanMs, barMs }),
  }
}
