import { uptime } from 'node:os'
import type { Loopback } from './loopback.ts'
import type { ThreadPort } from './thread/channel.ts'
import type { NetworkWorkerModule } from './thread/worker-module.ts'

/** The services besides sockets that a simulated process gets in place of the operating system's. */
export interface Platform {
  /** Runs a module in the network thread, and returns the main thread's end of its channel. */
  runInNetworkThread(module: NetworkWorkerModule): ThreadPort
  /** The content of /proc/self/schedstat. */
  readonly schedstat: () => string
  /** Milliseconds since the machine has booted. */
  readonly uptimeMs: () => number
  readonly loopback: Loopback
  /** Stands in for `nft -f -`. */
  runNft(script: string): Promise<string>
}

/** The property under which the `Network` of a simulated process has its `Platform`. */
export const platformKey: unique symbol = Symbol.for('carillon.platform')

/** Undefined unless the network belongs to a simulated process. */
export const platformOf = (network: object): Platform | undefined =>
  (network as { readonly [platformKey]?: Platform })[platformKey]

/** Milliseconds since the host of this network has booted. */
export const uptimeMsOf = (network: object): number => platformOf(network)?.uptimeMs() ?? 1000 * uptime()
