import type { Speaker } from '@carillon/core'
import type { Plan, Snapshot } from '@carillon/model'
import {
  CarillonError,
  type Clock,
  canonicalAddress,
  familyOf,
  type Gauge,
  type Link,
  type Logger,
  type Metrics,
} from '@carillon/runtime'
import { hasEbpfDataPlane } from '@carillon/runtime/unstable'
import type { MarkedTable, Tunnel, TunnelOptions } from '@carillon/sockets'
import { tunnelMask } from '@carillon/sockets/unstable'
import { EventEmitter } from 'eventemitter3'
import { slicesByService } from '../accept/targets.ts'
import { CoalescingTask } from '../coalescing-task.ts'
import { type RunNft, runNft } from '../nft/run-nft.ts'
import { addressesOf, peerEndpoints, tunnelOverhead } from '../peer-endpoints.ts'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import type { RefusalOptions } from '../refusals/kernel-refusal.ts'
import { type EgressPod, type EgressPods, type EgressState, egressPods } from './egress-pods.ts'
import {
  closedTunnel,
  egressPresenceCheck,
  egressRules,
  egressTableName,
  listEgressTable,
  noEgressRules,
  packetsIn,
} from './egress-rules.ts'
import { tunnelDevice, tunnelPort } from './tunnel.ts'

const id = 7946
/** The rules expire after `validSeconds` unless this process reloads them, which it does every `refreshMs`. */
const validSeconds = 60
const refreshMs = 20_000
const retryMs = 2000
/** New Pods and failovers wait for the cooldown after a load, which is slow on a busy node. */
const maxCooldownMs = 1000
/** Highest firewall mark for a node. Higher marks select routing tables. */
const maxMark = 4000
/** A Pod that sends nothing for this long, not even replies to kubelet probes, is reported as `unseen`. */
const silentMs = 60_000

/** Options of `Egress`. */
export interface EgressOptions extends RefusalOptions {
  readonly node: string
  readonly snapshot: () => Snapshot
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: Metrics
  /** Additional destination prefixes that are exempt from SNAT. */
  readonly except: readonly string[]
  /** The MTU of the local interface that has this address. */
  readonly mtuOf: (address: string) => Promise<number>
  readonly openTunnel: (options: TunnelOptions) => Promise<Tunnel>
  readonly load?: RunNft
  /** Restores the tunnel and rules if another program removes them. Absent: only the periodic reload restores the rules. */
  readonly keeper?: Pick<KernelReconciler, 'add'>
}

/** Events of `Egress`. */
export interface EgressEvents {
  /** An attempt to apply the rules has finished, including a periodic reload. `status` reports any error. */
  'egress:settled': () => void
}

/** Uses a Service's IP as the source IP (SNAT) of its Pods' outbound connections, on whichever node the Pods run. */
export class Egress implements Disposable {
  readonly events: EventEmitter<EgressEvents> = new EventEmitter()
  readonly #options: EgressOptions
  readonly #load: RunNft
  #links = (): readonly Link[] => []
  #tunnel: Tunnel | undefined
  /** This node's tunnel address. */
  #address: string | undefined
  #registration: Disposable | undefined
  /** For each local Pod IP, the time since which no packet has been seen. Undefined once a packet has been seen. */
  readonly #silentSince = new Map<string, number | undefined>()
  #wanted: EgressPods = { pods: [], refused: new Map() }
  /** The rules in the kernel. Undefined if unknown: an earlier process may have left some. */
  #loaded: string | undefined
  readonly #task: CoalescingTask
  /** Forces a reload of unchanged rules, which are about to expire or were removed. */
  #needsReload = false
  #cancel: (() => void) | undefined
  #closed = false
  readonly #gauge: Gauge
  /** The gauge's current label sets. */
  #counted = new Map<string, { readonly service: string; readonly ip: string }>()

  constructor(options: EgressOptions) {
    this.#options = options
    this.#load = options.load ?? runNft
    this.#task = new CoalescingTask({
      clock: options.clock,
      retryMs,
      maxCooldownMs,
      work: () => this.#apply(),
      log: options.log,
      failureMessage: 'cannot set up the egress IPs; retrying',
      done: () => this.#done(),
    })
    this.#gauge = options.metrics.gauge(
      'carillon_egress_pods',
      'Pods on this node that use the IP of their Service as their egress IP',
      ['service', 'ip'],
    )
  }

  /** Subscribes to a speaker's plans. While its links show Calico's eBPF data plane, this node has no egress rules. */
  follow(speaker: Pick<Speaker, 'events'> & Partial<Pick<Speaker, 'links'>>): void {
    this.#links = () => speaker.links ?? []
    speaker.events.on('plan:changed', plan => this.planned(plan))
  }

  planned(plan: Pick<Plan, 'services'>): void {
    this.#wanted = egressPods(this.#options.snapshot(), plan)
    this.#updateGauge()
    void this.#task.update()
  }

  /** The Pods for which this node writes rules. With an eBPF data plane, rules would break all their outbound connections. */
  #activePods(): readonly EgressPod[] {
    return hasEbpfDataPlane(this.#links()) ? [] : this.#wanted.pods
  }

  #updateGauge(): void {
    const counts = new Map<string, number>()
    const labels = new Map<string, { readonly service: string; readonly ip: string }>()
    for (const { service, source: ip, node, owner } of this.#activePods()) {
      if (node !== this.#options.node || owner === undefined) continue
      const key = `${service} ${ip}`
      labels.set(key, { service, ip })
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
    for (const [key, labelSet] of this.#counted) if (!labels.has(key)) this.#gauge.remove(labelSet)
    for (const [key, labelSet] of labels) this.#gauge.set(counts.get(key) ?? 0, labelSet)
    this.#counted = labels
  }

  /** The egress IP of each Pod, and any failures. */
  status(): EgressState {
    const { clock } = this.#options
    const { error } = this.#task
    const unseen = this.#wanted.pods.filter(({ address }) => {
      const since = this.#silentSince.get(address)
      return since !== undefined && clock.now() - since > silentMs
    })
    return {
      ...this.#wanted,
      ...(error && { error }),
      unseen: new Set(unseen.map(({ address }) => address)),
    }
  }

  /** Removes the rules and the tunnel. Use when no other speaker will start on this host. */
  async remove(): Promise<void> {
    this[Symbol.dispose]()
    await this.#task.idle()
    await this.#load(noEgressRules).catch(() => undefined)
    await this.#tunnel?.[Symbol.asyncDispose]()
    this.#tunnel = undefined
  }

  /** Leaves the rules in place for the next process. They expire if none starts. */
  [Symbol.dispose](): void {
    this.#closed = true
    this.#task[Symbol.dispose]()
    this.#cancel?.()
    this.#registration?.[Symbol.dispose]()
  }

  #done(): void {
    this.#cancel?.()
    if (this.#closed) return
    // Without rules, the refresh notices that an eBPF data plane is gone.
    if (this.#loaded || this.#wanted.pods.length > 0)
      this.#cancel = this.#options.clock.after(refreshMs, () => void this.#refresh())
    const cause = this.#task.lastingError?.message
    const addresses = (): readonly string[] => [...new Set(this.#wanted.pods.map(({ source }) => source))]
    this.#options.reportRefusals?.(
      cause === undefined ? [] : [{ feature: 'egress IPs', cause, addresses: addresses() }],
    )
    this.events.emit('egress:settled')
  }

  /** Reloads the rules even if they are unchanged. */
  #refresh(): Promise<void> {
    this.#needsReload = true
    this.#updateGauge()
    return this.#task.update()
  }

  async #apply(): Promise<void> {
    const { node, snapshot, except } = this.#options
    const pods = this.#activePods()
    if (pods.length === 0 && this.#loaded === '') return
    const { nodes } = snapshot()
    const addresses = addressesOf(nodes)
    const local = addresses.get(node)
    if (local === undefined)
      throw new CarillonError('HOST_REFUSES', `the Node ${node} has no InternalIP`, { node })
    if (this.#tunnel && this.#address !== local) {
      this.#registration?.[Symbol.dispose]()
      await this.#tunnel[Symbol.asyncDispose]()
      this.#tunnel = undefined
      this.#loaded = undefined
    }
    this.#address = local
    if (!this.#tunnel) {
      await this.#load(closedTunnel).catch(() => undefined)
      const mtu = (await this.#options.mtuOf(local)) - tunnelOverhead[familyOf(local)]
      this.#tunnel = await this.#options.openTunnel({
        name: tunnelDevice,
        id,
        port: tunnelPort,
        address: local,
        mtu,
      })
      this.#registration = this.#register(this.#tunnel)
    }
    if (pods.length === 0) {
      this.#registration?.[Symbol.dispose]()
      await this.#load(noEgressRules)
      await this.#tunnel[Symbol.asyncDispose]()
      this.#tunnel = undefined
      this.#loaded = ''
      this.#silentSince.clear()
      return
    }
    /** Peers that need a tunnel: holders of local Pods' egress IPs, and nodes whose Pods use an egress IP of this node. */
    const needed = new Set(
      pods.flatMap(pod => (pod.node === node ? (pod.owner ?? []) : pod.owner === node ? pod.node : [])),
    )
    const peers = peerEndpoints(addresses, node).filter(
      ({ name, mark }) => needed.has(name) && mark <= maxMark,
    )
    const tables = await this.#tablesOf(this.#tunnel)
    const inside = [
      ...except,
      ...nodes.flatMap(({ spec, status }) => [
        ...(spec.podCIDRs ?? []),
        ...status.addresses.flatMap(({ type, address }) =>
          type === 'Hostname' ? [] : (canonicalAddress(address) ?? []),
        ),
      ]),
      ...snapshot().services.flatMap(service =>
        service.spec.clusterIPs.flatMap(ip => canonicalAddress(ip) ?? []),
      ),
      // API servers need not run on a Node.
      ...(slicesByService(snapshot()).get('default/kubernetes') ?? []).flatMap(({ endpoints }) =>
        endpoints.flatMap(({ addresses }) => addresses.flatMap(ip => canonicalAddress(ip) ?? [])),
      ),
    ]
    const rules = egressRules({
      node,
      pods,
      marks: new Map(peers.map(({ name, mark }) => [name, mark])),
      tables: new Map(tables.map(({ source, mark }) => [source, mark])),
      inside: [...new Set(inside)],
      nodeAddresses: [...addresses.values()],
      validSeconds,
    })
    if (rules === this.#loaded && !this.#needsReload) return
    if (rules !== this.#loaded) {
      await this.#tunnel.setTables?.(tables)
      await this.#tunnel.set(peers)
    }
    if (this.#loaded) await this.#readPacketCounters()
    await this.#load(rules)
    this.#loaded = rules
    this.#needsReload = false
  }

  /** The local egress IPs that policy routing sends to a table other than `main`. */
  async #tablesOf(tunnel: Tunnel): Promise<readonly (MarkedTable & { readonly source: string })[]> {
    const { node } = this.#options
    const sources = new Set(this.#wanted.pods.flatMap(({ owner, source }) => (owner === node ? source : [])))
    const found: (MarkedTable & { readonly source: string })[] = []
    const tables: number[] = []
    for (const source of [...sources].sort()) {
      const table = await tunnel.tableFor?.(source)
      if (table === undefined) continue
      if (!tables.includes(table)) tables.push(table)
      found.push({ source, table, mark: tunnelMask - tables.indexOf(table) })
    }
    return found
  }

  /** Records which local Pods' packets have reached the rules, to detect a CNI plugin that bypasses netfilter. */
  async #readPacketCounters(): Promise<void> {
    const packets = packetsIn(await this.#load(listEgressTable).catch(() => ''))
    const own = this.#wanted.pods.filter(({ node }) => node === this.#options.node)
    const addresses = new Set(own.map(({ address }) => address))
    for (const address of this.#silentSince.keys())
      if (!addresses.has(address)) this.#silentSince.delete(address)
    for (const address of addresses) {
      if ((packets.get(address) ?? 0) > 0) this.#silentSince.set(address, undefined)
      else if (!this.#silentSince.has(address)) this.#silentSince.set(address, this.#options.clock.now())
    }
  }

  /** Queries the kernel. Events cannot tell: they may be dropped, and each reload also deletes the table. */
  #hasRules(): Promise<boolean> {
    return this.#load(egressPresenceCheck).then(
      () => true,
      () => false,
    )
  }

  #register(tunnel: Tunnel): Disposable | undefined {
    if (this.#closed) return undefined
    return this.#options.keeper?.add({
      name: 'the rules and routes for egress',
      isHit: change =>
        (change.kind === 'table' && change.of === egressTableName) || (tunnel.isHit?.(change) ?? false),
      look: async () => {
        await this.#task.idle()
        const missing = (await tunnel.renew?.()) ?? 0
        if (!this.#loaded || (await this.#hasRules())) return missing
        this.#task.skipCooldown()
        await this.#refresh()
        return missing + 1
      },
    })
  }
}
