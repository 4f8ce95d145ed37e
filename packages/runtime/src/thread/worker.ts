// Entry module of the network worker, the thread for time-critical network work. Started by
// `openWorkerChannel`.
import { type MessagePort, parentPort } from 'node:worker_threads'
import { systemClock } from '../clock.ts'
import { refuseChannel } from './channel.ts'
import { importNetwork } from './import-network.ts'
import { importThreadModule } from './module-loader.ts'
import { RunQueueDelay } from './run-queue-delay.ts'
import { createThreadHost, type NetworkWorkerModule } from './worker-module.ts'

/** A request to run a module on a port. */
export interface OpenRequest {
  readonly module: string
  readonly port: MessagePort
}

const host = createThreadHost({
  network: importNetwork,
  clock: systemClock,
  random: Math.random,
  defer: run => void setImmediate(run),
  runQueueDelay: new RunQueueDelay(),
})

parentPort?.on('message', ({ module, port }: OpenRequest) => {
  importThreadModule<NetworkWorkerModule>(module).then(
    ({ serve }) => serve(port, host),
    (error: unknown) => refuseChannel(port, error),
  )
})
