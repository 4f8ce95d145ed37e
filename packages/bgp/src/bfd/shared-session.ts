import type { Clock, Logger } from '@carillon/runtime'
import type { BfdMetrics } from './metrics.ts'
import { type BfdSettings, bfdSettings, type SessionKey } from './options.ts'
import type { Report, Snapshot } from './report.ts'
import { BfdSession, type SessionOwner } from './session.ts'
import { type BfdStatus, describeDown, describeNotUp, initialSnapshot, statusOf } from './status.ts'

/** A warning is logged if the session has not come up within this time. */
const WARN_AFTER_MS = 8000

/** Dependencies and callbacks of a `SharedSession`. */
export interface SharedSessionContext {
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: BfdMetrics
  changed(session: SharedSession): void
  /** The last handle was closed. Resolves once the session is closed. */
  unused(session: SharedSession): Promise<void>
}

/** The caller's side of a session: caches the engine's last report and emits events on all handles with the same key. */
export class SharedSession implements SessionOwner {
  readonly id: number
  readonly key: SessionKey
  readonly #context: SharedSessionContext
  readonly #handles = new Set<BfdSession>()
  #settings: BfdSettings
  #snapshot: Snapshot
  #ups = 0
  #downs = 0
  readonly #cancelWarning: () => void

  constructor(id: number, key: SessionKey, settings: BfdSettings, context: SharedSessionContext) {
    this.id = id
    this.key = key
    this.#settings = settings
    this.#context = context
    this.#snapshot = initialSnapshot(settings, context.clock)
    context.metrics.opened(this)
    this.#cancelWarning = context.clock.after(WARN_AFTER_MS, () => this.#warn())
  }

  #warn(): void {
    const { peer } = this.key
    const reason = describeNotUp(this.status())
    // A problem was logged already.
    if (reason !== undefined && !this.#snapshot.problem)
      this.#context.log.warn({ peer, reason }, 'BFD session does not come up')
  }

  get settings(): BfdSettings {
    return this.#settings
  }

  handle(): BfdSession {
    const session = new BfdSession(this)
    this.#handles.add(session)
    return session
  }

  status(): BfdStatus {
    return statusOf(this.key, this.#snapshot, { ups: this.#ups, downs: this.#downs })
  }

  change(profile: Partial<BfdSettings> | undefined): void {
    this.#settings = bfdSettings(profile)
    this.#context.changed(this)
  }

  async release(session: BfdSession): Promise<void> {
    session.removeAllListeners()
    if (!this.#handles.delete(session) || this.#handles.size > 0) return
    this.#cancelWarning()
    await this.#context.unused(this)
  }

  /** Handles a report: updates status, metrics and log, and emits the events. */
  update(report: Report & { readonly snapshot: Snapshot }): void {
    const before = this.status()
    const { problem } = this.#snapshot
    const { log, metrics } = this.#context
    const { peer } = this.key
    metrics.countPackets(this, this.#snapshot.counters, report.snapshot.counters)
    this.#snapshot = report.snapshot
    const { state } = report.snapshot.session
    if (report.snapshot.problem && report.snapshot.problem.message !== problem?.message)
      log.warn({ peer, error: report.snapshot.problem.message }, 'a BFD session cannot run')
    const handles = [...this.#handles]
    if (report.type === 'changed' && state === 'up') {
      this.#ups++
      this.#cancelWarning()
      metrics.cameUp(this)
      log.info({ peer, detectionTimeMs: this.status().detectionTimeMs }, 'BFD session up')
      for (const session of handles) session.emit('session:up', this.status())
    } else if (report.type === 'changed' && report.from === 'up' && report.cause !== 'closed') {
      this.#downs++
      metrics.wentDown(this)
      const { cause } = report
      const down = { cause, reason: describeDown(cause, before, this.status()), status: this.status() }
      log.warn({ peer, cause, reason: down.reason }, 'BFD session down')
      for (const session of handles) session.emit('session:down', down)
    }
    const now = this.status()
    if (eventKey(now) !== eventKey(before))
      for (const session of handles) session.emit('session:changed', now)
  }
}

/** The part of the status whose changes emit `session:changed`. */
const eventKey = ({ counters: _, echoRoundTripMs: __, problem, ...rest }: BfdStatus): string =>
  JSON.stringify([rest, problem?.message])
