/** Why a probe has failed. */
export interface ProbeFailure {
  readonly message: string
  /** The backend has answered, as a database replica does. Only such a failure demotes the holder of a leased VIP at once. */
  readonly isAnswer: boolean
}

/** Undefined if a probe has passed. A string is the message of a failure without an answer. */
export type ProbeResult = ProbeFailure | string | undefined

/** A failure with an answer. Peers recognize its message, which must start with one of `answerReasons`. */
export const answered = (message: string): ProbeFailure => ({ message, isAnswer: true })

/** Whether a probe has failed with an answer. */
export const isAnswer = (result: ProbeResult): boolean => typeof result === 'object' && result.isAnswer

/** Why a probe has failed, or undefined if it has passed. */
export const messageOf = (result: ProbeResult): string | undefined =>
  typeof result === 'object' && result !== null ? result.message : result
