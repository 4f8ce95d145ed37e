import type { CarillonError } from '@carillon/runtime'
import type { WatchedKind } from './watched-kind.ts'

/** Settings of the reflector. Times in milliseconds. */
export interface ReflectorConfig extends Pick<WatchedKind, 'whenMissing' | 'whenForbidden'> {
  /** Objects in one page of a consistent read. */
  readonly pageSize: number
  /**
   * Makes every list a paginated consistent read. For a single process that keeps few fields of many large
   * objects.
   * @default false
   */
  readonly paged?: boolean
  /** Timeout of a watch request; jitter makes it up to twice as long. */
  readonly watchMs: number
  /** If the server sends bookmarks, a watch without events for this long is considered dead. */
  readonly silenceMs: number
  /** Initial and maximum back-off after a failure; the back-off doubles each time. */
  readonly backOffMs: number
  readonly maxBackOffMs: number
  /** Poll interval if watching is forbidden, plus up to 50 % jitter. */
  readonly pollMs: number
  /** 0 <= x < 1 */
  readonly random: () => number
}

/** Defaults of the settings that sources offer. */
export const reflectorDefaults: Omit<ReflectorConfig, 'random'> = {
  whenMissing: 'wait',
  whenForbidden: 'wait',
  pageSize: 200,
  watchMs: 240_000,
  silenceMs: 75_000,
  backOffMs: 800,
  maxBackOffMs: 30_000,
  pollMs: 10_000,
}

/** Why a kind is not up to date. */
export interface Failing {
  readonly since: number
  readonly attempts: number
  readonly error: CarillonError
}

/** State of the list and watch of one kind. */
export interface ReflectorState {
  readonly phase: 'idle' | 'listing' | 'opening' | 'watching' | 'waiting'
  /** Where the next watch starts; absent: a list is needed first. */
  readonly resourceVersion?: string
  /** The newest version that was seen; a list from the API server's cache may not be older. */
  readonly seen?: string
  /** The next list must be a consistent read, because the API server's cache may lag. */
  readonly consistent: boolean
  /** Consecutive paginated lists whose continue token expired (410). */
  readonly expired: number
  /** Consecutive watches that failed, and so required a new list (410), before they were stable. */
  readonly lostWatches: number
  /** A list has completed once, or the kind counts as empty. */
  readonly synced: boolean
  readonly failing?: Failing
  /** When the current watch opened, and when it delivered its last event. */
  readonly openedAt: number
  readonly lastEventAt: number
  /** How long the last interrupted watch had been idle. */
  readonly cutAfterMs: number
  /** Consecutive watches that were interrupted before they were stable. */
  readonly cuts: number
  /** Until this time the back-off stays short, because the API server was unreachable. */
  readonly startingUntil: number
  /** A watch has delivered a bookmark, so later watches are expected to as well. */
  readonly bookmarked: boolean
  /** The requested watch timeout, and the time by which the server should have ended the watch. */
  readonly watchTimeoutMs: number
  readonly endsAt: number
  /** Listing is allowed but watching is forbidden, so the kind is polled. */
  readonly polling: boolean
}

export type ReflectorEvent =
  | { readonly type: 'start' }
  | { readonly type: 'refresh' }
  | { readonly type: 'page'; readonly resourceVersion: string; readonly continue?: string }
  | { readonly type: 'opened' }
  /** The watch delivered events; the last event had this version. */
  | { readonly type: 'progress'; readonly resourceVersion: string; readonly bookmark: boolean }
  /** The server ended the watch. */
  | { readonly type: 'ended' }
  /** This process cancelled the watch, to resume it on another connection. */
  | { readonly type: 'reopen' }
  | { readonly type: 'failed'; readonly error: CarillonError }

export type ReflectorOutput =
  /** Request a page; without `continue`, the first. */
  | {
      readonly do: 'list'
      readonly limit?: number
      readonly continue?: string
      /** Any version that is not older, from the API server's cache; absent: a consistent read. */
      readonly resourceVersion?: string
    }
  | { readonly do: 'watch'; readonly resourceVersion: string; readonly timeoutSeconds: number }
  /** Cancel the request in flight. */
  | { readonly do: 'abandon' }
  /** Send further requests on new connections. */
  | { readonly do: 'renew' }
  /** The list is complete, at this version. */
  | { readonly do: 'commit'; readonly resourceVersion: string }
  /** The kind is missing or forbidden, and counts as empty. Known objects are kept. */
  | { readonly do: 'none' }
  | { readonly do: 'failing'; readonly error: CarillonError; readonly attempts: number }
  | { readonly do: 'recovered'; readonly afterMs: number; readonly attempts: number }

export const initialReflector: ReflectorState = {
  phase: 'idle',
  consistent: false,
  expired: 0,
  lostWatches: 0,
  synced: false,
  openedAt: 0,
  lastEventAt: 0,
  cutAfterMs: 0,
  cuts: 0,
  startingUntil: 0,
  bookmarked: false,
  watchTimeoutMs: 0,
  endsAt: 0,
  polling: false,
}
