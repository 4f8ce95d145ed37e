import type { MessagePort } from 'node:worker_threads'
import type { MembershipState } from '../membership.ts'
import type { Network } from '../network.ts'
import type { AliveMembers } from './alive-members.ts'
import type { RunQueueDelay } from './run-queue-delay.ts'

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

/** A module that runs in the network worker. */
export interface NetworkWorkerModule {
  /** Called once for each channel. */
  serve(port: MessagePort, host: NetworkWorkerHost): void
}
