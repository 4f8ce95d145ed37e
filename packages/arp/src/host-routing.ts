import { type AddressBytes, type Clock, type Link, type Network, parseAddress } from '@carillon/runtime'
import { areInOneSubnet } from '@carillon/runtime/unstable'

/** The settings have no change events, and are needed for each frame of a burst. */
const cacheMs = 1000

/** The routing settings of this host that affect its announcements. */
export class HostRouting {
  readonly #network: Network
  readonly #clock: Clock
  readonly #forwards = new Map<string, boolean>()
  #gateways: ReturnType<NonNullable<Network['gateways']>> | undefined
  #expiresAt = 0

  constructor(network: Network, clock: Clock) {
    this.#network = network
    this.#clock = clock
  }

  /** The default gateway of an interface, if a subnet of the interface contains both that gateway and the IPv4 address. */
  gatewayFor({ name, addresses }: Link, vip: AddressBytes): AddressBytes | undefined {
    this.#expire()
    this.#gateways ??= this.#network.gateways?.(4) ?? []
    const found = this.#gateways.find(({ link }) => link === name)
    if (!found) return undefined
    const gateway = parseAddress(found.address)
    const isShared = addresses.some(
      ({ address, prefixLength }) =>
        !address.includes(':') &&
        [gateway, vip].every(other => areInOneSubnet(parseAddress(address), other, prefixLength)),
    )
    return isShared ? gateway : undefined
  }

  forwardsIpv6({ name }: Link): boolean {
    this.#expire()
    const forwards = this.#forwards.get(name) ?? this.#network.forwardsIpv6?.(name) ?? false
    this.#forwards.set(name, forwards)
    return forwards
  }

  #expire(): void {
    if (this.#clock.now() < this.#expiresAt) return
    this.#expiresAt = this.#clock.now() + cacheMs
    this.#gateways = undefined
    this.#forwards.clear()
  }
}
