import { readFileSync } from 'node:fs'
import { CarillonError, type Clock, type Logger, silentLogger, systemClock } from '@carillon/runtime'
import { checkKnownOptions, msUntilAligned, toLogger, whyUnreadable } from '@carillon/runtime/unstable'
import { sameBytes } from '../swim/node-address.ts'
import { accidentalKeyOf } from './accidental-key.ts'
import { type FileKeys, fileKeysOf, isVerbatimKeySecret } from './file-keys.ts'
import { createKeyAdvice, isInsecure } from './key-requirement.ts'
import { hashedKeyOf } from './key-text.ts'
import { checkBytes, checkKeyring, type Fallback, type Keyring, setFallbacks } from './keyring.ts'
import { type AccidentalKey, minSecretLength, whyNoKey } from './public-text.ts'

/** Options of `KeyFile.open`. */
export interface KeyFileOptions {
  /** Resolved at every poll, so it may be a symlink whose target changes, as in a mounted Secret. */
  readonly path: string
  /** The keyring to update. Keys added by other means are left alone. */
  readonly keyring: Keyring
  /**
   * `keys`: one base64 or raw key per line, primary first. A file with a single raw key may contain any
   * bytes. `metallb`: one secret per line, from which keys are derived as MetalLB does up to 0.16.1. Members also
   * gossip with later MetalLB versions, whose key is not listed in the keyring. Both formats ignore a BOM, blank lines,
   * and lines that start with `#`.
   * @default 'keys'
   */
  readonly format?: 'keys' | 'metallb'
  /**
   * Polling interval in milliseconds.
   * @default 2000
   */
  readonly pollMs?: number
  /**
   * Delay before a new primary key is used for encryption, in milliseconds. It is used for decryption
   * immediately. Must exceed the time that the file takes to reach all nodes.
   * @default 120000
   */
  readonly settleMs?: number
  /**
   * Milliseconds for which a removed key still decrypts. Longer tolerates nodes that read the file late;
   * shorter locks out the holder of a leaked key sooner.
   * @default 600000
   */
  readonly keepMs?: number
  /**
   * Also takes keys from a file that has no secret, such as a placeholder or a short word. An empty file then gives no key.
   * @default false, unless the environment has `CARILLON_GOSSIP_INSECURE=1`
   */
  readonly insecure?: boolean | undefined
  readonly clock?: Clock
  readonly log?: Logger
  /** Reads the file. */
  readonly read?: (path: string) => Promise<Uint8Array>
}

const optionNames: readonly (keyof KeyFileOptions)[] = [
  'path',
  'keyring',
  'format',
  'pollMs',
  'settleMs',
  'keepMs',
  'insecure',
  'clock',
  'log',
  'read',
]

interface Entry {
  readonly key: Uint8Array
  readonly since: number
  /** The key has been a `FileKeys.verbatimKey`. */
  readonly isVerbatim: boolean
  /** Time at which the key was removed from the file. */
  removedAt: number | undefined
}

/** The key that MetalLB derives since 0.16.2 from one version of the file. */
interface HashedKey extends Fallback {
  /** The first key of that version. */
  readonly primary: Uint8Array
}

/** Reads synchronously: the file is small and local, and an asynchronous read would wake the thread pool several times. */
const fromFile = async (path: string): Promise<Uint8Array> => readFileSync(path)

/**
 * Keeps a keyring in sync with a file, so that the keys of a running cluster can be rotated.
 *
 * Older MetalLB and Carillon speakers derive their key from the file's first bytes, even from a BOM or a blank line. To let such a
 * cluster upgrade, that key is treated like a key that was just removed: it decrypts for `keepMs`. If a peer uses it in that
 * time, it stays until the file is corrected, and members encrypt with it while a peer has no other key. `warning` is set for as
 * long as it is in the keyring. A file with comments gives that key only with `insecure`.
 *
 * Since 0.16.2, MetalLB hashes the whole file. That key is as secret as the file, so it is a fallback key that does not expire.
 */
export class KeyFile implements AsyncDisposable {
  readonly #options: KeyFileOptions
  readonly #clock: Clock
  readonly #log: Logger
  readonly #isInsecure: boolean
  #entries: Entry[] = []
  #content: Uint8Array = new Uint8Array(0)
  #file: FileKeys = { keys: [], verbatimKey: undefined, isShort: false }
  #accidentalKey: AccidentalKey | undefined
  #verbatim: Fallback | undefined
  #hashed: readonly HashedKey[] = []
  #lastWarning: string | undefined
  #lastError = ''
  /** Why the present content of the file has not been loaded. */
  #refusal: string | undefined
  #cancel: (() => void) | undefined
  #closed = false

  private constructor(options: KeyFileOptions) {
    this.#options = options
    this.#isInsecure = isInsecure(options.insecure)
    this.#clock = options.clock ?? systemClock
    this.#log = toLogger(options.log ?? silentLogger).child({ component: 'key-file' })
  }

  /**
   * Reads the file into the keyring and starts polling it. Rejects with `KEY_FILE_UNREADABLE`, with `BAD_KEY` if the file has no secret
   * key, and with a `TypeError` for an invalid option.
   */
  static async open(options: KeyFileOptions): Promise<KeyFile> {
    checkKnownOptions('KeyFile.open', options, optionNames, { keyFile: 'path', file: 'path' })
    checkKeyring(options.keyring)
    const { format = 'keys' } = options
    if (format !== 'keys' && format !== 'metallb') throw new TypeError("format must be 'keys' or 'metallb'")
    const file = new KeyFile(options)
    file.#load(await file.#read())
    if (file.#content.length === 0)
      file.#log.warn({ path: options.path }, 'the secret is empty: gossip is not encrypted')
    file.#apply()
    file.#schedule()
    return file
  }

  /** Why the file has been refused since it changed, or why one of its keys is weak, and how to correct that. */
  get warning(): string | undefined {
    if (this.#refusal === undefined) return this.#weakness()
    return `this node keeps its gossip keys until it stops, because its key file is refused: ${this.#refusal}`
  }

  #weakness(): string | undefined {
    const { path } = this.#options
    const { keys, verbatimKey, isShort } = this.#file
    const replace = 'replace it with the output of "openssl rand -base64 32"'
    if (this.#accidentalKey) {
      const { line, cause } = this.#accidentalKey
      return `line ${line} of ${path} ${cause}, so the gossip key may be guessable or differ between nodes: leave only keys in the file, such as the output of "openssl rand -base64 32"`
    }
    if (verbatimKey && keys.length === 0)
      return `${path} has only comments or blank lines, so that text is the gossip key: ${replace}`
    if (this.#entries.some(({ isVerbatim }) => isVerbatim)) {
      const advice = verbatimKey
        ? 'once all nodes are upgraded, leave only the keys in the file'
        : 'the file is corrected, so that key will expire'
      return `gossip accepts a key that older versions derive from a comment, blank line, CRLF or BOM in ${path}: ${advice}`
    }
    return isShort
      ? `the gossip key in ${path} is shorter than ${minSecretLength} characters and can be guessed: ${replace}`
      : undefined
  }

  /** Reads the file now. An unreadable or invalid file changes nothing, and is logged once. */
  async refresh(): Promise<void> {
    try {
      const content = await this.#read()
      if (this.#closed) return
      if (!sameBytes(content, this.#content)) {
        this.#load(content)
        this.#log.info({ path: this.#options.path, keys: this.#file.keys.length }, 'the key file has changed')
      }
      this.#lastError = ''
      this.#refusal = undefined
    } catch (error) {
      if (error instanceof CarillonError && error.code === 'BAD_KEY') this.#refusal = error.message
      this.#logError(error as Error)
    }
    if (!this.#closed) this.#apply()
  }

  /** Stops polling, like `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    this.#cancel?.()
  }

  #schedule(): void {
    const waitMs = msUntilAligned(this.#options.pollMs ?? 2000, this.#clock.now())
    this.#cancel = this.#clock.after(waitMs, () => {
      void this.refresh().then(() => {
        if (!this.#closed) this.#schedule()
      })
    })
  }

  #logError(error: Error): void {
    if (this.#closed || error.message === this.#lastError) return
    this.#lastError = error.message
    this.#log.warn(
      { err: error, path: this.#options.path },
      'cannot load the key file; keeping the current keys',
    )
  }

  async #read(): Promise<Uint8Array> {
    const { path, read = fromFile } = this.#options
    let content: Uint8Array
    try {
      content = await read(path)
    } catch (error) {
      // The program has passed the file's content, which no message may show.
      if (ArrayBuffer.isView(path) || /\n|=$/.test(path))
        throw new CarillonError('KEY_FILE_UNREADABLE', 'keyFile must be the path of a file, not its content')
      const message = `the key file ${path} cannot be read: ${whyUnreadable(error)}`
      throw new CarillonError('KEY_FILE_UNREADABLE', message, { path }, { cause: error })
    }
    checkBytes(content, 'the result of read')
    return Uint8Array.from(content)
  }

  #load(content: Uint8Array): void {
    const { path } = this.#options
    const file = this.#isInsecure ? this.#parse(content) : this.#parseSecret(content)
    if (file.keys.length === 0 && this.#entries.length > 0)
      throw new CarillonError('BAD_KEY', `${path} is now empty; refusing to disable encryption`)
    this.#content = content
    this.#file = file
    this.#accidentalKey = accidentalKeyOf(content)
    const { keys, verbatimKey } = file
    for (const key of verbatimKey ? [...keys, verbatimKey] : keys) {
      const known = this.#entries.find(entry => sameBytes(entry.key, key))
      if (known) known.removedAt = undefined
      else
        this.#entries.push({
          key,
          since: this.#clock.now(),
          removedAt: undefined,
          isVerbatim: key === verbatimKey,
        })
    }
    const previous = this.#verbatim
    const isUnchanged = previous && verbatimKey && sameBytes(previous.key, verbatimKey)
    if (!isUnchanged) this.#verbatim = verbatimKey && { key: verbatimKey, expires: true, isUsed: false }
    this.#setFallbacks(this.#hashedKeys())
  }

  /** The hashed key of the current file, and earlier ones that peers have used: a MetalLB speaker reads the file only once. */
  #hashedKeys(): readonly HashedKey[] {
    if (this.#options.format !== 'metallb') return []
    const used = this.#hashed.filter(({ isUsed }) => isUsed)
    const key = hashedKeyOf(this.#content)
    const primary = this.#file.keys[0] ?? this.#file.verbatimKey
    if (!key || !primary || used.some(known => sameBytes(known.key, key))) return used
    return [...used, { key, primary, expires: false, isUsed: false }]
  }

  #setFallbacks(hashed: readonly HashedKey[]): void {
    this.#hashed = hashed
    setFallbacks(this.#options.keyring, this.#verbatim ? [this.#verbatim, ...hashed] : hashed)
  }

  /** Like `#parse`, but takes no key from public text. */
  #parseSecret(content: Uint8Array): FileKeys {
    const { path } = this.#options
    const cause = whyNoKey(content, path)
    if (cause !== undefined) throw new CarillonError('BAD_KEY', `${cause}: ${createKeyAdvice}`, { path })
    const file = this.#parse(content)
    return isVerbatimKeySecret(content) ? file : { ...file, verbatimKey: undefined }
  }

  #parse(content: Uint8Array): FileKeys {
    try {
      return fileKeysOf(content, this.#options.format ?? 'keys')
    } catch (error) {
      if (!(error instanceof CarillonError)) throw error
      throw new CarillonError(error.code, `${this.#options.path}: ${error.message}`, error.details)
    }
  }

  /** Adds new keys, switches the primary key after `settleMs`, and removes old keys after `keepMs`. */
  #apply(): void {
    const { keyring, settleMs = 120_000, keepMs = 600_000 } = this.#options
    const now = this.#clock.now()
    const { keys, verbatimKey } = this.#file
    for (const { key } of this.#entries) keyring.add(key)
    const isVerbatimInUse = verbatimKey && keyring.primary && sameBytes(keyring.primary, verbatimKey)
    const primary = isVerbatimInUse ? verbatimKey : keys[0]
    const entry = primary && this.#entries.find(candidate => sameBytes(candidate.key, primary))
    const isNewPrimary = entry && keyring.primary && !sameBytes(keyring.primary, entry.key)
    if (isNewPrimary && now - entry.since >= settleMs) {
      keyring.use(entry.key)
      this.#log.info({ path: this.#options.path }, 'switched to the new primary gossip key')
    }
    const keysInUse = [keyring.primary, this.#verbatim?.isUsed ? this.#verbatim.key : undefined]
    this.#entries = this.#entries.filter(candidate => {
      if (keys.some(key => sameBytes(key, candidate.key))) return true
      // A key that is in use is kept. Its `keepMs` starts when it is no longer the primary or the fallback key.
      if (keysInUse.some(key => key && sameBytes(key, candidate.key))) {
        candidate.removedAt = undefined
        return true
      }
      candidate.removedAt ??= now
      if (now - candidate.removedAt < keepMs) return true
      keyring.remove(candidate.key)
      return false
    })
    // A rotation revokes a secret in both derivations at the same time.
    const hashed = this.#hashed.filter(({ primary }) => keyring.has(primary))
    if (hashed.length < this.#hashed.length) this.#setFallbacks(hashed)
    const warning = this.#weakness()
    if (warning !== undefined && warning !== this.#lastWarning)
      this.#log.warn({ path: this.#options.path }, warning)
    this.#lastWarning = warning
  }
}
