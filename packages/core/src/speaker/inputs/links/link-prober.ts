import type { Plan } from '@carillon/model'
import { interfacesOn } from '@carillon/model/unstable'
import {
  canonicalAddress,
  type Family,
  familyOf,
  type Link,
  type Member,
  type Membership,
  type Neighbour,
  type Network,
} from '@carillon/runtime'
import { localAddressFor } from '@carillon/runtime/unstable'
import { type AnnouncerView, layer2Runner } from '../../feedback.ts'
import { KnownMembers } from '../known-members.ts'

interface LinkProberContext {
  readonly node: string
  readonly plan: () => Plan | undefined
  readonly network: Network
  readonly membership: Membership | undefined
  readonly runners: readonly AnnouncerView[]
  readonly links: () => readonly Link[]
  /** A VIP is answered by a member, so it is no neighbour. */
  readonly isVip?: (address: string) => boolean
}

/** A link that faces the clients of one address family. */
export interface Uplink {
  readonly key: string
  readonly link: Link
  readonly family: Family
  readonly hasGateway: boolean
}

/** The most addresses of one kind that a round probes. */
export const maxTargets = 3
const replyTimeoutMs = 200

/** Finds out by ARP or NDP whether the link to a subnet passes traffic in both directions. */
export class LinkProber {
  readonly #context: LinkProberContext
  readonly #knownMembers = new KnownMembers()

  constructor(context: LinkProberContext) {
    this.#context = context
  }

  /** The link to an address or prefix. */
  linkTo(target: string): Link | undefined {
    return this.subnetLink(target) ?? this.#namedLink(target)
  }

  /** The interface that a VIP names, if it names exactly one. */
  #namedLink(vip: string): Link | undefined {
    const { node, plan, links } = this.#context
    const current = plan()
    const names = current ? interfacesOn(current, vip, node) : []
    if (names === 'all' || names.length !== 1) return undefined
    return links().find(({ name }) => name === names[0])
  }

  /** The interface in the subnet of an address or prefix, preferably one with a carrier. */
  subnetLink(target: string): Link | undefined {
    const [address = ''] = target.split('/')
    const links = this.#context.links().filter(link => localAddressFor(address, [link]))
    return links.find(({ carrier }) => carrier) ?? links[0]
  }

  /** Whether gossip uses the link to an address or prefix, and so detects its failure. */
  carriesGossip(target: string): boolean {
    const link = this.linkTo(target)
    return link !== undefined && this.#memberAddresses().some(address => localAddressFor(address, [link]))
  }

  /** The gateways and the kernel's neighbours on the link to an address, except gossip members. */
  async neighboursOf(target: string): Promise<readonly string[]> {
    const link = this.linkTo(target)
    const family = familyOf(target)
    const entries = await this.#entriesOn(link, family)
    const addresses = [...this.#gatewaysOn(link, family), ...entries.map(({ address }) => address)]
    return [...new Set(addresses)].slice(0, maxTargets)
  }

  /** The link on which the clients of a VIP are: the link to its subnet, or else the link of the default route. */
  uplinkTo(target: string): Uplink | undefined {
    const family = familyOf(target)
    // Not the named interface: `uplinksOf` does not list it, so it would have no result.
    return this.#uplink(this.subnetLink(target) ?? this.#defaultLink(family), family)
  }

  /** The uplinks for VIPs of these families, given this node's subnets that contain VIPs. */
  uplinksOf(subnets: Iterable<string>, families: ReadonlySet<Family>): readonly Uplink[] {
    const uplinks = [...families].flatMap(family => {
      const own = [...subnets].filter(subnet => familyOf(subnet) === family)
      const links = own.length > 0 ? own.map(subnet => this.linkTo(subnet)) : [this.#defaultLink(family)]
      return [...new Set(links)].map(link => this.#uplink(link, family))
    })
    return uplinks.filter(uplink => uplink !== undefined)
  }

  /** The default gateway or, on a link without one, some resolved neighbours. A neighbour on the same switch says nothing about the gateway. */
  async neighboursOn({ link, family, hasGateway }: Uplink): Promise<readonly string[]> {
    if (hasGateway) return this.#gatewaysOn(link, family)
    const resolved = (await this.#entriesOn(link, family)).filter(({ mac }) => mac !== undefined)
    return resolved.slice(0, maxTargets).map(({ address }) => address)
  }

  /** Whether gossip has ever used this address. */
  isMember(address: string): boolean {
    return this.#knownAddresses().has(address)
  }

  /** Call when the members have changed. Gossip forgets a failed member, whose host must still not count as a neighbour. */
  rememberMembers(): void {
    this.#knownMembers.update(this.#context.membership?.members() ?? [])
  }

  #uplink(link: Link | undefined, family: Family): Uplink | undefined {
    return (
      link && {
        key: `${link.name} ${family}`,
        link,
        family,
        hasGateway: this.#gatewaysOn(link, family).length > 0,
      }
    )
  }

  #defaultLink(family: Family): Link | undefined {
    const [gateway] = this.#context.network.gateways?.(family) ?? []
    return this.#context.links().find(({ name }) => name === gateway?.link)
  }

  #gatewaysOn(link: Link | undefined, family: Family): readonly string[] {
    const gateways = (this.#context.network.gateways?.(family) ?? []).filter(
      gateway => gateway.link === link?.name,
    )
    const members = gateways.length > 0 ? this.#knownAddresses() : new Set()
    return gateways
      .map(({ address }) => address)
      .filter(address => !members.has(address) && !this.#context.isVip?.(address))
  }

  /** The kernel's neighbour entries, the reachable ones first. */
  async #entriesOn(link: Link | undefined, family: Family): Promise<readonly Neighbour[]> {
    const table = (await this.#context.network.neighbours?.().catch(() => [])) ?? []
    const members = table.length > 0 ? this.#knownAddresses() : new Set()
    const memberMacs = new Set(table.flatMap(({ address, mac }) => (members.has(address) && mac) || []))
    return table
      .filter(
        entry => entry.link === link?.index && entry.state !== 'noarp' && familyOf(entry.address) === family,
      )
      .filter(
        ({ address, mac = '' }) =>
          !members.has(address) && !memberMacs.has(mac) && !this.#context.isVip?.(address),
      )
      .sort((a, b) => Number(b.state === 'reachable') - Number(a.state === 'reachable'))
  }

  /** Whether any of the addresses replies on the link to `target`. Undefined if this node cannot probe there. */
  anyReplies(
    target: string,
    addresses: readonly string[],
    waitMs: number = replyTimeoutMs,
  ): Promise<boolean | undefined> {
    const family = familyOf(target)
    return this.anyRepliesOn(
      this.linkTo(target),
      addresses.filter(address => familyOf(address) === family),
      waitMs,
    )
  }

  /** `anyReplies`, for a known link. */
  async anyRepliesOn(
    link: Link | undefined,
    addresses: readonly string[],
    waitMs: number,
  ): Promise<boolean | undefined> {
    if (!link) return undefined
    const replies = await Promise.all(
      addresses.map(address =>
        layer2Runner(this.#context.runners, address)?.resolve({ address, interfaces: [link.name], waitMs }),
      ),
    )
    const sent = replies.filter(answers => answers !== undefined)
    // This node could not probe.
    if (sent.length === 0) return undefined
    return sent.some(answers => answers.length > 0)
  }

  #memberAddresses(): readonly string[] {
    return addressesOf(this.#context.membership?.members() ?? [])
  }

  #knownAddresses(): ReadonlySet<string> {
    return new Set([...this.#memberAddresses(), ...addressesOf([...this.#knownMembers.update([])])])
  }
}

const addressesOf = (members: readonly Member[]): readonly string[] =>
  members.flatMap(({ address }) => canonicalAddress(address.replace(/^\[|\]?:\d+$/g, '')) ?? [])
