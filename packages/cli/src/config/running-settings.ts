import type { Source } from '@carillon/core'
import type { Check, HostHealth } from '@carillon/host'
import { type LeasedAddresses, VipRoutes } from '@carillon/host/unstable'
import { systemClock } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import type { SpeakerNode, VipLeases } from '@carillon/speaker/unstable'
import { type ChangingText, isLease } from '../manifests/address-manifests.ts'
import type { RunSettings } from '../run-settings.ts'

/** A source that cannot read its other manifests passes on no change. */
const sourceTimeoutMs = 5000

interface Followed {
  readonly node: SpeakerNode
  readonly source: Source
}

function impliedLayer2Of({ addresses }: RunSettings): ReadonlySet<string> {
  return new Set(addresses?.vips.flatMap(({ address, impliesLayer2 }) => (impliesLayer2 ? address : [])))
}

/** The VIPs, checks, hooks and routes of a running node, which a reload replaces. As text, it is the manifests of the VIPs. */
export class RunningSettings implements ChangingText {
  readonly #health: HostHealth
  readonly #leases: LeasedAddresses | undefined
  readonly #followed: Promise<Followed>
  readonly #vipLeases: VipLeases
  /** See `SpeakerOptions`. */
  impliedLayer2: ReadonlySet<string>
  #settings: RunSettings
  #routes: VipRoutes | undefined
  #onFollow = (_: Followed): void => {}
  #changed = (): void => {}

  constructor(
    settings: RunSettings,
    health: HostHealth,
    leases: LeasedAddresses | undefined,
    vipLeases: VipLeases,
  ) {
    this.#vipLeases = vipLeases
    vipLeases.replace(settings.leased)
    this.#settings = settings
    this.impliedLayer2 = impliedLayer2Of(settings)
    this.#health = health
    this.#leases = leases
    this.#followed = new Promise(resolve => {
      this.#onFollow = resolve
    })
  }

  /** The configured health checks, and a check for the lease of each leased VIP. */
  static checksOf({ checks, leased }: RunSettings, vipLeases: VipLeases): readonly Check[] {
    return [...checks, ...leased.map(address => vipLeases.checkFor(address))]
  }

  /** The VIPs that may get routes. */
  get routedVips(): readonly string[] {
    const vips = this.#settings.addresses?.vips ?? []
    return vips.flatMap(({ address, prefixLength, interfaces, routes }) =>
      (prefixLength && interfaces) || routes?.length ? address : [],
    )
  }

  read(): string {
    return this.#settings.addresses?.text(this.#leases?.current) ?? ''
  }

  watch(changed: () => void): void {
    this.#changed = changed
    this.#leases?.watch(changed)
  }

  /** Call once the node has started. */
  follow(node: SpeakerNode, source: Source): void {
    const { delivery, speaker } = node
    // With `forward`, the VIP is no local address, and so cannot be the source of a route.
    if (delivery && this.#settings.accept === 'local')
      this.#routes = new VipRoutes({
        clock: systemClock,
        delivery,
        links: () => speaker.links,
        report: node.refusalReporter(),
      })
    this.#setRoutes()
    this.#onFollow({ node, source })
  }

  #setRoutes(): void {
    this.#routes?.set(this.#settings.addresses?.vips.filter(({ address }) => !isLease(address)) ?? [])
  }

  /** New checks and hooks start before the VIPs change, and old ones stop afterwards. */
  async apply(next: RunSettings): Promise<void> {
    const { node, source } = await this.#followed
    const stopOldChecks = await this.#health.replace(RunningSettings.checksOf(next, this.#vipLeases))
    const stopOldHooks = node.hooks.replace(next.hooks)
    const endOldLeases = this.#vipLeases.replace(next.leased)
    const before = this.read()
    this.#settings = next
    this.impliedLayer2 = impliedLayer2Of(next)
    if (this.read() !== before) {
      const isRead = new Promise(resolve => source.events.once('snapshot:changed', resolve))
      this.#changed()
      await within(systemClock, sourceTimeoutMs, isRead)
      node.speaker.replan()
    }
    this.#setRoutes()
    stopOldChecks()
    stopOldHooks()
    endOldLeases()
    node.cluster?.join(next.gossip.join)
  }

  /** Removes the routes. */
  async close(): Promise<void> {
    await this.#routes?.[Symbol.asyncDispose]()
  }
}
