import type { Network } from '@carillon/runtime'
import { type Keyring, snapshotOf } from '../keys/keyring.ts'
import { encodeLabel, NO_BYTES, type SecretKeys, type WireOptions } from '../wire/index.ts'

/** The options that a non-member needs to exchange messages with the members of a cluster. */
export interface NonMemberOptions {
  readonly network: Network
  readonly keyring?: Keyring
  readonly label?: string
}

/** The source fields of a ping that names no member as its sender. */
export const noSource = { sourceAddr: NO_BYTES as Uint8Array, sourcePort: 0, sourceNode: '' } as const

/** A live view of a keyring that also decrypts with the fallback keys, which members may be using for a third node. */
const nonMemberKeysOf = (keyring: Keyring): SecretKeys => ({
  get keys(): readonly Uint8Array[] {
    return snapshotOf(keyring).keys
  },
  onSecondaryKey: key => keyring.onSecondaryKey(key),
})

/** Throws `BAD_LABEL` if the label is longer than 255 bytes. */
export const wireOf = ({ keyring, label }: NonMemberOptions): WireOptions => ({
  ...(keyring ? { keys: nonMemberKeysOf(keyring) } : {}),
  ...(label === undefined ? {} : { label: encodeLabel(label) }),
})
