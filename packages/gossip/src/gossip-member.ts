import type { Endpoint, MembershipState } from '@carillon/runtime'
import type { GossipEvents } from './gossip-events.ts'
import type { AdaptedOptions } from './gossip-options.ts'
import type { GuardedEmitter } from './guarded-emitter.ts'
import type { MemberKeys } from './keys/keyring.ts'
import type { TrafficStats } from './message-counters.ts'
import type { MemberInfo } from './swim/member-info.ts'
import type { TellOptions } from './user-messages.ts'

/** Statistics of a member since it started. */
export interface GossipStats extends TrafficStats {
  /** Lifeguard's local health score. 0 is healthy; a higher score lengthens the probe timeouts. */
  readonly healthScore: number
  /** Broadcasts waiting to be gossiped. */
  readonly queuedBroadcasts: number
  /** Received messages waiting to be handled. */
  readonly waiting: number
}

/** The implementation behind `Gossip`, in this thread or in the network worker. See `Gossip` for the methods. */
export interface GossipMember extends AsyncDisposable {
  readonly local: Endpoint
  readonly nameConflictWinner: string | undefined
  members(): readonly MemberInfo[]
  alive(): ReadonlySet<string>
  standing(): MembershipState
  stats(): GossipStats
  unanswered(): readonly string[]
  joinListResolved(): Promise<void>
  nameSettled(): Promise<void>
  join(...targets: readonly string[]): Promise<number>
  publish(meta: Uint8Array): void
  takePart(yes: boolean): void
  broadcast(payload: Uint8Array): void
  tell(member: string, payload: Uint8Array, options: TellOptions): Promise<boolean>
  leave(timeoutMs: number): Promise<void>
}

/** Starts a member whose sockets are already open. The member sends its events to `emitter`. */
export type OpenMember = (emitter: GuardedEmitter<GossipEvents>) => GossipMember

/** `AdaptedOptions` plus the hooks that the network worker needs. */
export interface MemberOptions extends Omit<AdaptedOptions, 'keyring'> {
  readonly keyring?: MemberKeys
  /** Awaited before the delegate's synchronous `localState` is called. */
  readonly prepareState?: (join: boolean) => Promise<void>
  /** Resolves once the main thread has handled all earlier events. Absent if the member runs in the main thread. */
  readonly pingMainThread?: () => Promise<void>
  /** Returns `RunQueueDelay.ms`. Absent if the member runs in the main thread, whose timers show that delay. */
  readonly runQueueDelayMs?: () => number
  /** Called repeatedly in the last moments before the only peer is declared dead. */
  readonly onPeerSilent?: (peer: string) => void
  /** Called when a received message is dropped. */
  readonly messageDropped?: () => void
  /** Called when the record of a member changes. */
  readonly recordChanged?: (name: string) => void
}
