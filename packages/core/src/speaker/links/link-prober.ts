import { canonicalAddress, familyOf, type Link, type Membership, type Network } from '@carillon/runtime'
import { localAddressFor } from '@carillon/runtime/unstable'
import { type AnnouncerRunner, layer2Runner } from '../announcers/announcer-runner.ts'

interface LinkProberContext {
  readonly network: Network
  readonly membership: Membership | undefined
  readonly runners: readonly AnnouncerRunner[]
  readonly links: () => readonly Link[]
}

/** The most addresses of one kind that a round probes. */
export const maxTargets = 3
const replyTimeoutMs = 200

/** Finds out by ARP or NDP whether the link to a subnet passes traffic in both directions. */
export class LinkProber {
  readonly #context: LinkProberContext

  constructor(context: LinkProberContext) {
    this.#context = context
  }

  /** The interface in the subnet of an address or prefix, preferably one with a carrier. */
  linkTo(target: string): Link | undefined {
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
    const { network } = this.#context
    const [link, family, members] = [this.linkTo(target), familyOf(target), this.#memberAddresses()]
    const gateways = (network.gateways?.(family) ?? []).filter(gateway => gateway.link === link?.name)
    const table = (await network.neighbours?.().catch(() => [])) ?? []
    const memberMacs = table.flatMap(({ address, mac }) => (members.includes(address) && mac) || [])
    const entries = table
      .filter(
        ({ link: index, state, mac = '' }) =>
          index === link?.index && state !== 'noarp' && !memberMacs.includes(mac),
      )
      .sort((a, b) => Number(b.state === 'reachable') - Number(a.state === 'reachable'))
    return [...new Set([...gateways, ...entries].map(({ address }) => address))]
      .filter(address => familyOf(address) === family && !members.includes(address))
      .slice(0, maxTargets)
  }

  /** Whether any of the addresses replies on the link to `target`. Undefined if this node cannot probe there. */
  async anyReplies(
    target: string,
    addresses: readonly string[],
    waitMs: number = replyTimeoutMs,
  ): Promise<boolean | undefined> {
    const [link, runner] = [this.linkTo(target), layer2Runner(this.#context.runners, target)]
    if (!link || !runner) return undefined
    const replies = await Promise.all(
      addresses.map(address => runner.resolve({ address, interfaces: [link.name], waitMs })),
    )
    return replies.some(Boolean) ? replies.some(answers => answers?.length) : undefined
  }

  #memberAddresses(): readonly string[] {
    return (this.#context.membership?.members() ?? []).flatMap(
      ({ address }) => canonicalAddress(address.replace(/^\[|\]?:\d+$/g, '')) ?? [],
    )
  }
}
