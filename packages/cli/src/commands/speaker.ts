import { hostname } from 'node:os'
import type { SpeakerStatus } from '@carillon/core'
import type { Check } from '@carillon/host'
import { directReturnStatus } from '@carillon/host/direct-return'
import { egressStatus } from '@carillon/host/egress'
import { expireDirectRules, parseHook, parseReleaseHook } from '@carillon/host/unstable'
import { EventRecorder, KubernetesSource } from '@carillon/kubernetes'
import { eventReasons, ServiceDhcpLeases, SpeakerReporter } from '@carillon/kubernetes/unstable'
import { systemClock } from '@carillon/runtime'
import { definedFields, hasEbpfDataPlane } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { openNode, type SpeakerNode } from '@carillon/speaker/unstable'
import { announcing } from '../announcers/announcing.ts'
import type { SpeakerOptions } from '../command-line/flags/in-cluster.ts'
import { withAnnouncers } from '../compose.ts'
import type { Feed } from '../dashboard/feed.ts'
import { openFeed } from '../dashboard/open-feed.ts'
import { Timeline } from '../dashboard/timeline.ts'
import { dhcpLeaseWarnings } from '../dhcp-lease-lines.ts'
import { directReturnOn, ebpfWarnings, egressOn } from '../ebpf-data-plane.ts'
import { servedBy } from '../http/served.ts'
import { releaseMemoryAfterWork } from '../idle-memory.ts'
import { BgpWait } from '../kubernetes/bgp-wait.ts'
import { parseClass } from '../kubernetes/classes.ts'
import { recordDirectReturnEvents } from '../kubernetes/direct-return-events.ts'
import { recordEgressEvents } from '../kubernetes/egress-events.ts'
import { excludedInterfaces } from '../kubernetes/excluded-interfaces.ts'
import { openListeners } from '../kubernetes/listeners.ts'
import { nodeHealth } from '../kubernetes/node-health.ts'
import { findAccess } from '../kubernetes/pod.ts'
import { gossipOf } from '../kubernetes/pod-gossip.ts'
import { watchRemoval } from '../kubernetes/removal.ts'
import { type Startup, startInPod } from '../kubernetes/start-in-pod.ts'
import { makeLogger } from '../log/log.ts'
import { HostShutdown } from '../shutdown/host-shutdown.ts'
import { logIgnoredSignals } from '../shutdown/signals.ts'
import { stopInTime, stopSignal } from '../shutdown/stop.ts'
import { sourceFailure } from '../source-failure.ts'
import { version } from '../version.ts'

/** Grace period for configuration objects that are deleted and recreated, in milliseconds; as in the controller. */
const replacementMs = 3000

/** Runs the speaker of one node in a Kubernetes cluster until SIGTERM or SIGINT. Returns the exit code. */
export async function speaker(options: SpeakerOptions): Promise<number> {
  const node = options.nodeName ?? hostname()
  const log = (await makeLogger(options.logLevel, options.logFormat)).child({ node })
  const metrics = (await import('../http/metrics.ts')).prometheusMetrics()
  const stopped = stopSignal()
  logIgnoredSignals(log)
  releaseMemoryAfterWork()
  const excludeInterfaces = options.excludeInterfaces ?? (await excludedInterfaces())
  const announced = announcing({ ...options, ...definedFields({ excludeInterfaces }) })
  const network = systemNetwork()
  const access = await findAccess(options, metrics)
  const common = { ...access, clock: systemClock, random: Math.random }
  const { onMove = [], onRelease = [] } = options
  const hooks = {
    onMove: onMove.map(parseHook),
    onRelease: onRelease.map(parseReleaseHook),
    maxRetries: options.hookRetries,
  }
  const translation = options.openelb
    ? new (await import('@carillon/openelb')).SnapshotTranslator({ ...access, process: 'speaker' })
    : undefined
  const source = new KubernetesSource({
    ...common,
    log,
    metrics,
    keepDeletedMs: replacementMs,
    usedAddresses: true,
    detail: options.directReturn ? 'clients' : options.egress ? 'full' : 'elections',
    ...(translation && { translation }),
  })
  const checks = options.check ? await checksOf(options.check, options) : []
  const { health, knownOwners, start: startHealth } = nodeHealth({ node, source, network, checks })
  let waitingForKey: string | undefined
  const waiting = (message: string | undefined): void => {
    waitingForKey = message
  }
  const gossip = await gossipOf({ node, log, access, options, source, waiting, cluster: () => local.cluster })
  let reporter: SpeakerReporter | undefined
  const leases = new ServiceDhcpLeases({
    ...common,
    node,
    source,
    network,
    log,
    links: () => localSpeaker.links,
    report: texts => reporter?.reportLeases(texts),
    warn: (service, message) => reporter?.warn(service, eventReasons.leaseNotRenewed, message),
  })
  const host = new HostShutdown(node, () => source.current())
  host.watchKubelet()
  const local: SpeakerNode = await openNode({
    ...withAnnouncers(announced),
    ...parseClass(options.lbClass),
    ...definedFields({ gossip: gossip?.settings, directReturn: options.directReturn }),
    ...(options.egress && { egress: { except: options.egressExcept ?? [] } }),
    prepare: async () => {
      leases.start()
      await Promise.all([reporter?.introduce(), startHealth(localSpeaker, local.cluster)])
    },
    node,
    source,
    standalone: false,
    assignments: 'adopt',
    network,
    log,
    metrics,
    version,
    health,
    knownOwners,
    hooks,
    isHostStopping: () => host.begun(),
  })
  const { speaker: localSpeaker, egress, direct } = local
  const features = (): Pick<SpeakerStatus, 'egress' | 'directReturn'> => ({
    egress: egressOn(localSpeaker.links, egressStatus(source.current(), egress?.status())),
    directReturn: direct
      ? directReturnOn(localSpeaker.links, direct.status())
      : directReturnStatus(source.current(), undefined),
  })
  const feed: Feed = openFeed(local, Timeline.of(localSpeaker), {
    status: address => served.status(address),
    warnings: () => [
      // `features` reads all Services.
      ...(hasEbpfDataPlane(localSpeaker.links) ? ebpfWarnings(features()) : []),
      ...dhcpLeaseWarnings({ leases: leases.status() }),
    ],
    trouble: () => sourceFailure(source.status()),
    kubernetesSnapshot: () => source.current(),
  })
  let starting: Startup | undefined
  /** Egress and DSR state stays in the kernel for the next speaker process; only the last process removes it. */
  let isFlagUnused = async (_flag: '--egress' | '--direct-return'): Promise<boolean> => false
  const bgpWait = new BgpWait(localSpeaker, { clock: systemClock, log })
  const more = (): object => ({
    ready: localSpeaker.ready && bgpWait.waiting === undefined,
    source: source.status(),
    writers: reporter?.status() ?? [],
    waiting: starting?.waiting ?? waitingForKey ?? bgpWait.waiting,
  })
  const served = servedBy(localSpeaker, more, feed, local.routeFailures, () => ({
    ...features(),
    losses: local.reconciler.losses(),
    leases: leases.status(),
    sourceFailure: sourceFailure(source.status()),
  }))
  // Listen from the start, so that /readyz can report what startup is waiting for.
  const servers = await openListeners(options, 'loopback', served, metrics, {
    ...access,
    clock: systemClock,
    log,
  })
  const recordings: Disposable[] = []
  const context = { clock: systemClock, log, stopped }
  starting = startInPod(access, options.podName, context, async pod => {
    reporter = new SpeakerReporter({
      ...common,
      ...pod,
      speaker: localSpeaker,
      source,
      network,
      log,
      metrics,
    })
    reporter.start()
    if (egress || direct) {
      const recorder = new EventRecorder({
        ...common,
        component: 'metallb-speaker',
        host: node,
        log,
        metrics,
      })
      const recording = { node, clock: systemClock, speaker: localSpeaker, source, recorder }
      if (egress) recordings.push(recordEgressEvents({ ...recording, egress }))
      if (direct) recordings.push(recordDirectReturnEvents({ ...recording, direct }))
    }
    if (!direct && (await expireDirectRules(network).catch(() => false)))
      log.warn(
        { advice: 'see "Disable DSR" in the DSR guide' },
        'an earlier speaker has left DSR rules on this node; they take no new connections',
      )
    await local.start()
    if (egress || direct) {
      isFlagUnused = await watchRemoval(
        access,
        pod.daemonSet,
        () => source.current().nodes.find(({ metadata }) => metadata.name === node)?.metadata.labels,
      )
    }
    log.info({ version, namespace: access.namespace }, 'speaker running')
  })
  try {
    const signal = await Promise.race([stopped, starting.failed, local.cluster?.failed ?? stopped])
    log.info({ signal }, 'stopping: handing over all addresses')
  } finally {
    starting.stop()
    for (const part of [bgpWait, ...recordings]) part[Symbol.dispose]()
    const cleanUp = (): Promise<unknown> => {
      feed[Symbol.dispose]()
      return Promise.allSettled([leases, reporter, ...servers].map(part => part?.[Symbol.asyncDispose]()))
    }
    await local.drainRoutes()
    await stopInTime(async () => {
      await gossip?.peers[Symbol.asyncDispose]()
      await local.close({ cleanUp, isUnused: feature => isFlagUnused(`--${feature}`) })
      await access.client[Symbol.asyncDispose]()
    }, local.hooks.releaseTimeoutMs)
  }
  return 0
}

/** Parses `--check`. The parser is imported lazily, as most speakers have no health checks. */
async function checksOf(
  texts: readonly string[],
  { checkPeriod, checkStrict, checkCert, checkKey }: SpeakerOptions,
): Promise<readonly Check[]> {
  const { clientCertificate, parseChecks } = await import('@carillon/host/checks')
  const certificate = clientCertificate(checkCert, checkKey)
  return texts
    .flatMap(text => parseChecks(text, checkPeriod, certificate))
    .map(check => ({ ...check, isStrict: checkStrict }))
}
