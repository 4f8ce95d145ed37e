/** A transport to all cluster members, modelled on memberlist's user messages and push/pull state. */
export interface ClusterChannel {
  /** Sends a message of up to about a kilobyte to every member, best effort. */
  broadcast(message: Uint8Array): void
  /** Sends a message reliably to one member, which receives it through `onMessage`. */
  send?(member: string, message: Uint8Array): Promise<boolean>
  /** Calls `handle` with each message from a peer, and with the peer's state on each push/pull. */
  onMessage(handle: (message: Uint8Array) => void): void
  /** Sets the function that supplies this node's state for a push/pull. There is only one provider. */
  provideState(provide: () => Uint8Array): void
}
