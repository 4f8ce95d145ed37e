import type { AddressBytes } from '@carillon/runtime'
import { compareAddresses } from '@carillon/runtime'
import type { Effect, Step, TimerEvent } from '@carillon/runtime/unstable'

/**
 * One node's VRRP state machine (RFC 9568 section 6; RFC 3768 for version 2).
 *
 * Two extensions connect it to the cluster's election. An `elected` backup becomes active without waiting for
 * Active_Down_Timer, once it knows that no router of higher priority is active. A router that is neither
 * `elected` nor `standsBy` stays a backup when that timer fires.
 */
export interface VirtualRouter {
  readonly state: 'initialize' | 'backup' | 'active'
  /** The version of the last received advertisement, because routers ignore other versions. */
  readonly version: 2 | 3
  /** 1 to 254; 255: this node owns the address. */
  readonly priority: number
  /** Whether the cluster has elected this node for the address, so that it preempts immediately. */
  readonly elected: boolean
  /** Whether this node takes over from a silent active router even if it is not elected. */
  readonly standsBy: boolean
  /** Active_Down_Timer has fired, so there is no active router. */
  readonly isFree: boolean
  /** Preempt_Mode: whether this node takes over from an active router of lower priority. */
  readonly preempt: boolean
  /** Advertisement_Interval, in milliseconds. */
  readonly intervalMs: number
  /** Active_Adver_Interval, in milliseconds. Undefined until an advertisement is received. */
  readonly activeIntervalMs: number | undefined
  /** The active router's priority. 0 until an advertisement is received, and after that router has shut down. */
  readonly activePriority: number
  /** The source IP for advertisements. The higher IP wins between equal priorities. */
  readonly source: AddressBytes
}

/** An advertisement of another router. */
export interface Heard {
  /** Absent: unchanged. */
  readonly version?: 2 | 3
  readonly priority: number
  readonly intervalMs: number
  readonly source: AddressBytes
}

/** Input events of the state machine, other than timers. */
export type RouterEvent =
  | { readonly type: 'startup' }
  | { readonly type: 'shutdown' }
  | { readonly type: 'advertisement'; readonly heard: Heard }
  /** The cluster's election result has changed. */
  | {
      readonly type: 'election'
      readonly priority: number
      readonly elected: boolean
      /** Absent: true. */
      readonly standsBy?: boolean
    }

/** Outputs of the state machine, other than timers. */
export type RouterOutput =
  /** Sends an advertisement with this priority. */
  | { readonly type: 'advertise'; readonly priority: number }
  /** The state has changed. The node announces the address while it is `active`. */
  | { readonly type: 'changed' }

type Next = Step<VirtualRouter, RouterOutput>
type InputEvent = RouterEvent | TimerEvent

const owner = 255

const advertise = (priority: number): Effect<RouterOutput> => ({
  do: 'emit',
  output: { type: 'advertise', priority },
})
const changed: Effect<RouterOutput> = { do: 'emit', output: { type: 'changed' } }
const nextAdvertisement = ({ intervalMs }: VirtualRouter): Effect<RouterOutput> => ({
  do: 'arm',
  timer: 'advertise',
  ms: intervalMs,
})
const activeDown = (ms: number): Effect<RouterOutput> => ({ do: 'arm', timer: 'activeDown', ms })

/** Skew_Time: of several backups, the one with the highest priority is the first to take over. */
export function skewMs({ version, priority, intervalMs, activeIntervalMs }: VirtualRouter): number {
  return ((256 - priority) * (version === 2 ? 1000 : (activeIntervalMs ?? intervalMs))) / 256
}

/** Active_Down_Interval: after this long without an advertisement, the active router is dead. */
export function activeDownMs(router: VirtualRouter): number {
  return 3 * (router.activeIntervalMs ?? router.intervalMs) + skewMs(router)
}

/** The transition function: returns the next state and its effects. */
export function step(router: VirtualRouter, event: InputEvent): Next {
  const { version = router.version } = event.type === 'advertisement' ? event.heard : router
  return states[router.state]({ ...router, version }, event)
}

const states: Readonly<Record<VirtualRouter['state'], (router: VirtualRouter, event: InputEvent) => Next>> = {
  initialize,
  backup,
  active,
}

/** RFC 9568 section 6.4.1. */
function initialize(router: VirtualRouter, event: InputEvent): Next {
  if (event.type === 'election') return [elect(router, event)]
  if (event.type !== 'startup') return [router]
  return router.priority === owner ? becomeActive(router) : becomeBackup(router, undefined, 0)
}

/** RFC 9568 section 6.4.2. */
function backup(router: VirtualRouter, event: InputEvent): Next {
  switch (event.type) {
    case 'timer':
      return router.elected || router.standsBy
        ? becomeActive(router)
        : [{ ...router, isFree: true, activeIntervalMs: undefined, activePriority: 0 }]
    case 'shutdown':
      return [{ ...router, state: 'initialize' }, { do: 'disarm', timer: 'activeDown' }, changed]
    case 'election': {
      const next = elect(router, event)
      // Gossip detects a failed node long before the timer fires. But until an advertisement is received,
      // only the timer shows whether there is an active router.
      const isHigher = next.preempt && next.priority >= next.activePriority
      const isKnown = next.isFree || next.activeIntervalMs !== undefined
      if (next.elected && !router.elected && isHigher && isKnown) return becomeActive(next)
      return next.isFree && next.standsBy
        ? [{ ...next, isFree: false }, activeDown(activeDownMs(next))]
        : [next]
    }
    case 'advertisement': {
      const { priority, intervalMs } = event.heard
      if (priority === 0) return [{ ...router, activePriority: 0 }, activeDown(skewMs(router))]
      const preempts = router.priority === owner || (router.preempt && priority < router.priority)
      if (!preempts) {
        const next = { ...router, isFree: false, activeIntervalMs: intervalMs, activePriority: priority }
        return [next, activeDown(activeDownMs(next))]
      }
      // A router that is not elected discards the advertisement, and preempts when its timer fires.
      return router.elected ? becomeActive(router) : [router]
    }
    default:
      return [router]
  }
}

/** RFC 9568 section 6.4.3. */
function active(router: VirtualRouter, event: InputEvent): Next {
  switch (event.type) {
    case 'timer':
      return [router, advertise(router.priority), nextAdvertisement(router)]
    case 'shutdown':
      return [{ ...router, state: 'initialize' }, { do: 'disarm', timer: 'advertise' }, advertise(0), changed]
    case 'election': {
      const next = elect(router, event)
      if (!next.elected && !next.standsBy) {
        const [left, ...effects] = becomeBackup(next, undefined, 0)
        return [left, advertise(0), ...effects]
      }
      // Advertise a new priority immediately, so that the elected node can preempt.
      return next.priority === router.priority ? [next] : [next, advertise(next.priority)]
    }
    case 'advertisement': {
      const { priority, intervalMs, source } = event.heard
      if (priority === 0) return [router, advertise(router.priority), nextAdvertisement(router)]
      const yields =
        priority > router.priority ||
        (priority === router.priority && compareAddresses(source, router.source) > 0)
      return yields ? becomeBackup(router, intervalMs, priority) : [router, advertise(router.priority)]
    }
    default:
      return [router]
  }
}

function elect(
  router: VirtualRouter,
  { priority, elected, standsBy = true }: Extract<RouterEvent, { type: 'election' }>,
): VirtualRouter {
  return { ...router, priority, elected, standsBy }
}

function becomeActive(router: VirtualRouter): Next {
  return [
    { ...router, state: 'active', isFree: false },
    { do: 'disarm', timer: 'activeDown' },
    advertise(router.priority),
    nextAdvertisement(router),
    changed,
  ]
}

function becomeBackup(
  router: VirtualRouter,
  activeIntervalMs: number | undefined,
  activePriority: number,
): Next {
  const next: VirtualRouter = { ...router, state: 'backup', isFree: false, activeIntervalMs, activePriority }
  return [next, { do: 'disarm', timer: 'advertise' }, activeDown(activeDownMs(next)), changed]
}
