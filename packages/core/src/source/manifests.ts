import { emptySnapshot, type Problem, type Snapshot } from '@carillon/model'
import { collectFromFiles } from '@carillon/model/unstable'
import { CarillonError, type Clock } from '@carillon/runtime'
import { checkArgument, checkKnownOptions, type UnknownRecord } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { AppliedTimes, writtenAt } from './applied-times.ts'
import type { ManifestFile, ManifestFiles } from './files.ts'
import { filesWith } from './files-by-object.ts'
import { LastValidState } from './last-valid-state.ts'
import { locate } from './locate.ts'
import { type ManifestDocument, ManifestReader } from './manifest.ts'
import type { Source, SourceEvents } from './source.ts'
import type { ForeignKind, ManifestTranslation } from './translation.ts'

/** Options of a `ManifestSource`. */
export interface ManifestsOptions {
  readonly files: ManifestFiles
  readonly clock: Clock
  /**
   * Debounce time in milliseconds: files are read once they have been unchanged for this long. A program can
   * then save in several steps, and related files are read together. Under continuous changes, the settled
   * files are read after ten times as long.
   * @default 120
   */
  readonly settleMs?: number
  /**
   * A changed file without a final newline may be incomplete. It is accepted once it has been unchanged for
   * this many milliseconds, or after ten times as long under continuous changes. All other files wait for it.
   * @default 2000
   */
  readonly halfWrittenMs?: number
  /**
   * Interval in milliseconds between periodic reads, which back up the file watch. 0 disables them.
   * @default 30000
   */
  readonly rereadMs?: number
  /**
   * Transformations applied to each snapshot, in order.
   * @default none
   */
  readonly translations?: readonly ManifestTranslation[]
}

const optionNames: readonly string[] = Object.keys({
  files: true,
  clock: true,
  settleMs: true,
  halfWrittenMs: true,
  rereadMs: true,
  translations: true,
} satisfies Record<keyof ManifestsOptions, true>)

/** Notifications about one file arrive 50 to 100 ms apart, however often it is written. */
const defaultSettleMs = 120

/** Maximum delay under continuous changes, as a multiple of `settleMs` and of `halfWrittenMs`. */
const maxSettleFactor = 10

const diskFullError = ({ path }: ManifestFile): CarillonError =>
  new CarillonError(
    'SOURCE_UNREADABLE',
    `not loading the change to ${path}: its disk is full, so it may be half-written; free some space and check that the file is complete`,
    { path, errno: 'ENOSPC' },
  )

/** The value that is compared to detect a changed file. */
const contentOf = ({ text, problem, objects }: ManifestFile): unknown => objects ?? problem?.message ?? text

const hasKind = ({ group, kind }: ForeignKind, object: UnknownRecord): boolean =>
  object.kind === kind && typeof object.apiVersion === 'string' && object.apiVersion.startsWith(`${group}/`)

/** Whether a problem is an error in the file itself, such as a syntax error. */
const isFileError = ({ kind, severity }: Problem): boolean => kind === 'Manifest' && severity === 'error'

const looksHalfWritten = (file: ManifestFile): boolean => file.text !== '' && !file.text.endsWith('\n')

/**
 * A source that reads and watches manifest files. An invalid object keeps its last valid version, as do all
 * objects of an invalid file, and the snapshot reports an `error` problem. Changes on a full disk wait until
 * there is space, because a truncated file can look complete.
 */
export class ManifestSource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  readonly #files: ManifestFiles
  readonly #clock: Clock
  readonly #settleMs: number
  readonly #halfWrittenMs: number
  readonly #rereadMs: number
  readonly #translations: readonly ManifestTranslation[]
  readonly #reader: ManifestReader
  readonly #last = new LastValidState()
  readonly #times = new AppliedTimes()
  #texts: readonly ManifestFile[] = []
  #documents: readonly (readonly ManifestDocument[])[] = []
  /** Objects of the translations' kinds, by file. */
  #others = new Map<string, readonly UnknownRecord[]>()
  /** The snapshot before translations. */
  #stored: Snapshot = emptySnapshot
  #snapshot: Snapshot = emptySnapshot
  #failure: string | undefined
  #cancel: (() => void) | undefined
  /** When the first unread change was reported. */
  #firstChangeAt: number | undefined
  /** When each changed file was last written, until it is read. */
  readonly #written = new Map<string, number>()
  #cancelReread: (() => void) | undefined
  #unwatch: (() => Promise<void>) | undefined
  #reading: Promise<void> | undefined
  #rereadPending = false
  #isStarted = false
  #closed = false

  constructor(options: ManifestsOptions) {
    checkKnownOptions('ManifestSource', options, optionNames)
    checkArgument(
      typeof options.files?.read === 'function',
      'ManifestSource: files',
      'a ManifestFiles, such as manifestsOnDisk(paths)',
    )
    checkArgument(options.clock !== undefined, 'ManifestSource: clock', 'a Clock, such as systemClock')
    this.#files = options.files
    this.#clock = options.clock
    this.#settleMs = Number(options.settleMs ?? defaultSettleMs)
    this.#halfWrittenMs = Number(options.halfWrittenMs ?? 2000)
    this.#rereadMs = Number(options.rereadMs ?? 30_000)
    this.#translations = options.translations ?? []
    const kinds = this.#translations.flatMap(translation => translation.kinds)
    this.#reader = new ManifestReader(object => kinds.some(kind => hasKind(kind, object)))
  }

  /** Reads the files, and watches them. A further call returns the current snapshot. */
  async start(): Promise<Snapshot> {
    if (this.#isStarted) return this.#snapshot
    const changed = (): void => {
      if (!this.#closed) this.#translate()
    }
    for (const translation of this.#translations) await translation.start?.(changed)
    await this.#load(await this.#files.read())
    this.#isStarted = true
    void this.#watch()
    return this.#snapshot
  }

  current(): Snapshot {
    return this.#snapshot
  }

  locate(problems: readonly Problem[]): readonly Problem[] {
    return locate(problems, this.#texts)
  }

  /** Returns the files that contain a supported object or have a problem. */
  usedFiles(): readonly string[] {
    const isUsed = ({ resources, problems, others = [] }: ManifestDocument): boolean =>
      resources.length + problems.length + others.length > 0
    return this.#texts.filter((_, i) => this.#documents[i]?.some(isUsed)).map(({ path }) => path)
  }

  async #watch(): Promise<void> {
    try {
      const unwatch = await this.#files.watch(path => this.#fileChanged(path))
      if (this.#closed) return await unwatch()
      this.#unwatch = unwatch
      // Catch up on changes made before the watch started.
      this.#schedule(0)
    } catch (error) {
      this.#fail(error)
    }
    this.#scheduleReread()
  }

  #scheduleReread(): void {
    if (this.#rereadMs === 0 || this.#closed) return
    this.#cancelReread = this.#clock.after(this.#rereadMs, () => {
      this.#written.clear()
      this.#schedule(0)
      this.#scheduleReread()
    })
  }

  #fileChanged(path?: string): void {
    const now = this.#clock.now()
    if (path !== undefined) this.#written.set(path, now)
    this.#firstChangeAt ??= now
    const latest = this.#firstChangeAt + maxSettleFactor * this.#settleMs
    this.#schedule(Math.max(0, Math.min(this.#settleMs, latest - now)))
  }

  #schedule(ms: number): void {
    if (this.#closed) return
    this.#cancel?.()
    this.#cancel = this.#clock.after(ms, () => {
      this.#cancel = undefined
      this.#firstChangeAt = undefined
      void this.#read()
    })
  }

  async #read(): Promise<void> {
    if (this.#reading) {
      this.#rereadPending = true
      return
    }
    this.#reading = this.#readOnce()
    await this.#reading
    this.#reading = undefined
    if (this.#rereadPending && !this.#closed) {
      this.#rereadPending = false
      this.#schedule(this.#settleMs)
    }
  }

  async #readOnce(): Promise<void> {
    try {
      const files = this.#withoutUnsettled(await this.#files.read())
      if (this.#closed) return
      const known = new Map(this.#texts.map(file => [file.path, contentOf(file)]))
      const changed = files.filter(file => known.get(file.path) !== contentOf(file))
      const truncated = await this.#findTruncated(changed)
      if (this.#closed) return
      if (truncated) {
        this.#fail(diskFullError(truncated))
        return this.#schedule(this.#halfWrittenMs)
      }
      if (!this.#isStable(changed.filter(looksHalfWritten))) return
      this.#failure = undefined
      if (changed.length > 0 || files.length !== this.#texts.length) await this.#load(files)
    } catch (error) {
      if (!this.#closed) this.#fail(error)
    }
  }

  /** Substitutes the previous content for files that are still being written, and schedules another read. */
  #withoutUnsettled(files: readonly ManifestFile[]): readonly ManifestFile[] {
    const now = this.#clock.now()
    for (const [path, at] of this.#written) if (now - at >= this.#settleMs) this.#written.delete(path)
    if (this.#written.size === 0) return files
    this.#schedule(this.#settleMs)
    const busy = ({ path }: ManifestFile): boolean => this.#written.has(path)
    return [...files.filter(file => !busy(file)), ...this.#texts.filter(busy)]
  }

  /** The first of these files that may be truncated by a full disk. */
  async #findTruncated(files: readonly ManifestFile[]): Promise<ManifestFile | undefined> {
    for (const file of files) if (await this.#files.full?.(file.path)) return file
    return undefined
  }

  /** The files that look half-written: their content, when it last changed, and when the wait began. */
  #halfWritten: { readonly text: string; readonly since: number; readonly firstAt: number } | undefined

  /** True once these files have been unchanged for `halfWrittenMs`, or have changed for ten times as long. */
  #isStable(files: readonly ManifestFile[]): boolean {
    if (files.length === 0) {
      this.#halfWritten = undefined
      return true
    }
    const text = JSON.stringify(files)
    const now = this.#clock.now()
    const firstAt = this.#halfWritten?.firstAt ?? now
    if (this.#halfWritten?.text !== text) this.#halfWritten = { text, since: now, firstAt }
    const latest = firstAt + maxSettleFactor * this.#halfWrittenMs
    const remainingMs = Math.min(this.#halfWritten.since + this.#halfWrittenMs, latest) - now
    if (remainingMs <= 0) return true
    this.#schedule(remainingMs)
    return false
  }

  async #load(files: readonly ManifestFile[]): Promise<void> {
    this.#texts = files
    this.#halfWritten = undefined
    const documents = this.#reader.readEach(files)
    this.#documents = documents
    const problems = documents.flat().flatMap(document => document.problems)
    const now = this.#clock.date().getTime()
    const resources = this.#times.add(this.#last.update(files, documents), writtenAt(files, documents, now))
    this.#stored = collectFromFiles(
      resources,
      [...problems, ...this.#last.problems],
      this.#stored,
      filesWith(files, documents),
    )
    this.#others = new Map(
      files.map(({ path }, i) => {
        const own = documents[i] ?? []
        const isBroken = own.some(document => document.problems.some(isFileError))
        const previous = isBroken ? this.#others.get(path) : undefined
        return [path, previous ?? own.flatMap(({ others = [] }) => others)]
      }),
    )
    for (const translation of this.#translations) await translation.prepare?.(this.#objectsFor(translation))
    this.#translate()
  }

  #objectsFor({ kinds }: ManifestTranslation): readonly (readonly UnknownRecord[])[] {
    const all = [...this.#others.values()].flat()
    return kinds.map(kind => all.filter(object => hasKind(kind, object)))
  }

  #translate(): void {
    this.#publish(
      this.#translations.reduce(
        (snapshot, translation) => translation.translate(snapshot, this.#objectsFor(translation)),
        this.#stored,
      ),
    )
  }

  #publish(next: Snapshot): void {
    const same = (Object.keys(next) as (keyof Snapshot)[]).every(key => next[key] === this.#snapshot[key])
    if (same) return
    this.#snapshot = next
    this.events.emit('snapshot:changed', next)
  }

  #fail(error: unknown): void {
    const failure =
      error instanceof CarillonError
        ? error
        : new CarillonError('SOURCE_UNREADABLE', String(error), {}, { cause: error })
    if (failure.message === this.#failure) return
    this.#failure = failure.message
    this.events.emit('source:failed', failure)
  }

  /** Closes the source, as `await using` does. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    this.#cancel?.()
    this.#cancelReread?.()
    await this.#reading
    await this.#unwatch?.()
    for (const translation of this.#translations) await translation.close?.()
    this.events.removeAllListeners()
  }
}
