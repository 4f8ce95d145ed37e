import type { Clock, Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { KeyFile } from './key-file.ts'
import { checkKeyring, Keyring } from './keyring.ts'

/** The secret of a member, as `createSpeaker` takes it. */
export interface KeyOptions {
  /** A file with the secret that encrypts gossip, as for `carillon run`. It is watched for key rotation. */
  readonly keyFile?: string | undefined
  /** The content of such a file, instead of `keyFile`. */
  readonly key?: string | Uint8Array | undefined
}

type KeySources = KeyOptions & { readonly keyring?: Keyring }

/** Throws a `TypeError` for a key option that would have no effect. The messages must not show the key. */
export function checkKeyOptions(options: KeySources): void {
  const { key, keyFile, keyring } = options
  if (keyring) checkKeyring(keyring)
  if (key !== undefined && keyFile !== undefined) throw new TypeError('key and keyFile cannot be combined')
  if (key !== undefined && (!(typeof key === 'string' || key instanceof Uint8Array) || key.length === 0))
    throw new TypeError('key must be a string or a Uint8Array that is not empty')
}

/** Loads `key` or `keyFile` into the keyring, or into a new keyring. Rejects as `KeyFile.open` does. */
export async function openKeys(
  {
    key,
    keyFile: path = 'the option key',
    keyring: given,
    clock,
    insecure,
  }: KeySources & { readonly clock?: Clock; readonly insecure?: boolean | undefined },
  log: Logger,
): Promise<{ readonly keyring: Keyring; readonly file: KeyFile }> {
  const keyring = given || new Keyring()
  const content = key === undefined ? undefined : Buffer.from(key)
  if (keyring.primary) log.warn({}, 'the option keyring has a primary key, so key or keyFile only decrypts')
  const file = await KeyFile.open({
    path,
    keyring,
    format: 'metallb',
    log,
    insecure,
    ...definedFields({ clock }),
    ...(content && { read: async () => content }),
    // Peers may have only the keyring's keys.
    ...(keyring.primary && { settleMs: Number.POSITIVE_INFINITY }),
  })
  return { keyring, file }
}
