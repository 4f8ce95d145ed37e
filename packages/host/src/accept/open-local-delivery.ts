import type { Source } from '@carillon/core'
import { type Logger, systemClock } from '@carillon/runtime'
import { forgetConnections } from '@carillon/sockets/unstable'
import { tcpProbe } from '../health/probe.ts'
import { runNft } from '../nft/run-nft.ts'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { openKernelReconciler } from '../reconciler/open-kernel-reconciler.ts'
import { DeferredBackend } from './deferred-backend.ts'
import type { DeliveryBackend } from './delivery-backend.ts'
import { ForwardBackend } from './forward/forward.ts'
import { lockHostState } from './host-lock.ts'
import { LocalDelivery } from './local-delivery.ts'
import { holdConnections } from './loopback/held-connections.ts'
import { kernelLoopback } from './loopback/kernel-loopback.ts'
import { LoopbackBackend, type LoopbackOptions } from './loopback/loopback.ts'
import { SourceRangeBackend, type SourceRangeOptions } from './nftables/source-range-backend.ts'
import { guardTable } from './nftables/table-guard.ts'

/** Options of `openLocalDelivery`. */
export interface LocalDeliveryOptions {
  /** The `--accept` mode: `local` adds VIPs to lo; `forward` applies DNAT to the endpoints. */
  readonly how: 'local' | 'forward'
  /** With `forward`: health-check TCP endpoints, and skip the unhealthy ones. */
  readonly checksEndpoints: boolean
  readonly node: string
  readonly gossipPort: number
  readonly source: Source
  readonly log: Logger
  /**
   * With `local`: the kernel removes the addresses from lo at most this long after the process has died. A VIP with a BGP
   * route stays for as long as a router may have that route.
   *
   * @default they stay until the next start, or `removeStaleState`
   */
  readonly lifetimeSeconds?: number
  /**
   * Restores the addresses, sysctls and rules if another program removes them. Pass the same reconciler to
   * `openDirectReturn`, so that the DSR rules are restored first.
   *
   * @default a private reconciler, which stops when the announcers are closed
   */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

/** Options of `openKernelDelivery`. */
export type KernelDeliveryOptions = LocalDeliveryOptions &
  Pick<LoopbackOptions, 'openInThread' | 'openFence' | 'pinned' | 'leased' | 'stallTimeoutMs'> & {
    /** With `local`: this host stays unchanged, and needs no privileges, until a plan has a VIP. */
    readonly isDeferred?: boolean
  }

function createBackend({
  how,
  checksEndpoints,
  node,
  gossipPort,
  source,
  log,
  keeper = openKernelReconciler({ log }),
  ...local
}: KernelDeliveryOptions): DeliveryBackend {
  const common = {
    clock: systemClock,
    log,
    gossipPort,
    load: guardTable(runNft, gossipPort),
    keeper,
    snapshot: () => source.current(),
  }
  if (how === 'forward') {
    const probe = checksEndpoints ? tcpProbe : undefined
    return new ForwardBackend({
      ...common,
      node,
      deleteConnections: forgetConnections,
      hold: holdConnections,
      probe,
    })
  }
  return localBackend({ ...local, ...common, node, loopback: kernelLoopback() })
}

function localBackend(options: LoopbackOptions & SourceRangeOptions): DeliveryBackend {
  const backend = new LoopbackBackend(options)
  // The address of a term has no source ranges, and starting nft would delay the lease's renewals.
  return options.openFence ? backend : new SourceRangeBackend(backend, options)
}

/**
 * Makes this host accept packets for its VIPs. Rejects if this process lacks the privileges, or another
 * speaker has the same gossip port.
 */
export function openLocalDelivery(options: LocalDeliveryOptions): Promise<LocalDelivery> {
  return openKernelDelivery(options)
}

/** `openLocalDelivery` with its internal options. */
export async function openKernelDelivery(options: KernelDeliveryOptions): Promise<LocalDelivery> {
  if (!options.isDeferred) {
    const { backend, lock } = await startLocked(options.gossipPort, () => createBackend(options))
    return new LocalDelivery(backend, lock)
  }
  const backend = createBackend(options)
  const start = async (): Promise<Disposable> => (await startLocked(options.gossipPort, () => backend)).lock
  return new LocalDelivery(new DeferredBackend(backend, start))
}

async function startLocked(
  gossipPort: number,
  create: () => DeliveryBackend,
): Promise<{ readonly backend: DeliveryBackend; readonly lock: Disposable }> {
  const lock = await lockHostState(gossipPort)
  try {
    const backend = create()
    await backend.start()
    return { backend, lock }
  } catch (error) {
    lock[Symbol.dispose]()
    throw error
  }
}

/** The mode `local` on a simulated kernel. */
export async function openSimulatedDelivery(
  options: LoopbackOptions & SourceRangeOptions,
): Promise<LocalDelivery> {
  const backend = localBackend(options)
  await backend.start()
  return new LocalDelivery(backend)
}
