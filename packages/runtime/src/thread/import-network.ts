import type { Network } from '../network.ts'
import { importThreadModule } from './module-loader.ts'
import { raisePriority } from './realtime-priority.ts'

/** The exports of a module that has the network of this host, such as `carillon/sockets`. */
interface NetworkExports {
  readonly systemNetwork: () => Network
  readonly setUrgency?: (urgent: boolean) => string
}

/**
 * Delay before the thread gets real-time priority. Loading and compiling take 100 ms or more, and would block
 * the real-time threads of other processes.
 */
const startupMs = 1000

const networks = new Map<string, Promise<Network>>()

async function open(module: string): Promise<Network> {
  const { systemNetwork, setUrgency } = await importThreadModule<NetworkExports>(module)
  if (setUrgency && networks.size === 1) setTimeout(() => raisePriority(setUrgency), startupMs).unref()
  return systemNetwork()
}

/** Imports the network of a module once, and raises this thread's scheduling priority if the module and the system allow it. */
export function importNetwork(module: string): Promise<Network> {
  const known = networks.get(module)
  if (known) return known
  const network = open(module)
  networks.set(module, network)
  // The files may return, as they do after `npm ci`.
  network.catch(() => networks.delete(module))
  return network
}
