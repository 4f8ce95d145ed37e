import type { Speaker } from '@carillon/core'
import type { DirectReturn } from '@carillon/host/direct-return'
import type { Egress } from '@carillon/host/egress'
import type { VipHooks } from '@carillon/host/unstable'
import type { Clock } from '@carillon/runtime'
import type { GossipMembership } from './gossip-membership.ts'
import { drainRoutes, handOver } from './hand-over.ts'
import type { HealthChecks } from './options.ts'

/** The components of a node that start and stop in a fixed order. */
export interface NodeParts {
  readonly speaker: Speaker
  readonly cluster: GossipMembership | undefined
  readonly health: Required<HealthChecks>
  readonly hooks: VipHooks
  readonly egress: Egress | undefined
  readonly direct: DirectReturn | undefined
}

/** Options of `Lifecycle.close`. */
export interface CloseOptions {
  /** See `Shutdown.restarts`. Has no effect after `drainRoutes`. */
  readonly restart?: boolean | undefined
  /** Whether to remove a feature's kernel state, because no later process will adopt it. @default always */
  readonly isUnused?: (feature: 'egress' | 'direct-return') => Promise<boolean>
  /** Closes the caller's own resources. Runs after the handover, alongside the release hooks. */
  readonly cleanUp?: () => Promise<unknown>
}

/** Starts and stops a node. */
export interface Lifecycle {
  /** Resolves once the health checks have results, this node has joined, and its first plan is active. */
  start(): Promise<void>
  /** The first step of `close`, for callers that put a deadline on the other steps. */
  drainRoutes(options?: Pick<CloseOptions, 'restart'>): Promise<void>
  /** Drains the BGP routes, hands the VIPs over, runs the release hooks, and closes everything. */
  close(options?: CloseOptions): Promise<void>
  /** Withdraws everything without a handover. Routers drop the routes at once, even with graceful restart. */
  abort(): Promise<void>
}

export function lifecycleOf(
  { speaker, cluster, health, hooks, egress, direct }: NodeParts,
  clock: Clock,
  isHostStopping: () => Promise<boolean> = async () => false,
): Lifecycle {
  let drained: Promise<boolean> | undefined

  /** Resolves to whether routers keep the routes for a restart. */
  function drain({ restart = false }: CloseOptions = {}): Promise<boolean> {
    drained ??= drainRoutes(speaker, isHostStopping, restart, clock)
    return drained
  }

  async function stop(
    withdraw: () => Promise<void>,
    { isUnused = async () => true, cleanUp }: CloseOptions = {},
  ): Promise<void> {
    // These parts must not react to the departure of this node.
    for (const part of [health, hooks, egress, direct]) part?.[Symbol.dispose]()
    await withdraw()
    await Promise.allSettled([
      hooks.releaseAll(),
      egress && isUnused('egress').then(async is => is && egress.remove()),
      direct && isUnused('direct-return').then(async is => is && direct.remove()),
      cluster?.[Symbol.asyncDispose](),
      cleanUp?.(),
    ])
  }

  return {
    async start() {
      await health.start()
      await speaker.start()
    },
    async drainRoutes(options) {
      await drain(options)
    },
    async close(options) {
      const areRoutesKept = await drain(options)
      // The traffic of those routes still needs the rules, which the next process adopts.
      const kept = areRoutesKept && { isUnused: async () => false }
      await stop(() => handOver(speaker, cluster, isHostStopping, clock), { ...options, ...kept })
    },
    abort: () =>
      stop(() => {
        speaker.prepareShutdown({ hostStops: true })
        return speaker.close()
      }),
  }
}
