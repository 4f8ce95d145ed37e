import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { KubernetesSource } from '@carillon/kubernetes'
import { ServiceLB, serviceLBKinds } from '@carillon/kubernetes/servicelb'
import { systemClock } from '@carillon/runtime'
import type { ServiceLBOptions } from '../command-line/flags/in-cluster.ts'
import type { Served } from '../http/served.ts'
import { releaseMemoryAfterWork } from '../idle-memory.ts'
import { parseClass } from '../kubernetes/classes.ts'
import { electionFor } from '../kubernetes/election.ts'
import { openListeners } from '../kubernetes/listeners.ts'
import { findAccess } from '../kubernetes/pod.ts'
import { makeLogger } from '../log/log.ts'
import { logIgnoredSignals } from '../shutdown/signals.ts'
import { stopInTime, stopSignal } from '../shutdown/stop.ts'
import { version } from '../version.ts'

/** Lease for the leader election among `servicelb` processes. */
const leaseName = 'carillon-servicelb'

/** Publishes addresses of nodes until SIGTERM or SIGINT. Returns the exit code. */
export async function servicelb(options: ServiceLBOptions): Promise<number> {
  const identity = `${options.podName ?? hostname()}_${randomUUID()}`
  const log = (await makeLogger(options.logLevel, options.logFormat)).child({ process: 'servicelb' })
  const metrics = (await import('../http/metrics.ts')).prometheusMetrics()
  const stopped = stopSignal()
  logIgnoredSignals(log)
  releaseMemoryAfterWork()
  const access = await findAccess(options, metrics)
  const common = { ...access, clock: systemClock, random: Math.random, log, metrics }
  const source = new KubernetesSource({ ...common, kinds: serviceLBKinds })
  const election = electionFor({ ...common, name: leaseName, identity })
  const balancer = new ServiceLB({ ...common, source, election, ...parseClass(options.lbClass) })
  const served: Served = {
    readiness: () => ({ ready: source.status().synced, source: source.status() }),
    status: () => ({ version, identity, ...balancer.status() }),
  }
  const servers = await openListeners(options, 'everywhere', served, metrics, common)
  try {
    const failed = balancer.start().then(() => {
      log.info({ version, identity }, 'publishing the addresses of nodes')
      return new Promise<never>(() => {})
    })
    const signal = await Promise.race([stopped, failed])
    log.info({ signal }, 'stopping: Services keep their addresses')
  } finally {
    await stopInTime(async () => {
      await balancer[Symbol.asyncDispose]()
      await Promise.allSettled([
        source[Symbol.asyncDispose](),
        election[Symbol.asyncDispose](),
        ...servers.map(server => server[Symbol.asyncDispose]()),
      ])
      await access.client[Symbol.asyncDispose]()
    })
  }
  return 0
}
