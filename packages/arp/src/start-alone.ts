import { hostname } from 'node:os'
import type { BuiltInFactory, StandaloneAnnouncer } from '@carillon/model'
import type { Network } from '@carillon/runtime'
import { type EnvironmentOptions, withDefaults } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { Layer2Options } from './options.ts'

/** Options of `arp.start` and `ndp.start`. */
export interface Layer2StartOptions extends Layer2Options, EnvironmentOptions {
  /** Name of this node. @default the host name */
  readonly node?: string
  /** For tests: a host of a `MemoryNetwork`. @default the system's network */
  readonly network?: Network
}

/** Creates an announcer with its own context, and starts it. */
export async function startAlone(
  configure: (options: Layer2Options) => BuiltInFactory<StandaloneAnnouncer>,
  given: Layer2StartOptions,
): Promise<StandaloneAnnouncer> {
  const { node = hostname(), network = systemNetwork(), clock, random, log, metrics, ...options } = given
  const factory = configure(options)
  const announcer = factory({ node, network, ...withDefaults(given) })
  try {
    await announcer.start()
  } catch (error) {
    await announcer.close()
    throw error
  }
  return announcer
}
