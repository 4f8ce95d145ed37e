import { type Clock, formatAddress, type Link, maskAddress, parseAddress } from '@carillon/runtime'
import { publishRouteSources, setVipRoute, type VipRoute, vipRouteSeconds } from '@carillon/sockets/unstable'
import type { KernelRefusal, ReportRefusals } from '../../refusals/kernel-refusal.ts'
import type { LocalDelivery } from '../local-delivery.ts'

/** The routes that belong to a VIP. */
export interface RoutedVip {
  readonly address: string
  /** The VIP's subnet gets a route on `interfaces`, unless the host has an address of its own there. */
  readonly prefixLength?: number | undefined
  /** Set if the VIP is announced by BGP. */
  readonly bgp?: object | undefined
  readonly interfaces?: readonly string[] | undefined
  readonly routes?: readonly Omit<VipRoute, 'vip'>[] | undefined
}

interface RouteKernel {
  readonly setVipRoute: typeof setVipRoute
  readonly publishRouteSources: typeof publishRouteSources
}

const systemKernel: RouteKernel = { setVipRoute, publishRouteSources }

interface VipRoutesOptions {
  readonly clock: Clock
  readonly delivery: Pick<LocalDelivery, 'isSetUp' | 'events'>
  /** See `InterfaceVips.isPending`. Call `update` when the result has changed. */
  readonly awaitsInterface: (address: string) => boolean
  readonly links: () => readonly Link[]
  readonly report: ReportRefusals
  /** @default the kernel of this host */
  readonly kernel?: RouteKernel
}

const subnetOf = (address: string, length: number): string =>
  `${formatAddress(maskAddress(parseAddress(address), length))}/${length}`

const refusal = (address: string, cause: string): KernelRefusal => ({
  feature: 'routes',
  cause,
  addresses: [address],
})

/** The kernel refuses a route whose gateway has no route yet, so the routes without a gateway come first. */
const inKernelOrder = (routes: ReadonlyMap<string, VipRoute>): ReadonlyMap<string, VipRoute> =>
  new Map([...routes].sort(([, a], [, b]) => Number(a.via !== undefined) - Number(b.via !== undefined)))

/** Keeps the routes of the VIPs that this host accepts. It adds them again periodically, which renews and restores them. */
export class VipRoutes implements AsyncDisposable {
  readonly #options: VipRoutesOptions
  #vips: readonly RoutedVip[] = []
  /** By their JSON text. */
  #added: ReadonlyMap<string, VipRoute> = new Map()
  #passes: Promise<void> = Promise.resolve()
  #isQueued = false
  #cancel: (() => void) | undefined

  constructor(options: VipRoutesOptions) {
    this.#options = options
    options.delivery.events.on('acceptance:changed', () => this.update())
  }

  set(vips: readonly RoutedVip[]): void {
    this.#vips = vips.filter(
      ({ prefixLength, routes = [] }) => prefixLength !== undefined || routes.length > 0,
    )
    this.update()
  }

  update(): void {
    if (this.#isQueued) return
    this.#isQueued = true
    this.#passes = this.#passes.then(() => this.#pass())
  }

  /** The subnet of a VIP if this host has no route to it otherwise. */
  #missingSubnet({ address, prefixLength }: RoutedVip): string | undefined {
    const size = parseAddress(address).length
    if (prefixLength === undefined || prefixLength === 8 * size || address.startsWith('fe80:'))
      return undefined
    const subnet = subnetOf(address, prefixLength)
    const isInside = (own: string): boolean =>
      parseAddress(own).length === size && subnetOf(own, prefixLength) === subnet
    const links = this.#options.links().filter(({ name }) => name !== 'lo')
    return links.some(link => link.addresses.some(own => isInside(own.address))) ? undefined : subnet
  }

  #needsRoutes({ address, bgp }: RoutedVip): boolean {
    const { delivery, awaitsInterface } = this.#options
    if (!delivery.isSetUp(address)) return false
    // Every next hop of a routed VIP needs the routes, but only the owner has the VIP on its interface.
    if (bgp || !awaitsInterface(address)) return true
    // With earlier routes, `masquerade` and ARP would use the IP of another interface. Existing routes stay
    // during a handover.
    return [...this.#added.values()].some(route => route.vip === address)
  }

  async #pass(): Promise<void> {
    this.#isQueued = false
    this.#cancel?.()
    const { clock, report, kernel = systemKernel } = this.#options
    const refusals: KernelRefusal[] = []
    const wanted = new Map<string, VipRoute>()
    for (const vip of this.#vips.filter(vip => this.#needsRoutes(vip))) {
      const { address, interfaces = [], routes = [] } = vip
      const subnet = this.#missingSubnet(vip)
      if (subnet !== undefined && interfaces.length === 0)
        refusals.push(
          refusal(
            address,
            `no interface is in the subnet ${subnet}, so it has no route: name the interface of the VIP`,
          ),
        )
      const connected = subnet === undefined ? [] : interfaces.map(name => ({ to: subnet, interface: name }))
      for (const route of [...connected, ...routes])
        wanted.set(JSON.stringify([address, route]), { ...route, vip: address })
    }
    // An IPv4 route may have left with its VIP, and an IPv6 route expires anyway.
    for (const [key, route] of [...this.#added].reverse())
      if (!wanted.has(key)) await kernel.setVipRoute(route, false).catch(() => {})
    const hadRoutes = this.#added.size > 0
    this.#added = inKernelOrder(wanted)
    for (const route of this.#added.values())
      await kernel
        .setVipRoute(route, true)
        .catch((error: Error) => refusals.push(refusal(route.vip, error.message)))
    // Gossip must not send from these VIPs.
    if (hadRoutes || wanted.size > 0)
      kernel.publishRouteSources(new Set(Array.from(wanted.values(), ({ vip }) => vip)))
    report(refusals)
    if (this.#vips.length > 0) this.#cancel = clock.after((1000 * vipRouteSeconds) / 3, () => this.update())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.set([])
    await this.#passes
  }
}
