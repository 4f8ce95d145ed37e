import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { Controller, KubernetesSource, type OwnerReference, resourceTypes } from '@carillon/kubernetes'
import { ensureMemberlistSecret } from '@carillon/kubernetes/unstable'
import { type Logger, systemClock } from '@carillon/runtime'
import type { ControllerOptions } from '../command-line/flags/in-cluster.ts'
import { anyAddress } from '../http/any-address.ts'
import type { Served } from '../http/served.ts'
import { releaseMemoryAfterWork } from '../idle-memory.ts'
import { parseClass } from '../kubernetes/classes.ts'
import { electionFor } from '../kubernetes/election.ts'
import { openIpam } from '../kubernetes/ipam.ts'
import { LeaderAntiAffinity } from '../kubernetes/leader-anti-affinity.ts'
import { openListeners } from '../kubernetes/listeners.ts'
import { type Access, findAccess } from '../kubernetes/pod.ts'
import { type Startup, startInPod } from '../kubernetes/start-in-pod.ts'
import { serveWebhooks } from '../kubernetes/webhooks.ts'
import { makeLogger } from '../log/log.ts'
import { logIgnoredSignals } from '../shutdown/signals.ts'
import { stopInTime, stopSignal } from '../shutdown/stop.ts'
import { version } from '../version.ts'

/** Lease for the election among controllers. */
const leaseName = 'carillon-controller'

/**
 * Cooldown after a snapshot that took `costMs`, in milliseconds. It grows faster than the cost: an expensive
 * snapshot means thousands of changed Services, whose status updates need most of the time.
 */
const cooldownMs = (costMs: number): number => 9 * costMs * Math.max(1, costMs / 10)

/** Timeout for reading the Lease during shutdown, in milliseconds. */
const leaseTimeoutMs = 1000

/** Retry interval for the gossip Secret, in milliseconds. */
const secretRetryMs = 5000

/** Runs a controller until SIGTERM or SIGINT. Returns the exit code. */
export async function controller(options: ControllerOptions): Promise<number> {
  const identity = `${options.podName ?? hostname()}_${randomUUID()}`
  const log = (await makeLogger(options.logLevel, options.logFormat)).child({ process: 'controller' })
  const metrics = (await import('../http/metrics.ts')).prometheusMetrics()
  const stopped = stopSignal()
  logIgnoredSignals(log)
  releaseMemoryAfterWork()
  const access = await findAccess(options, metrics)
  const common = { ...access, clock: systemClock, random: Math.random, log, metrics }
  const openElb = options.openelb
    ? new (await import('@carillon/openelb')).SnapshotTranslator({ ...access, process: 'controller' })
    : undefined
  const source = new KubernetesSource({
    ...common,
    kinds: ['services', 'namespaces', 'pools', 'nodes'],
    usedAddresses: true,
    rest: cooldownMs,
    ...(openElb && { translation: openElb }),
  })
  const election = electionFor({ ...common, name: leaseName, identity })
  const failover = new (await import('../kubernetes/pod-failover.ts')).FailoverProcess(options, {
    ...common,
    source,
  })
  const ipam = openIpam(options, systemClock)
  let running: Controller | undefined
  let starting: Startup | undefined
  let antiAffinity: LeaderAntiAffinity | undefined
  let stopping = false
  let stoppedLeading: Promise<unknown> | undefined
  const served: Served = {
    readiness: () => {
      if (!running) return { ready: false, waiting: starting?.waiting }
      const { configuration, problems, source: sourceStatus, writers } = running.status()
      const certificates = webhooks?.certificates.status()
      // The webhook Service only routes to ready Pods.
      const ready = !stopping && sourceStatus.synced && webhooks?.listening !== false
      return { ready, configuration, problems, source: sourceStatus, writers, certificates }
    },
    status: () => ({
      version,
      identity,
      ...(running ? running.status() : { waiting: starting?.waiting }),
      podFailover: failover.status(),
    }),
  }
  const { webhookMode } = options
  const webhooks =
    webhookMode === 'disabled'
      ? undefined
      : serveWebhooks(options, { ...common, source, address: await anyAddress() })
  // Listen from the start, so that /readyz can report what startup is waiting for.
  const servers = await openListeners(options, 'everywhere', served, metrics, common)
  const stopSecretRetries = createGossipSecret(access, options, log)
  starting = startInPod(access, options.podName, { clock: systemClock, log, stopped }, async pod => {
    running = new Controller({
      ...common,
      ...pod,
      source,
      election,
      addressReuseDelayMs: 1000 * options.addressReuseDelay,
      ...parseClass(options.lbClass),
      ...(openElb && { alsoPublishedIn: openElb }),
      ...(ipam && { ipam }),
    })
    await (webhookMode === 'onlywebhook' ? source.start() : running.start())
    log.info({ version, identity, namespace: access.namespace }, 'controller running')
    if (webhookMode === 'onlywebhook') return
    const { podName } = options
    if (podName !== undefined) antiAffinity = new LeaderAntiAffinity({ ...common, podName, source, election })
    await failover.start()
  })
  try {
    const signal = await Promise.race([stopped, starting.failed])
    log.info({ signal }, 'stopping: another controller can become the leader')
    stopping = true
    starting.stop()
    stoppedLeading = Promise.allSettled([running?.[Symbol.asyncDispose]()])
    // Outside a Pod, no Service routes requests to this process.
    if (options.podName !== undefined) await webhooks?.drain(() => isLeaseFree(access))
  } finally {
    starting.stop()
    await stopInTime(async () => {
      stopSecretRetries()
      await Promise.all([
        stoppedLeading,
        failover[Symbol.asyncDispose](),
        antiAffinity?.[Symbol.asyncDispose](),
      ])
      await running?.[Symbol.asyncDispose]()
      await Promise.allSettled([source[Symbol.asyncDispose](), election[Symbol.asyncDispose]()])
      await Promise.allSettled([
        webhooks?.[Symbol.asyncDispose](),
        ipam?.ipam[Symbol.asyncDispose](),
        ...servers.map(server => server[Symbol.asyncDispose]()),
      ])
      await access.client[Symbol.asyncDispose]()
    })
  }
  return 0
}

/** Whether the Lease has no holder. Called after other controllers have had time to acquire it. */
async function isLeaseFree({ client, namespace }: Access): Promise<boolean> {
  const signal = AbortSignal.timeout(leaseTimeoutMs)
  const { spec } = await client.get(resourceTypes.leases, { namespace, name: leaseName }, { signal })
  return !(spec as { readonly holderIdentity?: string } | undefined)?.holderIdentity
}

/**
 * Creates the gossip Secret that the speakers wait for, on any controller, leader or not. Retries until it
 * exists, or until the returned function is called.
 */
function createGossipSecret(
  access: Access,
  { mlSecretName: name, deployment }: ControllerOptions,
  log: Logger,
): () => void {
  let timer: NodeJS.Timeout | undefined
  let stopped = false
  const attempt = async (): Promise<void> => {
    const { client, namespace } = access
    if (name === undefined) return
    try {
      const owner = deployment === undefined ? undefined : await deploymentOf(access, deployment)
      await ensureMemberlistSecret({ client, namespace, name, ...(owner ? { owner } : {}) })
    } catch (error) {
      if (stopped) return
      log.warn({ message: (error as Error).message }, 'cannot create the gossip Secret; retrying')
      timer = setTimeout(() => void attempt(), secretRetryMs)
    }
  }
  void attempt()
  return () => {
    stopped = true
    clearTimeout(timer)
  }
}

async function deploymentOf(
  { client, namespace }: Access,
  name: string,
): Promise<OwnerReference | undefined> {
  const { metadata } = await client.get(resourceTypes.deployments, { namespace, name })
  const { uid } = metadata
  return uid === undefined ? undefined : { apiVersion: 'apps/v1', kind: 'Deployment', name, uid }
}
