// Entry module of the network worker, the thread for time-critical network work. Started by
// `openWorkerChannel`.
import { type MessagePort, parentPort } from 'node:worker_threads'
import { systemClock } from '../clock.ts'
import { importNetwork } from './import-network.ts'
import { RunQueueDelay } from './run-queue-delay.ts'
import { createThreadHost, type NetworkWorkerModule } from './worker-module.ts'

/** A request to run a module on a port. */
export interface OpenRequest {
  readonly module: string
  /** Absent: the module is only loaded. */
  readonly port?: MessagePort
}

const host = createThreadHost({
  network: importNetwork,
  clock: systemClock,
  random: Math.random,
  defer: run => void setImmediate(run),
  runQueueDelay: new RunQueueDelay(),
})

parentPort?.on('message', ({ module, port }: OpenRequest) => {
  import(module).then(
    ({ serve }: NetworkWorkerModule) => {
      if (port) serve(port, host)
    },
    // Closing the port notifies the other end of the failure.
    () => port?.close(),
  )
})
