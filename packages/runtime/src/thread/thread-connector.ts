import { type Clock, systemClock } from '../clock.ts'
import type { Network } from '../network.ts'
import { platformOf } from '../platform.ts'
import { Channel, type ChannelEvents, type Procedures } from './channel.ts'
import { openWorkerChannel } from './network-worker.ts'
import type { NetworkWorkerModule } from './worker-module.ts'

/** Runs a module in the network thread, and opens a channel to it. */
export type ThreadConnector = <Remote extends Procedures<Remote>>(
  offered: object,
  events: ChannelEvents,
) => Channel<Remote>

/** The injected objects that decide whether a network thread can be used. */
export interface ThreadDependencies {
  readonly network: Network
  readonly clock?: Clock
  readonly random?: () => number
}

/**
 * Finds the network thread of a real or simulated process. Returns undefined if the protocol has to run in the calling thread,
 * because a worker can neither receive injected objects nor load a module that has no file.
 *
 * @param module `url` is the result of `threadModule`
 * @param onMissingFile called if only the missing file prevents the use of a worker
 */
export function threadConnector(
  { network, clock = systemClock, random = Math.random }: ThreadDependencies,
  module: NetworkWorkerModule & { readonly url: URL | undefined },
  onMissingFile?: () => void,
): ThreadConnector | undefined {
  const platform = platformOf(network)
  if (platform) return (offered, events) => new Channel(platform.runInNetworkThread(module), offered, events)
  if (network.threadModule === undefined || clock !== systemClock || random !== Math.random) return undefined
  if (module.url) return (offered, events) => openWorkerChannel(module.url, offered, events)
  onMissingFile?.()
  return undefined
}
