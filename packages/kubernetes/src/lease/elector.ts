import type { CarillonError } from '@carillon/runtime'
import type { Effect, Step, TimerEvent } from '@carillon/runtime/unstable'
import type { KubeObject } from '../client/object.ts'
import { asNewAs } from '../writers/resource-version.ts'

/** A Lease as it was last read or written. */
export interface LeaseRecord {
  /** Empty: not held. */
  readonly holder: string
  readonly transitions: number
  /** Lease duration set by the holder, in milliseconds. */
  readonly durationMs: number
  /** When the current holder acquired the Lease, RFC 3339. */
  readonly acquireTime?: string
  /** When the holder last renewed the Lease, RFC 3339. */
  readonly renewTime?: string
  readonly resourceVersion: string
  /** The object as read, so that an update preserves labels, owners and unknown fields. */
  readonly object?: KubeObject
}

/** Settings of an election. Times in milliseconds. */
export interface ElectorConfig {
  /** Unique per process, even across restarts in the same Pod. */
  readonly identity: string
  /** A Lease that was not renewed for this long is free (client-go: LeaseDuration). */
  readonly leaseMs: number
  /**
   * A leader that could not renew for this long steps down (client-go: RenewDeadline). The rest of `leaseMs`
   * lets writes in flight finish.
   */
  readonly renewMs: number
  /** Delay after a failed attempt (client-go: RetryPeriod). */
  readonly retryMs: number
  /** Interval between a leader's renewals, and between a standby's polls if it has no working watch. */
  readonly intervalMs: number
  /** 0 <= x < 1 */
  readonly random: () => number
}

export interface ElectorState {
  readonly role: 'standby' | 'leader' | 'retired'
  /** When the request in flight was sent. Absent if there is none. */
  readonly sentAt?: number
  /** The last observed Lease, and when its version was first observed. */
  readonly lease?: LeaseRecord
  readonly seenAt: number
  /** When the leadership ends unless it is renewed. */
  readonly leadsUntil: number
  /** Progress of `leave`. `wanted`: release the Lease once the request in flight ends. `releasing`: the release is in flight. */
  readonly leaving: 'no' | 'wanted' | 'releasing'
  /** The Lease was read again after a conflict, and has not been written since. */
  readonly reread: boolean
  /** A watch is expected to deliver every version after `lease`. */
  readonly watching: boolean
  /** No watch is started before this time, because the last watch was forbidden. */
  readonly watchAfter: number
}

export type ElectorEvent =
  | { readonly type: 'start' }
  /** The Lease was read; undefined if it does not exist. */
  | { readonly type: 'read'; readonly lease: LeaseRecord | undefined }
  | { readonly type: 'written'; readonly lease: LeaseRecord }
  /** The watch delivered a new version. A deleted Lease is reported with an empty holder. */
  | { readonly type: 'watch-event'; readonly lease: LeaseRecord }
  /** The watch has ended, or could not be started. */
  | { readonly type: 'watch-ended'; readonly forbidden: boolean }
  /** A write failed because the Lease was changed or deleted. */
  | { readonly type: 'conflict' }
  | { readonly type: 'failed'; readonly error: CarillonError }
  /** The process is shutting down: release the Lease. */
  | { readonly type: 'leave' }

export type ElectorOutput =
  | { readonly do: 'read' }
  /** Watch the Lease from this version, replacing any earlier watch. */
  | { readonly do: 'watch'; readonly resourceVersion: string }
  | { readonly do: 'take'; readonly over: LeaseRecord | undefined }
  | { readonly do: 'renew'; readonly lease: LeaseRecord }
  | { readonly do: 'release'; readonly lease: LeaseRecord }
  /** Cancel the request in flight. */
  | { readonly do: 'abandon' }
  /** This process has become the leader. Like `left`, this also stops the watch. */
  | { readonly do: 'lead' }
  | { readonly do: 'step-down' }
  | { readonly do: 'left' }

type Next = Step<ElectorState, ElectorOutput>

export const initialElector: ElectorState = {
  role: 'standby',
  seenAt: 0,
  leadsUntil: 0,
  leaving: 'no',
  reread: false,
  watching: false,
  watchAfter: 0,
}

/** Delay before a forbidden watch is retried: an upgrade may grant the permission. */
const forbiddenRetryMs = 600_000

const emit = (output: ElectorOutput): Effect<ElectorOutput> => ({ do: 'emit', output })

const withoutRequest = ({ sentAt: _, ...rest }: ElectorState): ElectorState => rest

/** Whether a Lease that was read predates the known one, as after an etcd restore. MicroTimes sort as text. */
const isRestored = (read: LeaseRecord, known: LeaseRecord): boolean =>
  asNewAs(known.resourceVersion, read.resourceVersion) &&
  (read.acquireTime ?? '') <= (known.acquireTime ?? '') &&
  (read.renewTime ?? '') < (known.renewTime ?? '')

/**
 * State machine for leader election with a Lease. Does no I/O; `LeaderElection` performs its outputs.
 *
 * Invariants:
 * - At most one read or write is in flight (`sentAt`).
 * - A standby takes over another process's Lease only after observing the same version for `durationMs`. The
 *   standby measures this on its own clock, so clocks need not be synchronized.
 * - A leader's term ends `renewMs` after it *sent* its last successful renewal. As `renewMs` is less than
 *   `leaseMs`, the leader steps down well before a standby can take over.
 * - A Lease from a backup is no renewal: the last observed holder and its expiry still apply.
 * - `retired` is final.
 */
export class Elector {
  readonly #config: ElectorConfig

  constructor(config: ElectorConfig) {
    this.#config = config
  }

  readonly step = (state: ElectorState, event: ElectorEvent | TimerEvent, now: number): Next => {
    if (state.role === 'retired') return [state]
    switch (event.type) {
      case 'start':
        return this.#sendNext(state, now)
      case 'read':
        return this.#readLatest(state, event.lease, now)
      case 'written':
        return this.#written(state, event.lease, now)
      case 'watch-event':
        return this.#watchEvent(state, event.lease, now)
      case 'watch-ended':
        return this.#watchEnded(state, event.forbidden, now)
      case 'conflict':
        return this.#conflict(state, now)
      case 'failed':
        return this.#scheduleRetry(state)
      case 'leave':
        return this.#leave(state, now)
      case 'timer':
        return event.timer === 'expire' ? this.#expire(state) : this.#sendNext(state, now)
    }
  }

  /** Sends the next request: a leader renews the Lease, a standby reads it. */
  #sendNext(state: ElectorState, now: number): Next {
    if (state.sentAt !== undefined) return [state]
    const { lease } = state
    if (state.role === 'leader' && lease) return [{ ...state, sentAt: now }, emit({ do: 'renew', lease })]
    return [{ ...state, sentAt: now }, emit({ do: 'read' })]
  }

  /** Keeps the known Lease in place of a restored one, with the restored version as the precondition of the next write. */
  #readLatest(state: ElectorState, read: LeaseRecord | undefined, now: number): Next {
    if (!read || !state.lease || !isRestored(read, state.lease)) return this.#read(state, read, now)
    const { resourceVersion, object } = read
    const lease = { ...state.lease, resourceVersion, ...(object && { object }) }
    return this.#read({ ...state, lease, watching: false }, lease, now)
  }

  #read(state: ElectorState, lease: LeaseRecord | undefined, now: number): Next {
    const isHolder = lease?.holder === this.#config.identity
    if (state.leaving !== 'no') {
      if (!lease || !isHolder) return this.#retire(state)
      return [{ ...state, lease, leaving: 'releasing' }, emit({ do: 'release', lease })]
    }
    if (state.role === 'leader' && lease) {
      if (isHolder) return [{ ...state, lease, seenAt: now, sentAt: now }, emit({ do: 'renew', lease })]
      const [standby, ...effects] = this.#stepDown(state)
      const [next, ...more] = this.#read(standby, lease, now)
      return [next, ...effects, ...more]
    }
    if (!lease) return [{ ...state, sentAt: now }, emit({ do: 'take', over: undefined })]
    const { resourceVersion } = lease
    const changed = state.lease?.resourceVersion !== resourceVersion
    const seen = { ...state, lease, seenAt: changed ? now : state.seenAt }
    if (this.#msUntilFree(seen, now) === 0)
      return [{ ...seen, sentAt: now }, emit({ do: 'take', over: lease })]
    // Start a new watch if there is none, or if the current watch missed this version and may be dead.
    if (state.watching ? !changed : now < state.watchAfter) return this.#schedulePoll(seen, now)
    const [next, ...effects] = this.#schedulePoll({ ...seen, watching: true }, now)
    return [next, ...effects, emit({ do: 'watch', resourceVersion })]
  }

  /** Schedules the next read for when the Lease would expire. No event by then means that the watch or the leader has failed. */
  #watchEvent(state: ElectorState, lease: LeaseRecord, now: number): Next {
    // The response in flight may be older than this event. A new watch from the response's version redelivers
    // the event.
    if (state.sentAt !== undefined) return [{ ...state, watching: false }]
    const seen = { ...state, lease, seenAt: now }
    return this.#schedule(seen, this.#msUntilFree(seen, now))
  }

  #watchEnded(state: ElectorState, forbidden: boolean, now: number): Next {
    const watchAfter = forbidden ? now + forbiddenRetryMs : now
    const next = { ...state, watching: false, watchAfter }
    return state.sentAt === undefined ? this.#schedulePoll(next, now) : [next]
  }

  /** Schedules the next read after the interval, or when the Lease expires if that is sooner. */
  #schedulePoll(state: ElectorState, now: number): Next {
    return this.#schedule(state, Math.min(this.#config.intervalMs, this.#msUntilFree(state, now)))
  }

  /** Milliseconds until a standby may acquire the last observed Lease. */
  #msUntilFree({ lease, seenAt }: ElectorState, now: number): number {
    // A standby can already be the holder, if the response to its write was lost.
    if (!lease || lease.holder === '' || lease.holder === this.#config.identity) return 0
    return Math.max(0, seenAt + lease.durationMs - now)
  }

  #written(state: ElectorState, lease: LeaseRecord, now: number): Next {
    const { sentAt = now } = state
    if (state.leaving === 'releasing') return this.#retire(state)
    if (state.leaving === 'wanted')
      return [{ ...state, lease, leaving: 'releasing' }, emit({ do: 'release', lease })]
    const leadsUntil = sentAt + this.#config.renewMs
    const held: ElectorState = { ...state, lease, seenAt: now, leadsUntil, reread: false, watching: false }
    // The term ended before the response arrived, so this process does not become the leader.
    if (leadsUntil <= now) return this.#scheduleRetry(held)
    const [next, ...effects] = this.#schedule({ ...held, role: 'leader' }, this.#config.intervalMs)
    return [
      next,
      { do: 'arm', timer: 'expire', ms: leadsUntil - now },
      ...(state.role === 'leader' ? [] : [emit({ do: 'lead' })]),
      ...effects,
    ]
  }

  /**
   * Rereads the Lease once after a conflict, because this process may still be the holder: the conflict may
   * stem from a label change, or from its own write whose response was lost. A leader keeps leading
   * meanwhile, but not past `leadsUntil`.
   */
  #conflict(state: ElectorState, now: number): Next {
    const held = state.role === 'leader' || state.lease?.holder === this.#config.identity
    if (!held || state.reread) return this.#scheduleRetry(state)
    const leaving = state.leaving === 'no' ? 'no' : 'wanted'
    return [{ ...state, sentAt: now, leaving, reread: true }, emit({ do: 'read' })]
  }

  #scheduleRetry(state: ElectorState): Next {
    return this.#schedule(state, this.#config.retryMs)
  }

  #schedule(state: ElectorState, afterMs: number): Next {
    if (state.leaving !== 'no') return this.#retire(state)
    const { retryMs, random } = this.#config
    // Jitter keeps standbys from competing for the Lease at the same moment.
    const ms = state.role === 'leader' ? afterMs : afterMs + (retryMs * random()) / 4
    return [
      { ...withoutRequest(state), reread: false },
      { do: 'arm', timer: 'try', ms },
    ]
  }

  #expire(state: ElectorState): Next {
    if (state.role !== 'leader') return [state]
    const inFlight = state.sentAt !== undefined
    const [next, ...effects] = this.#stepDown(state)
    if (!inFlight) return [next, ...effects]
    const [retrying, ...more] = this.#scheduleRetry(next)
    return [retrying, ...effects, emit({ do: 'abandon' }), ...more]
  }

  #stepDown(state: ElectorState): Next {
    return [
      { ...state, role: 'standby', leadsUntil: 0 },
      { do: 'disarm', timer: 'expire' },
      emit({ do: 'step-down' }),
    ]
  }

  #leave(state: ElectorState, now: number): Next {
    if (state.leaving !== 'no') return [state]
    const leaving: ElectorState = { ...state, leaving: 'wanted' }
    if (state.role !== 'leader' || !state.lease)
      return state.sentAt === undefined ? this.#retire(leaving) : [leaving]
    const [next, ...effects] = this.#stepDown(leaving)
    if (state.sentAt !== undefined) return [next, ...effects]
    return [
      { ...next, sentAt: now, leaving: 'releasing' },
      ...effects,
      { do: 'disarm', timer: 'try' },
      emit({ do: 'release', lease: state.lease }),
    ]
  }

  #retire(state: ElectorState): Next {
    return [
      { ...withoutRequest(state), role: 'retired' },
      { do: 'disarm', timer: 'try' },
      { do: 'disarm', timer: 'expire' },
      emit({ do: 'left' }),
    ]
  }
}
