import { Speaker } from '@carillon/core'
import { type KernelReconciler, openKernelReconciler, reconcileRoutes } from '@carillon/host'
import type { LocalDelivery } from '@carillon/host/accept'
import type { DirectReturn } from '@carillon/host/direct-return'
import {
  acceptInThread,
  KernelFaults,
  openKernelDelivery,
  openSimulatedDelivery,
  type ReportRefusals,
  reportUnmatchedSelectors,
  usualGossipPort,
  usualLifetimeSeconds,
  VipHooks,
} from '@carillon/host/unstable'
import type { AnnouncerContext, Plan } from '@carillon/model'
import { systemClock } from '@carillon/runtime'
import { platformOf, RunQueueDelay } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { ownReport } from '../queries/own-report.ts'
import { Reports } from '../queries/reports.ts'
import { RouteFailures, routesOf } from '../queries/route-failures.ts'
import { GossipMembership } from './gossip-membership.ts'
import { checkGossipPortFree } from './gossip-port.ts'
import { type Lifecycle, lifecycleOf, type NodeParts } from './lifecycle.ts'
import { nodeHealth } from './node-health.ts'
import type { GossipSettings, NodeOptions } from './options.ts'
import { keepSelfChecked } from './self-checks.ts'
import { withStallDetection } from './stall-detection.ts'

/** A speaker with everything that it needs on its host. */
export interface SpeakerNode extends NodeParts, Lifecycle {
  readonly reconciler: KernelReconciler
  readonly delivery: LocalDelivery | undefined
  /** Returns a function by which one more feature reports what the kernel refuses. */
  readonly refusalReporter: () => ReportRefusals
  /** Both query the peers, and answer the peers' queries. */
  readonly reports: Reports
  readonly routeFailures: RouteFailures
}

/**
 * The composition root: assembles a node for `createSpeaker`, `holdAddress`, `carillon run` and the DaemonSet, without starting it.
 * Rejects if gossip lacks a key or its port is in use, or this process lacks the privileges for `accept`.
 */
export async function openNode(options: NodeOptions): Promise<SpeakerNode> {
  const { node, log, metrics, network = systemNetwork(), clock = systemClock, random = Math.random } = options
  const faults = new KernelFaults()
  const reconciler = openKernelReconciler({ log, metrics, reportRefusals: faults.reporter() })
  const isSystem = network.threadModule !== undefined
  const context = {
    node,
    log,
    metrics,
    clock,
    random,
    network: isSystem ? reconcileRoutes(network, reconciler, { reportRefusals: faults.reporter() }) : network,
  }
  const cluster = options.gossip && (await prepareGossip(options.gossip, context, options.stallTimeoutMs))
  let delivery: LocalDelivery | undefined
  let parts: NodeParts
  try {
    if (options.gossip) await checkGossipPortFree(context.network, options.gossip.bind)
    delivery = await openDelivery(options, context, reconciler, faults)
    parts = await openParts(options, context, cluster, delivery, reconciler, faults)
  } catch (error) {
    await Promise.allSettled([cluster?.[Symbol.asyncDispose](), delivery?.close()])
    throw error
  }
  const queries = { node, clock, metrics, channel: cluster }
  return {
    ...parts,
    ...lifecycleOf(parts, clock, options.isHostStopping),
    reconciler,
    delivery,
    refusalReporter: () => faults.reporter(),
    reports: new Reports({ ...queries, own: ownReport(parts.speaker, cluster) }),
    routeFailures: new RouteFailures({ ...queries, routes: routesOf(parts.speaker) }),
  }
}

async function prepareGossip(
  settings: GossipSettings,
  context: AnnouncerContext,
  stallTimeoutMs: number | undefined,
): Promise<GossipMembership> {
  const { network, clock } = context
  // The waits of the real process say nothing about injected time.
  const schedstat = clock === systemClock ? undefined : (platformOf(network)?.schedstat ?? (() => ''))
  const startDelayMs = (): number => new RunQueueDelay(clock, schedstat).totalMs
  return GossipMembership.prepare({ ...settings, ...context, startDelayMs, stallTimeoutMs })
}

async function openParts(
  options: NodeOptions,
  context: AnnouncerContext,
  cluster: GossipMembership | undefined,
  delivery: LocalDelivery | undefined,
  keeper: KernelReconciler,
  faults: KernelFaults,
): Promise<NodeParts> {
  const { sticky, directReturn: which, hooks = { onMove: [], onRelease: [] }, roles, ...rest } = options
  const { stallTimeoutMs, keepsBgpTimers } = options
  const announcers = options.announcers.map(create =>
    stallTimeoutMs ? withStallDetection(create, stallTimeoutMs, keepsBgpTimers) : create,
  )
  const health = nodeHealth(options, context.clock, delivery, faults.reporter())
  const prepareChecks = async (plan: Plan): Promise<void> =>
    delivery && options.health && keepSelfChecked(plan, context.node, health, delivery)
  const speaker = new Speaker({
    claims: externalClaimSettings(options),
    ...rest,
    ...context,
    health,
    announcers: [...announcers, ...(delivery?.announcers ?? [])],
    directReturn: which !== undefined,
    prepare: plan =>
      Promise.all([
        delivery?.prepare(plan),
        prepareChecks(plan),
        options.prepare?.(plan),
        direct?.prepare(plan),
      ]),
    ...(delivery && { delivery }),
    ...(cluster && { membership: cluster }),
    ...(cluster && sticky && { sticky: cluster }),
  })
  delivery?.follow(speaker)
  speaker.events.on('plan:changed', plan => void prepareChecks(plan))
  faults.follow(speaker)
  const { node, network, clock, log, metrics } = context
  const host = { node, network, log, metrics, keeper, source: options.source }
  const egress =
    options.egress &&
    (await import('@carillon/host/egress')).openEgress({
      ...host,
      ...options.egress,
      reportRefusals: faults.reporter(),
    })
  egress?.follow(speaker)
  const direct: DirectReturn | undefined =
    which &&
    (await (
      await import('@carillon/host/direct-return')
    ).openDirectReturn(speaker, {
      ...host,
      which,
      reportRefusals: faults.reporter(),
      ...(cluster && { membership: cluster }),
      ...(delivery && { acceptance: delivery }),
    }))
  const vipHooks = new VipHooks(speaker, hooks, {
    clock,
    log,
    roles,
    delivery,
    isHandover: from => isInContact(cluster, from),
  })
  reportUnmatchedSelectors(speaker, () => ({ 'health check': health.checks, hook: vipHooks.selectors }))
  return { speaker, cluster, health, egress, direct, hooks: vipHooks }
}

/** Only the hooks of a node claim its VIPs, so a node that has none, and cannot get any by a reload, has nothing to forget. */
function externalClaimSettings({ hooks, roles }: NodeOptions): NonNullable<NodeOptions['claims']> {
  if (!roles) return { areExplicit: true, earlier: hooks?.onMove.length ? undefined : new Map() }
  const claimed = roles.earlier.flatMap(({ address, claimedAt }) =>
    claimedAt === undefined ? [] : [[address, new Date(claimedAt)] as const],
  )
  return { areExplicit: true, earlier: new Map(claimed) }
}

/** Whether a peer is alive or has left on purpose, and this node is sure of that. */
function isInContact(cluster: GossipMembership | undefined, peer: string): boolean {
  const liveness = cluster?.members().find(({ name }) => name === peer)?.liveness
  return cluster?.standing() === 'confirmed' && (liveness === 'alive' || liveness === 'left')
}

async function openDelivery(
  { accept, gossip, source, stallTimeoutMs, keepsBgpTimers }: NodeOptions,
  context: AnnouncerContext,
  keeper: KernelReconciler,
  faults: KernelFaults,
): Promise<LocalDelivery | undefined> {
  if (!accept) return undefined
  const { node, network, clock, log } = context
  const common = {
    node,
    openInThread: acceptInThread(context),
    lifetimeSeconds: usualLifetimeSeconds,
    // With BFD and a long hold time, a router's graceful restart begins only at the stall timeout. So the whole retention follows it.
    stallTimeoutMs: keepsBgpTimers ? undefined : stallTimeoutMs,
    gossipPort: gossip?.bind.port ?? usualGossipPort,
    checksEndpoints: false,
    log,
    ...accept,
    openFence: accept.openFence?.(faults.reporter()),
  }
  const platform = platformOf(network)
  if (!platform) return openKernelDelivery({ ...common, source, keeper })
  const { loopback, runNft } = platform
  return openSimulatedDelivery({ ...common, loopback, clock, load: runNft, snapshot: () => source.current() })
}
