// Entry module of the network worker, the thread for time-critical network work. Started by
// `openWorkerChannel`.
import { type MessagePort, parentPort } from 'node:worker_threads'
import { AliveMembers } from './alive-members.ts'
import { importNetwork } from './import-network.ts'
import { RunQueueDelay } from './run-queue-delay.ts'
import type { NetworkWorkerHost, NetworkWorkerModule } from './worker-module.ts'

/** A request to run a module on a port. */
export interface OpenRequest {
  readonly module: string
  readonly port: MessagePort
}

const host: NetworkWorkerHost = {
  network: importNetwork,
  livingMembers: new AliveMembers(),
  mayBeReplaced: new Map(),
  standings: new Map(),
  runQueueDelay: new RunQueueDelay(),
}

parentPort?.on('message', ({ module, port }: OpenRequest) => {
  import(module).then(
    ({ serve }: NetworkWorkerModule) => serve(port, host),
    // Closing the port notifies the other end of the failure.
    () => port.close(),
  )
})
