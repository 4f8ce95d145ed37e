import type { Endpoint, MembershipState } from '@carillon/runtime'
import type { Telemetry } from '@carillon/runtime/unstable'
import type { GossipStats, MemberOptions } from '../gossip-member.ts'
import type { MemberInfo } from '../swim/member-info.ts'
import type { TellOptions } from '../user-messages.ts'

/** The keys of a keyring, the primary first. */
export interface SerializedKeys {
  readonly keys: readonly Uint8Array[]
  /** The fallback keys, each by its index in `keys`. */
  readonly fallbacks: readonly { readonly index: number; readonly expires: boolean }[]
}

/** The options that can be sent to the network worker. */
export interface SerializedOptions
  extends Omit<
    MemberOptions,
    | 'network'
    | 'keyring'
    | 'delegate'
    | 'clock'
    | 'random'
    | 'log'
    | 'metrics'
    | 'resolve'
    | 'prepareState'
    | 'pingMainThread'
    | 'recordChanged'
  > {
  /** The module that exports the network implementation. */
  readonly module: string
  readonly keys: SerializedKeys
  readonly logLevel: 'trace' | 'debug' | 'info' | 'warn' | 'error'
  /** Which optional callbacks the main thread implements. */
  readonly callbacks: { readonly localState: boolean; readonly resolve: boolean }
}

/** The changes of a member since the previous batch. */
export interface ChangeBatch {
  readonly members: readonly MemberInfo[]
  /** Names of reaped members. */
  readonly reaped: readonly string[]
  readonly standing: MembershipState
  /** The advertised address. */
  readonly local: Endpoint
  readonly nameConflictWinner: string | undefined
  /** The events since the previous batch, in order. */
  readonly events: readonly SerializedEvent[]
}

/** An event of `GossipEvents`, or the state of a peer for `mergeRemoteState`. */
export type SerializedEvent = readonly [name: string, ...values: readonly unknown[]]

/** The calls that the network worker serves. */
export interface WorkerProcedures {
  open(options: SerializedOptions): Promise<{ readonly local: Endpoint }>
  joinListResolved(): Promise<void>
  nameSettled(): Promise<void>
  join(targets: readonly string[]): Promise<number>
  publish(meta: Uint8Array): void
  takePart(yes: boolean): void
  broadcast(payload: Uint8Array): void
  tell(member: string, payload: Uint8Array, options: TellOptions): Promise<boolean>
  leave(timeoutMs: number): Promise<void>
  useKeys(keys: SerializedKeys): void
  close(): Promise<void>
}

/** The calls that the main thread serves. */
export interface MainThreadProcedures {
  changed(changes: ChangeBatch): void
  measured(stats: GossipStats, unanswered: readonly string[]): void
  ping(): void
  secondaryKeyUsed(key: Uint8Array): void
  report(telemetry: Telemetry): void
  localState(join: boolean): Uint8Array
  resolve(host: string): Promise<readonly string[]>
}
