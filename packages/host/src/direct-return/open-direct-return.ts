import type { Source, Speaker } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { decodeNodeMetadata, hostOf } from '@carillon/model/unstable'
import { type Logger, type Membership, type Network, systemClock } from '@carillon/runtime'
import { openTunnel } from '@carillon/sockets/unstable'
import type { LocalDelivery } from '../accept/local-delivery.ts'
import { holdConnections } from '../accept/loopback/held-connections.ts'
import { addressesOf } from '../peer-endpoints.ts'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { openKernelReconciler } from '../reconciler/open-kernel-reconciler.ts'
import { DirectReturn, type DirectReturnOptions } from './direct-return.ts'
import { inspectHost } from './host-inspector.ts'

/** Options of `openDirectReturn`. */
export interface OpenDirectReturnOptions
  extends Pick<DirectReturnOptions, 'node' | 'which' | 'metrics' | 'reportRefusals'> {
  readonly network: Network
  readonly log: Logger
  readonly source: Source
  /** Absent: this is the only node. */
  readonly membership?: Membership
  /**
   * For standalone hosts: the local delivery that health-checks endpoints. With it, node addresses come from
   * gossip instead of Node objects.
   */
  readonly acceptance?: Pick<LocalDelivery, 'isFailed' | 'events'>
  /**
   * Restores the tunnels and rules if another program removes them. Pass the same reconciler to
   * `openLocalDelivery`, so that the DSR rules are restored first.
   *
   * @default a private reconciler, which stops when the result is disposed of
   */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

/** Enables direct server return (DSR): this host replies directly for its own Pods, and tunnels packets for remote Pods. */
export async function openDirectReturn(
  speaker: Pick<Speaker, 'events'> & Partial<Pick<Speaker, 'faults'>>,
  { network, source, membership, acceptance, ...options }: OpenDirectReturnOptions,
): Promise<DirectReturn> {
  const links = await network.links()
  /** A sole survivor takes over the VIPs before gossip has declared its peers dead. */
  let planned: Plan['nodes'] | undefined
  const isGivenUp = (name: string): boolean =>
    membership?.standing() === 'isolated' && planned?.get(name)?.alive !== true
  const direct = new DirectReturn({
    ...options,
    keeper: options.keeper ?? openKernelReconciler({ log: options.log }),
    clock: systemClock,
    snapshot: () => source.current(),
    nodes: () =>
      acceptance
        ? new Map((membership?.members() ?? []).map(({ name, address }) => [name, hostOf(address)]))
        : addressesOf(source.current().nodes),
    links,
    speakers: () =>
      new Map([
        ...(membership?.members() ?? []).flatMap(({ name, liveness, meta }) =>
          (liveness === 'alive' || liveness === 'suspect') && !isGivenUp(name)
            ? [[name, decodeNodeMetadata(meta)?.direct === true] as const]
            : [],
        ),
        [options.node, true] as const,
      ]),
    openTunnel,
    cluster: {
      ...(membership && { membership }),
      faults: speaker.faults,
      inspector: mesh => inspectHost({ clock: systemClock, network, links }, mesh),
    },
    ...(acceptance ? { isFailed: endpoint => acceptance.isFailed(endpoint) } : { hold: holdConnections }),
  })
  const update = (): void => void direct.update()
  speaker.events.on('plan:changed', plan => {
    planned = plan.nodes
    void direct.update(plan)
  })
  source.events.on('snapshot:changed', update)
  membership?.events.on('membership:changed', update)
  membership?.events.on('meta:changed', update)
  acceptance?.events.on('acceptance:changed', update)
  links.changed(update)
  return direct
}
