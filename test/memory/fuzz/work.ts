/** A job for the fuzzing thread. */
export interface Task {
  readonly parser: string
  readonly seed: number
  readonly seconds: number
}

/** The result of a job. */
export interface TaskResult {
  readonly runs: number
  /** Inputs with an outcome that no corpus input or earlier input had. */
  readonly found: readonly Uint8Array[]
  readonly failures: readonly { readonly bytes: Uint8Array; readonly message: string }[]
}

/** Time limit for parsing one input, in milliseconds. */
export const timeoutMs = 2000

/** Size of the shared buffer's header: the run number and the input length. */
export const header = 8

/** Size of the shared buffer in which the thread publishes its current input, so that a hanging input can be recovered. */
export const sharedBufferBytes: number = header + 64 * 1024
