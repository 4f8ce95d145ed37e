import { EventEmitter } from 'eventemitter3'
import type { Clock } from '../clock.ts'
import type { Loopback } from '../loopback.ts'
import type { MembershipState } from '../membership.ts'
import type { Network } from '../network.ts'
import { type Acceptance, acceptanceRegistry } from './acceptance.ts'
import { AliveMembers } from './alive-members.ts'
import type { ThreadPort } from './channel.ts'
import type { RunQueueDelay } from './run-queue-delay.ts'
import { Stalls } from './stalls.ts'

/** The state that the modules in the network worker share. */
export interface NetworkWorkerHost {
  /** The network that a module exports as `systemNetwork`, opened once. */
  network(module: string): Promise<Network>
  readonly livingMembers: AliveMembers
  /** By node: whether its addresses may have failed over, in which case it must not reply for them. Set by gossip. */
  readonly mayBeReplaced: Map<string, () => boolean>
  /** The membership state of each node. Set by gossip. */
  readonly standings: Map<string, () => MembershipState>
  readonly runQueueDelay: RunQueueDelay
}

/** The shared state, with the thread's sources of time and randomness. */
export interface NetworkThreadHost extends NetworkWorkerHost {
  readonly stalls: Stalls
  readonly acceptanceOf: (id: number) => Acceptance
  /** By node: gossip is about to declare the only peer of that node dead. Repeats until the failure report. */
  readonly silentPeers: EventEmitter<Record<string, (peer: string) => void>>
  /** Only in a simulated process. */
  readonly loopback?: Loopback
  readonly clock: Clock
  readonly random: () => number
  /** Calls `run` once the thread has handled its pending I/O. */
  readonly defer: (run: () => void) => void
}

/** Adds the initial shared state to the dependencies of a network thread. */
export const createThreadHost = (
  dependencies: Pick<
    NetworkThreadHost,
    'network' | 'loopback' | 'clock' | 'random' | 'defer' | 'runQueueDelay'
  >,
): NetworkThreadHost => ({
  ...dependencies,
  livingMembers: new AliveMembers(),
  mayBeReplaced: new Map(),
  standings: new Map(),
  stalls: new Stalls(),
  acceptanceOf: acceptanceRegistry(),
  silentPeers: new EventEmitter(),
})

/** A module that runs in the network worker. */
export interface NetworkWorkerModule {
  /** Called once for each channel. */
  serve(port: ThreadPort, host: NetworkThreadHost): void
}
