import { isDeepStrictEqual } from 'node:util'
import type { Source } from '@carillon/core'
import type { Check, HostHealth } from '@carillon/host'
import {
  type DhcpAddresses,
  InterfaceVips,
  StaleReplyFilter,
  selects,
  VipRoutes,
  withHostLock,
} from '@carillon/host/unstable'
import { type Logger, systemClock } from '@carillon/runtime'
import { sameMap, within } from '@carillon/runtime/unstable'
import { interfaceVipKernel, staleFilterKernel } from '@carillon/sockets/unstable'
import type { QuorumLeases, SpeakerNode } from '@carillon/speaker/unstable'
import type { RunSettings } from './run-settings.ts'
import { hostListsOf } from './settings.ts'
import { type ChangingObjects, objectsOf, servicesOf } from './source.ts'
import { isFromDhcp } from './vip-text.ts'

/** A source that cannot read its other manifests passes on no change. */
const sourceTimeoutMs = 5000
const staleFilterTimeoutMs = 1000

interface Followed {
  readonly node: SpeakerNode
  readonly source: Source
}

const allLeasedOf = ({ vips = [] }: RunSettings): readonly string[] =>
  vips.flatMap(({ address, lease }) => (lease ? address : []))

const namedHostsOf = (settings: RunSettings): readonly string[] =>
  hostListsOf(settings).flatMap(({ names }) => names)

/** The VIPs, checks, hooks and routes of a running node, which a reload replaces. */
export class RunningSettings implements ChangingObjects {
  readonly #health: HostHealth
  readonly #dhcp: DhcpAddresses | undefined
  readonly #followed: Promise<Followed>
  readonly #quorumLeases: QuorumLeases
  /** See `SpeakerOptions`. */
  namedHosts: readonly string[]
  #settings: RunSettings
  #objects: readonly object[] = []
  /** The inputs of `#objects`. */
  #builtFrom:
    | { readonly settings: RunSettings; readonly leases: ReadonlyMap<string, string> | undefined }
    | undefined
  #onInterfaces: InterfaceVips | undefined
  #staleFilter: StaleReplyFilter | undefined
  #routes: VipRoutes | undefined
  #onFollow = (_: Followed): void => {}
  #changed = (): void => {}

  constructor(
    settings: RunSettings,
    health: HostHealth,
    dhcp: DhcpAddresses | undefined,
    quorumLeases: QuorumLeases,
  ) {
    this.#quorumLeases = quorumLeases
    quorumLeases.replace(settings.leased, allLeasedOf(settings))
    this.#settings = settings
    this.namedHosts = namedHostsOf(settings)
    this.#health = health
    this.#dhcp = dhcp
    this.#followed = new Promise(resolve => {
      this.#onFollow = resolve
    })
  }

  /** The configured health checks, and a check for the quorum lease of each leased VIP. A leased VIP has its own copy of each check. */
  static checksOf({ checks, leased, vips = [] }: RunSettings, quorumLeases: QuorumLeases): readonly Check[] {
    const services = servicesOf(vips)
    const adapted = checks.flatMap(check => {
      const guarded = leased.filter(address =>
        selects(check, { address, services: [services.get(address) ?? ''] }),
      )
      if (guarded.length === 0) return check
      const copies = guarded.map(address => quorumLeases.adapt(check, address))
      const isGeneral = check.address === undefined && check.service === undefined
      const id = check.id === undefined ? {} : { id: `except ${guarded} ${check.id}` }
      return isGeneral ? [...copies, { ...check, ...id, except: guarded }] : copies
    })
    return [...adapted, ...leased.map(address => quorumLeases.checkFor(address))]
  }

  get settings(): RunSettings {
    return this.#settings
  }

  /** The VIPs that may get routes. */
  get routedVips(): readonly string[] {
    const vips = this.#settings.vips ?? []
    return vips.flatMap(({ address, prefixLength, interfaces, routes }) =>
      (prefixLength && interfaces) || routes?.length ? address : [],
    )
  }

  read(): readonly object[] {
    const settings = this.#settings
    const leases = this.#dhcp?.current
    // The source reads every 30 s, and building the objects of many VIPs would dominate an idle host's CPU time.
    if (this.#builtFrom?.settings === settings && sameMap(this.#builtFrom.leases, leases))
      return this.#objects

    const objects = objectsOf(settings, leases)
    if (!isDeepStrictEqual(objects, this.#objects)) this.#objects = objects
    this.#builtFrom = { settings, leases }
    return this.#objects
  }

  watch(changed: () => void): void {
    this.#changed = changed
    this.#dhcp?.watch(changed)
  }

  /** Call once the node has started. */
  follow(node: SpeakerNode, source: Source, log: Logger): void {
    const { delivery, speaker } = node
    const clock = systemClock
    const gossipPort = this.#settings.gossip.bind.port
    const kernel = interfaceVipKernel(gossipPort)
    // With `forward`, the VIP is no local address, and so cannot be the source of a route.
    if (delivery && this.#settings.accept === 'local') {
      this.#routes = new VipRoutes({
        clock,
        delivery,
        awaitsInterface: address => this.#onInterfaces?.isPending(address) === true,
        links: () => speaker.links,
        report: node.refusalReporter(),
      })
      this.#onInterfaces = new InterfaceVips({
        clock,
        log,
        speaker,
        kernel,
        report: node.refusalReporter(),
        onAdded: () => this.#routes?.update(),
      })
    }
    // The killed process may have had other settings, so every host checks.
    this.#staleFilter = new StaleReplyFilter({
      clock,
      withLock: action => withHostLock(gossipPort, action),
      kernel: staleFilterKernel(gossipPort),
      removeUnused: family =>
        this.#onInterfaces?.removeUnusedFilter(family) ?? kernel.setReplyFilter([], family),
    })
    this.#setKernelState()
    this.#onFollow({ node, source })
  }

  /** See `InterfaceVips.filterFailure`. */
  get replyFilterFailure(): string | undefined {
    return this.#onInterfaces?.filterFailure
  }

  #setKernelState(): void {
    const vips = this.#settings.vips?.filter(({ address }) => !isFromDhcp(address)) ?? []
    this.#routes?.set(vips)
    this.#onInterfaces?.set(
      vips.flatMap(({ address, onInterface, interfaces = [] }) =>
        onInterface ? interfaces.map(name => ({ address, interface: name })) : [],
      ),
    )
  }

  /** New checks and hooks start before the VIPs change, and old ones stop afterwards. */
  async apply(next: RunSettings): Promise<void> {
    const { node, source } = await this.#followed
    const stopOldChecks = await this.#health.replace(RunningSettings.checksOf(next, this.#quorumLeases))
    const stopOldHooks = node.hooks.replace(next.hooks)
    const endOldQuorumLeases = this.#quorumLeases.replace(next.leased, allLeasedOf(next))
    const before = this.read()
    this.#settings = next
    this.namedHosts = namedHostsOf(next)
    let isRead: Promise<unknown> = Promise.resolve()
    if (this.read() !== before) {
      isRead = new Promise(resolve => source.events.once('snapshot:changed', resolve))
      this.#changed()
      await within(systemClock, sourceTimeoutMs, isRead)
    }
    node.speaker.replan()
    this.#setKernelState()
    stopOldChecks()
    stopOldHooks()
    endOldQuorumLeases(isRead)
    node.cluster?.join(next.gossip.join)
  }

  /** Removes the routes, and the VIPs from their interfaces. */
  async close(): Promise<void> {
    await this.#onInterfaces?.[Symbol.asyncDispose]()
    await this.#routes?.[Symbol.asyncDispose]()
    // nftables may wait for another program's transaction, and a filter that stays expires.
    if (this.#staleFilter)
      await within(systemClock, staleFilterTimeoutMs, this.#staleFilter[Symbol.asyncDispose]())
  }
}
