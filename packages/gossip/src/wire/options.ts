/** AES keys of 16, 24 or 32 bytes. The first key encrypts, and all keys are tried for decryption. No keys means no encryption. */
export interface SecretKeys {
  readonly keys: readonly Uint8Array[]
  /** Called when a key other than the first has decrypted a message. */
  onSecondaryKey?(key: Uint8Array): void
}

/** Label, encryption and compression, the same for packets and streams. */
export interface WireOptions {
  /**
   * Separates clusters that share a network (see `encodeLabel`). Empty: none.
   *
   * @default empty
   */
  readonly label?: Uint8Array
  /** @default none */
  readonly keys?: SecretKeys
  /**
   * If there are keys, reject unencrypted input. Set to false while enabling encryption in a running cluster.
   *
   * @default true
   */
  readonly verifyIncoming?: boolean
  /**
   * If there are keys, encrypt outgoing messages. Set to false while enabling encryption in a running
   * cluster.
   *
   * @default true
   */
  readonly verifyOutgoing?: boolean
  /**
   * The transport strips labels, so input must have no label and is treated as having `label`.
   * @default false
   */
  readonly skipInboundLabelCheck?: boolean
  /**
   * Compress outgoing messages: packets if that makes them smaller, streams up to a megabyte always.
   * @default true
   */
  readonly compress?: boolean
  /**
   * 0 (padded) only where this node speaks protocol version 1.
   *
   * @default 1
   */
  readonly encryptionVersion?: 0 | 1
  /**
   * Returns a unique 12-byte nonce for AES-GCM.
   * @default random bytes
   */
  readonly nonce?: () => Uint8Array
}

/** The key for outgoing messages, or undefined if they are sent unencrypted. */
export function outgoingKey({ keys, verifyOutgoing = true }: WireOptions): Uint8Array | undefined {
  return verifyOutgoing ? keys?.keys[0] : undefined
}
