import type { Source } from '@carillon/core'
import { type Logger, type Metrics, type Network, systemClock } from '@carillon/runtime'
import { openTunnel } from '@carillon/sockets/unstable'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { openKernelReconciler } from '../reconciler/open-kernel-reconciler.ts'
import type { RefusalOptions } from '../refusals/kernel-refusal.ts'
import { Egress } from './egress.ts'

/** Options of `openEgress`. */
export interface OpenEgressOptions extends RefusalOptions {
  readonly node: string
  readonly network: Network
  readonly log: Logger
  readonly metrics: Metrics
  readonly source: Source
  readonly except: readonly string[]
  /**
   * Restores the tunnel and rules if another program removes them.
   *
   * @default a private reconciler, which stops when the result is disposed of
   */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

/** Enables egress IPs on this host: Pods of annotated Services use the Service's IP as their source IP. */
export function openEgress({ network, source, ...options }: OpenEgressOptions): Egress {
  return new Egress({
    ...options,
    keeper: options.keeper ?? openKernelReconciler({ log: options.log, metrics: options.metrics }),
    clock: systemClock,
    snapshot: () => source.current(),
    openTunnel,
    async mtuOf(address) {
      await using links = await network.links()
      const all = links.current()
      const link = all.find(({ addresses }) => addresses.some(entry => entry.address === address))
      return link?.mtu ?? 1500
    },
  })
}
