import type { Intervals } from './intervals.ts'
import type { BfdSettings } from './options.ts'
import type { BfdState } from './wire/state.ts'

/** Parameters of the protocol; intervals in milliseconds. */
export interface Parameters extends Intervals {
  readonly detectMultiplier: number
  /** The passive role: send only after the peer has (RFC 5880 section 6.1). */
  readonly passive: boolean
  /** Interval of our echo packets; 0 for none. */
  readonly echoMs: number
  /** Minimum interval of the peer's echo packets. 0 means that we do not loop them back. */
  readonly requiredMinEchoRxMs: number
}

/** The available parts of the echo function: sending our packets, and looping back the peer's. */
export interface EchoAbility {
  readonly send: boolean
  readonly return: boolean
}

/** Without the echo function. */
export const noEcho: EchoAbility = Object.freeze({ send: false, return: false })

/** Derives the protocol parameters from a profile and the available echo support. */
export const parametersOf = (settings: BfdSettings, echo: EchoAbility): Parameters => ({
  desiredMinTxMs: settings.transmitIntervalMs,
  requiredMinRxMs: settings.receiveIntervalMs,
  detectMultiplier: settings.detectMultiplier,
  passive: settings.passiveMode,
  echoMs: echo.send ? settings.echoIntervalMs : 0,
  requiredMinEchoRxMs: echo.return ? settings.echoIntervalMs : 0,
})

/** The remote state from the peer's last packet. The object is reused while the contents do not change. */
export interface Remote extends Intervals {
  readonly discriminator: number
  readonly state: BfdState
  readonly diagnostic: number
  readonly demand: boolean
  readonly detectMultiplier: number
  readonly requiredMinEchoRxMs: number
}

/** State variables of one session (RFC 5880 section 6.8.1). */
export interface SessionState {
  readonly parameters: Parameters
  readonly discriminator: number
  readonly state: BfdState
  readonly diagnostic: number
  /** Undefined until the first packet, and again after the Detection Time expires. */
  readonly remote: Remote | undefined
  /** The intervals in our packets. */
  readonly advertisedTimers: Intervals
  /** The intervals in use. Some changes apply only when the peer has confirmed them (section 6.8.3). */
  readonly timersInUse: Intervals
  /**
   * Phase of the Poll Sequence (section 6.5).
   *
   * - `due`: the sequence starts with the next packet.
   * - `asked`: the Poll bit is set until a packet with the Final bit arrives.
   * - `pause`: one packet is sent without the Poll bit, so that a late Final cannot end the next sequence.
   */
  readonly poll: 'none' | 'due' | 'asked' | 'pause'
  /** Time of the last periodic packet. */
  readonly sentAt: number | undefined
  /** Current interval of the `transmit` timer; undefined when there are no periodic packets. */
  readonly transmitMs: number | undefined
  /** When the detection timer expires; undefined without one, and after the grace period was granted. */
  readonly detectAt: number | undefined
  /** `unanswered` means that no echo packet has come back since the session came up. */
  readonly echo: 'off' | 'unanswered' | 'answered'
  /** Discriminator of the last peer that looped back echo packets. Missing echo packets count as a failure only for that peer. */
  readonly echoingDiscriminator: number | undefined
  /** AdminDown packets left to send; undefined unless the session is closing. */
  readonly adminDownsLeft: number | undefined
}
