import { encodeMessage } from '@carillon/core/internal'
import { isCount, truncate, type UnknownRecord } from '@carillon/runtime/unstable'
import { announced, type Outcome, type Outcomes } from './outcome.ts'

/** All outcomes of a node. A message replaces those with a lower `sequence`, and those of an earlier process. */
export interface OutcomeMessage {
  readonly from: string
  /** Wall-clock time in milliseconds. */
  readonly startedAt: number
  readonly sequence: number
  /** The sender has no message of the receiver. */
  readonly wantsReply: boolean
  readonly outcomes: Outcomes
  /** See `AddressList.contested`. */
  readonly contested: ReadonlyMap<string, string>
}

const maxMessageLength = 500

export function encodeOutcomes({ outcomes, contested, ...header }: OutcomeMessage): Uint8Array {
  const rows = Array.from(outcomes, ([address, { state, message }]) =>
    state === 'announced' ? [address] : [address, state, truncate(message, maxMessageLength)],
  )
  return encodeMessage({ says: 'outcomes', ...header, outcomes: rows, contested: [...contested] })
}

const areRows = (rows: unknown): rows is readonly (readonly string[])[] =>
  Array.isArray(rows) && rows.every(row => Array.isArray(row) && row.every(cell => typeof cell === 'string'))

const outcomeOf = ([, state, message = '']: readonly string[]): Outcome =>
  state === undefined ? announced : { state: state === 'failed' ? state : 'pending', message }

/** Returns undefined for a malformed message. */
export function readOutcomes({
  from,
  startedAt,
  sequence,
  wantsReply,
  outcomes,
  contested,
}: UnknownRecord): OutcomeMessage | undefined {
  if (typeof from !== 'string' || typeof startedAt !== 'number' || !isCount(sequence)) return undefined
  if (!areRows(outcomes) || !areRows(contested)) return undefined
  return {
    from,
    startedAt,
    sequence,
    wantsReply: wantsReply === true,
    outcomes: new Map(outcomes.map(row => [row[0] ?? '', outcomeOf(row)])),
    contested: new Map(contested.map(([address = '', key = '']) => [address, key])),
  }
}
