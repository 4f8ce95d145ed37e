import { type Counter, familyOf, type Link, type Metrics, noMetrics } from '@carillon/runtime'
import type { Tunnel, TunnelOptions } from '@carillon/sockets'
import { tunnelPort } from '../egress/tunnel.ts'
import { type RunNft, runNft } from '../nft/run-nft.ts'
import { tunnelOverhead } from '../peer-endpoints.ts'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { resourceIds } from '../reconciler/managed-resource.ts'
import { type CounterName, type NodeRulesOptions, nodeChains, peerElements } from './rules/node-rules.ts'
import { Ruleset, type UpdateOptions } from './rules/ruleset.ts'
import { directTable, type RulesPart } from './rules/syntax.ts'
import type { VipRules } from './rules/vip-rules.ts'
import { deviceMtu, type Mesh, tunnelKinds, tunnels } from './tunnels.ts'

/** How a `DataPlane` reaches the kernel. */
export interface DataPlaneOptions {
  readonly openTunnel: (options: TunnelOptions) => Promise<Tunnel>
  readonly load?: RunNft
  /** Keeps open connections alive during a firewall reload. Absent if local delivery already does so. */
  readonly hold?: () => AsyncDisposable
  /** Restores the tunnels and rules if another program removes them. Absent: nothing is restored. */
  readonly keeper?: Pick<KernelReconciler, 'add'>
  /** @default no metrics */
  readonly metrics?: Metrics
}

/** Serialises the repairs of a `DataPlane` with its updates. */
export interface Updates {
  /** Resolves when the current update has finished. */
  idle(): Promise<void>
  /** Whether another update follows the current one. */
  readonly isPending: boolean
  /** Resolves after the next update. */
  update(): Promise<void>
}

const counterPollIntervalMs = 60_000
/** This many new connections without any completed handshake are unlikely to be only port scans. */
const minUnansweredConnections = 3

/** The kernel state of DSR: the tunnels and the nftables rules. */
export class DataPlane implements Disposable {
  readonly ruleset: Ruleset
  /** No client has responded to this node's replies, so the network probably drops them. */
  areRepliesDropped = false
  readonly #options: DataPlaneOptions
  readonly #updates: Updates
  readonly #metrics: Readonly<Record<'detours' | 'drops' | 'resets', Counter>>
  #tunnels: readonly Tunnel[] = []
  #mesh: Mesh | undefined
  #node: { readonly key: string; readonly mesh: Mesh; readonly rules: RulesPart } | undefined
  #registrations: readonly Disposable[] = []
  #held: AsyncDisposable | undefined
  #counted: Readonly<Record<CounterName, number>> | undefined
  #closed = false

  constructor(options: DataPlaneOptions, updates: Updates) {
    const { load = runNft, metrics = noMetrics } = options
    this.#options = options
    this.#updates = updates
    this.ruleset = new Ruleset(load, () => updates.isPending)
    this.#metrics = {
      detours: metrics.counter(
        'carillon_dsr_detour_packets_total',
        'DSR packets that this node passed on because another node may have their connection',
      ),
      drops: metrics.counter(
        'carillon_dsr_dropped_packets_total',
        'DSR packets that this node dropped because it found no node with their connection',
      ),
      resets: metrics.counter(
        'carillon_dsr_resets_total',
        'DSR connections that were reset because no node has them',
      ),
    }
  }

  /** The nodes that the tunnels connect. Undefined while there are no tunnels. */
  get mesh(): Mesh | undefined {
    return this.#mesh
  }

  /** Creates the tunnels, or updates their peers. */
  async connect(mesh: Mesh): Promise<void> {
    if (mesh === this.#mesh) return
    if (this.#mesh && this.#mesh.address !== mesh.address) await this.clear()
    if (this.#tunnels.length === 0) await this.#open(mesh.address)
    for (const tunnel of this.#tunnels) await tunnel.set([...mesh.peers.values()])
    this.#mesh = mesh
  }

  /** Resolves to false if the update was interrupted. */
  async load(
    mesh: Mesh,
    links: readonly Link[],
    state: Pick<NodeRulesOptions, 'search' | 'expires'>,
    vips: ReadonlyMap<string, VipRules>,
    how: UpdateOptions,
  ): Promise<boolean> {
    const underlay = links.find(({ addresses }) => addresses.some(({ address }) => address === mesh.address))
    const options: Omit<NodeRulesOptions, 'mesh'> = {
      links: links.map(({ name }) => name),
      mtu: (underlay?.mtu ?? 1500) - tunnelOverhead[familyOf(mesh.address)],
      ...state,
      hasEgressHook: await this.ruleset.hasEgressHook(),
    }
    const key = JSON.stringify(options)
    if (this.#node?.key !== key || this.#node.mesh !== mesh) {
      const elements = this.#node?.mesh === mesh ? this.#node.rules.elements : peerElements(mesh)
      this.#node = { key, mesh, rules: { chains: nodeChains({ ...options, mesh }), elements } }
    }
    return await this.ruleset.update(this.#node.rules, vips, how)
  }

  /** Removes the rules and tunnels. */
  async clear(): Promise<void> {
    this.#unregister()
    await this.#held?.[Symbol.asyncDispose]()
    this.#held = undefined
    await this.ruleset.remove()
    for (const tunnel of this.#tunnels) await tunnel[Symbol.asyncDispose]()
    this.#tunnels = []
    this.#mesh = undefined
  }

  async #open(address: string): Promise<void> {
    const { openTunnel, keeper, hold } = this.#options
    const opened: Tunnel[] = []
    for (const kind of tunnelKinds) {
      const { device: name, id, range: unmarked } = tunnels[kind]
      opened.push(await openTunnel({ name, id, port: tunnelPort, address, mtu: deviceMtu, unmarked }))
    }
    this.#tunnels = opened
    if (this.#closed) return
    this.#held = hold?.()
    if (!keeper) return
    this.#registrations = [
      ...opened.map(tunnel =>
        keeper.add({
          name: 'the tunnels for direct return',
          isHit: change => tunnel.isHit?.(change) ?? false,
          look: async () => {
            const missing = (await tunnel.renew?.()) ?? 0
            if (missing > 0) await this.#reload()
            return missing
          },
        }),
      ),
      keeper.add({
        id: resourceIds.directReturnRules,
        name: 'the rules for direct return',
        // Removals are reported by kernel events; the poll is for the counters.
        checkMs: counterPollIntervalMs,
        isHit: ({ kind, of }) => kind === 'table' && of === directTable,
        look: () => this.#reconcile(),
      }),
    ]
  }

  /** Reloads the rules if another program has removed them, and otherwise reads the counters. */
  async #reconcile(): Promise<number> {
    await this.#updates.idle()
    if (!this.#mesh) return 0
    const counters = await this.ruleset.counters().catch(async (error: unknown) => {
      // An update may have removed the rules between two runs of nft.
      await this.#updates.idle()
      if (this.#mesh) throw error
    })
    if (!this.#mesh) return 0
    if (counters) this.#count(counters)
    else await this.#reload()
    return counters ? 0 : 1
  }

  /** Forces a reload. Also needed for a recreated tunnel, because rules refer to devices by index. */
  #reload(): Promise<void> {
    this.ruleset.invalidate()
    return this.#updates.update()
  }

  #count(now: Readonly<Record<CounterName, number>>): void {
    const before = this.#counted
    this.#counted = now
    // Rewriting all rules resets the counters.
    const since = (name: CounterName): number =>
      now[name] - (before && before[name] <= now[name] ? before[name] : 0)
    if (since('heard') > 0) this.areRepliesDropped = false
    else if (since('opened') >= minUnansweredConnections) this.areRepliesDropped = true
    this.#metrics.detours.inc({}, since('detours'))
    this.#metrics.drops.inc({}, since('drops'))
    this.#metrics.resets.inc({}, since('resets'))
  }

  #unregister(): void {
    for (const registration of this.#registrations) registration[Symbol.dispose]()
    this.#registrations = []
  }

  /** Leaves the rules and tunnels in place. */
  [Symbol.dispose](): void {
    this.#closed = true
    void this.#held?.[Symbol.asyncDispose]()
    this.#unregister()
  }
}
