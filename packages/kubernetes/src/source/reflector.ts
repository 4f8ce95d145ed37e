import type { CarillonError } from '@carillon/runtime'
import type { Effect, Step, TimerEvent } from '@carillon/runtime/unstable'
import { backOffMs as exponentialBackOff } from '@carillon/runtime/unstable'
import { causeOf, reconnectMs } from '../causes.ts'
import type {
  Failing,
  ReflectorConfig,
  ReflectorEvent,
  ReflectorOutput,
  ReflectorState,
} from './reflector-state.ts'
import { countsAsEmpty } from './watched-kind.ts'

type Next = Step<ReflectorState, ReflectorOutput>

/** Time that the server is given to end a watch after its timeout, in milliseconds. */
const graceMs = 15_000

/** A watch that ends within this time without an event counts as failed, in milliseconds. */
const briefMs = 1000

/** A watch that lasts this long is stable: its list was recent enough. In milliseconds. */
const stableMs = 10_000

/** Initial back-off for errors that an operator must fix, such as missing permissions or CRDs. In milliseconds. */
const slowBackOffMs = 5000

/** Tolerance for comparing the end of a watch with a timeout, in milliseconds. */
const toleranceMs = 2000

/** For this long after it was unreachable, the API server may reject requests because it is starting. In milliseconds. */
const startUpMs = 30_000

/** Errors after which a watch cannot resume from its last version. */
const needsList: ReadonlySet<string> = new Set(['API_GONE', 'API_INVALID', 'API_NO_SUCH_RESOURCE'])

/** Whether a failure put no load on the server: the request did not reach it, or was rejected immediately. */
function isCheap({ code }: CarillonError): boolean {
  const cause = causeOf(code)
  return cause === 'connection' || cause === 'kind'
}

const emit = (output: ReflectorOutput): Effect<ReflectorOutput> => ({ do: 'emit', output })
const arm = (timer: string, ms: number): Effect<ReflectorOutput> => ({ do: 'arm', timer, ms })
const disarm = (timer: string): Effect<ReflectorOutput> => ({ do: 'disarm', timer })

function without<Key extends keyof ReflectorState>(
  state: ReflectorState,
  key: Key,
): Omit<ReflectorState, Key> {
  const { [key]: _, ...rest } = state
  return rest
}

/**
 * State machine that lists and watches one kind (client-go: Reflector). Does no I/O; `Informer` performs its
 * outputs.
 *
 * The phases are `idle`, `listing`, `opening` and `watching`, in that order. A failure leads to `waiting`;
 * after the back-off the reflector resumes the watch if `resourceVersion` is still set, and lists again
 * otherwise. If only watching is forbidden, the reflector polls with lists.
 *
 * A watch is resumed only after a timeout: its own, or the idle timeout of a proxy. After any other
 * interruption, etcd may have been restored from a backup. The API server then accepts the old version without
 * an error, although that version is in its future or stands for other changes. Only a list reveals that.
 *
 * At most one request is in flight, and known objects are never dropped on failure. Every delay has jitter,
 * so that a hundred nodes do not retry at once.
 */
export class Reflector {
  readonly #config: ReflectorConfig

  constructor(config: ReflectorConfig) {
    this.#config = config
  }

  readonly step = (state: ReflectorState, event: ReflectorEvent | TimerEvent, now: number): Next => {
    switch (event.type) {
      case 'start':
        return state.phase === 'idle' ? this.#list(state) : [state]
      case 'refresh':
        return this.#refresh(state)
      case 'page':
        return this.#page(state, event, now)
      case 'opened':
        return this.#opened(state, now)
      case 'progress':
        return this.#progress(state, event, now)
      case 'ended':
        return this.#ended(state, now)
      case 'reopen':
        return this.#reopen(state, now)
      case 'failed':
        return this.#failed(state, event.error, now)
      case 'timer':
        return event.timer === 'retry' ? this.#resume(state) : this.#checkStalled(state, now)
    }
  }

  /**
   * Lists from the API server's cache by default, because every node lists when an API server restarts. The
   * cache does not paginate.
   */
  #list(state: ReflectorState): Next {
    const { pageSize, paged = false } = this.#config
    const pages = state.expired > 1 ? {} : { limit: pageSize }
    return [
      { ...without(state, 'resourceVersion'), phase: 'listing' },
      emit({ do: 'list', ...(state.consistent || paged ? pages : { resourceVersion: state.seen ?? '0' }) }),
    ]
  }

  #watch(state: ReflectorState, resourceVersion: string): Next {
    const timeoutSeconds = Math.round((this.#config.watchMs * (1 + this.#config.random())) / 1000)
    return [
      {
        ...state,
        phase: 'opening',
        resourceVersion,
        watchTimeoutMs: timeoutSeconds * 1000,
      },
      emit({ do: 'watch', resourceVersion, timeoutSeconds }),
    ]
  }

  #resume(state: ReflectorState): Next {
    if (state.phase !== 'waiting') return [state]
    return state.resourceVersion === undefined ? this.#list(state) : this.#watch(state, state.resourceVersion)
  }

  /** Abandons the request in flight: it may predate the refresh, or hang on a dead connection. */
  #refresh(state: ReflectorState): Next {
    const { phase, failing } = state
    if (phase === 'idle') return [state]
    if (phase !== 'waiting') {
      const [next, ...effects] = this.#list({ ...state, consistent: true })
      return [next, disarm('silence'), emit({ do: 'abandon' }), ...effects]
    }
    // Keep a back-off that protects the server, and list once it ends.
    if (!failing || !isCheap(failing.error))
      return [{ ...without(state, 'resourceVersion'), consistent: true }]
    const again = { ...state, consistent: true, failing: { ...failing, attempts: 0 } }
    const [next, ...effects] = this.#list(again)
    return [next, disarm('retry'), ...effects]
  }

  #page(state: ReflectorState, event: Extract<ReflectorEvent, { type: 'page' }>, now: number): Next {
    if (state.phase !== 'listing') return [state]
    if (event.continue !== undefined) {
      return [state, emit({ do: 'list', limit: this.#config.pageSize, continue: event.continue })]
    }
    // A successful list is no recovery while watches are forbidden or keep failing.
    const unproven = state.polling || state.lostWatches > 1
    const recovered = unproven ? [] : recovery(state, now)
    const listed = unproven ? state : without(state, 'failing')
    const { resourceVersion } = event
    const whole: ReflectorState = {
      ...listed,
      seen: resourceVersion,
      consistent: false,
      expired: 0,
      synced: true,
    }
    const [next, ...effects] = this.#watch(whole, resourceVersion)
    return [next, emit({ do: 'commit', resourceVersion }), ...recovered, ...effects]
  }

  #opened(state: ReflectorState, now: number): Next {
    if (state.phase !== 'opening') return [state]
    const endsAt = now + state.watchTimeoutMs + graceMs
    const unproven = state.lostWatches > 1
    const checkMs = state.lostWatches > 0 ? stableMs : this.#config.silenceMs
    return [
      {
        ...(unproven ? state : without(state, 'failing')),
        phase: 'watching',
        openedAt: now,
        lastEventAt: now,
        endsAt,
        polling: false,
      },
      ...(unproven ? [] : recovery(state, now)),
      arm('silence', Math.min(checkMs, endsAt - now)),
    ]
  }

  #progress(state: ReflectorState, event: Extract<ReflectorEvent, { type: 'progress' }>, now: number): Next {
    if (state.phase !== 'watching') return [state]
    const { resourceVersion, bookmark } = event
    const bookmarked = state.bookmarked || bookmark
    const progress = { resourceVersion, seen: resourceVersion, lastEventAt: now }
    return [{ ...state, ...progress, bookmarked }]
  }

  /** Replaces a stalled watch. The timer compares `lastEventAt`, so that events need not rearm it. */
  #checkStalled(state: ReflectorState, now: number): Next {
    if (state.phase !== 'watching') return [state]
    if (state.lostWatches > 0 && now - state.openedAt >= stableMs) {
      const [next, ...effects] = this.#checkStalled({ ...without(state, 'failing'), lostWatches: 0 }, now)
      return [next, ...recovery(state, now), ...effects]
    }
    const until = state.bookmarked
      ? Math.min(state.lastEventAt + this.#config.silenceMs, state.endsAt)
      : state.endsAt
    if (now < until) return [state, arm('silence', Math.min(this.#config.silenceMs, until - now))]
    const [next, ...effects] = this.#list(state)
    return [next, emit({ do: 'abandon' }), emit({ do: 'renew' }), ...effects]
  }

  #ended(state: ReflectorState, now: number): Next {
    if (state.phase !== 'watching' && state.phase !== 'opening') return [state]
    const isOnTime = now >= state.openedAt + state.watchTimeoutMs - toleranceMs && now <= state.endsAt
    if (isOnTime && !isBrief(state, now)) return this.#reopen({ ...state, cuts: 0 }, now)
    const next = interrupted(state, now)
    if (next.resourceVersion !== undefined) return this.#reopen(next, now)
    return next.cuts > 0 || state.phase === 'opening' ? this.#pause(next) : this.#listSoon(next)
  }

  #reopen(state: ReflectorState, now: number): Next {
    if (state.phase !== 'watching' && state.phase !== 'opening') return [state]
    if (isBrief(state, now)) return this.#pause(state)
    const [next, ...effects] = this.#watch(state, state.resourceVersion as string)
    return [next, disarm('silence'), ...effects]
  }

  #pause(state: ReflectorState): Next {
    return [{ ...state, phase: 'waiting' }, disarm('silence'), arm('retry', this.#pauseMs(state))]
  }

  /** Grows from the third short-lived watch in a row, because each one costs a list. */
  #pauseMs({ cuts }: ReflectorState): number {
    const { backOffMs, maxBackOffMs, random } = this.#config
    return exponentialBackOff({ firstMs: backOffMs, maxMs: maxBackOffMs, random }, cuts - 1)
  }

  /** Lists again after a random delay, because all nodes have to list after an API server restart. */
  #listSoon(state: ReflectorState): Next {
    const ms = Math.floor(this.#config.backOffMs * this.#config.random())
    if (ms > 0) return [{ ...state, phase: 'waiting' }, disarm('silence'), arm('retry', ms)]
    const [next, ...effects] = this.#list(state)
    return [next, disarm('silence'), ...effects]
  }

  #failed(before: ReflectorState, error: CarillonError, now: number): Next {
    if (before.phase === 'idle' || before.phase === 'waiting') return [before]
    const { code } = error
    const listing = before.phase === 'listing'
    // The cache lags behind `seen`, or the cluster was restored from a backup.
    const behind = listing && !before.consistent && error.details.cause === 'ResourceVersionTooLarge'
    const consistent = before.consistent || behind || (listing && code === 'API_GONE')
    const state = { ...before, consistent }
    if (behind) return this.#list(state)
    if (code === 'API_GONE' && listing) {
      const [next, ...effects] = this.#list({ ...state, expired: state.expired + 1 })
      // Retry immediately only twice, so that a list that always expires backs off.
      if (next.expired <= 2) return [next, ...effects]
    }
    // A watch of a deleted kind, or from an invalid resource version, can never succeed.
    const polling = code === 'API_FORBIDDEN' && state.phase === 'opening'
    const relist = polling || needsList.has(code)
    const kept = relist ? without(state, 'resourceVersion') : interrupted(state, now)
    const lostWatches = state.lostWatches + (relist && !listing && !polling ? 1 : 0)
    if (code === 'API_GONE' && !listing && lostWatches === 1) return this.#listSoon({ ...kept, lostWatches })
    const attempts = (state.failing?.attempts ?? 0) + 1
    const failing: Failing = { since: state.failing?.since ?? now, attempts, error }
    const startingUntil = code === 'API_UNREACHABLE' ? now + startUpMs : state.startingUntil
    const pauseMs = state.phase === 'watching' ? this.#pauseMs(kept) : 0
    const backOffMs = Math.max(this.#backOffMs(error, attempts, now < startingUntil), pauseMs)
    const none = listing && countsAsEmpty(this.#config, code)
    return [
      {
        ...kept,
        phase: 'waiting',
        failing,
        startingUntil,
        synced: state.synced || none,
        polling,
        lostWatches,
      },
      disarm('silence'),
      ...(none ? [emit({ do: 'none' })] : []),
      emit({ do: 'failing', error, attempts }),
      arm('retry', polling ? this.#config.pollMs * (1 + this.#config.random() / 2) : backOffMs),
    ]
  }

  #backOffMs({ code, details }: CarillonError, attempts: number, isStarting: boolean): number {
    const { backOffMs, maxBackOffMs, random } = this.#config
    const maxMs = isStarting ? Math.min(maxBackOffMs, Math.max(backOffMs, reconnectMs)) : maxBackOffMs
    const slow = causeOf(code) === 'kind' || code === 'API_UNAUTHORIZED'
    const first = slow ? Math.max(backOffMs, slowBackOffMs) : backOffMs
    const retryAfterMs = typeof details.retryAfterMs === 'number' ? details.retryAfterMs : 0
    return Math.max(
      exponentialBackOff({ firstMs: first, maxMs, random }, attempts),
      retryAfterMs * (1 + random() / 4),
    )
  }
}

const isBrief = (state: ReflectorState, now: number): boolean =>
  state.phase === 'opening' || (now - state.openedAt < briefMs && state.lastEventAt === state.openedAt)

/**
 * Requires a list after a request was interrupted. The exception is a watch that was cut after the same idle time as
 * the previous one: a proxy with an idle timeout would otherwise cause a list every minute.
 */
function interrupted(state: ReflectorState, now: number): ReflectorState {
  if (state.phase !== 'watching') return without(state, 'resourceVersion')
  const idleMs = now - state.lastEventAt
  const isIdleTimeout = idleMs >= stableMs && Math.abs(idleMs - state.cutAfterMs) <= toleranceMs
  const cuts = now - state.openedAt < stableMs ? state.cuts + 1 : 0
  return isIdleTimeout
    ? { ...state, cuts }
    : { ...without(state, 'resourceVersion'), cuts, cutAfterMs: idleMs }
}

function recovery(state: ReflectorState, now: number): readonly Effect<ReflectorOutput>[] {
  const { failing } = state
  if (!failing) return []
  return [emit({ do: 'recovered', afterMs: now - failing.since, attempts: failing.attempts })]
}
