/** Application hooks, like memberlist's `Delegate`. All are optional, and their exceptions are logged. */
export interface Delegate {
  /** Called for each received user message. */
  userMessage?(payload: Uint8Array): void
  /**
   * Returns the application state to send in a push/pull. A state of over 20 MB is logged and not sent. `join` is true if the
   * push/pull is part of a join.
   */
  localState?(join: boolean): Uint8Array
  /** Called with the application state that a peer sent in a push/pull. */
  mergeRemoteState?(state: Uint8Array, join: boolean): void
}
