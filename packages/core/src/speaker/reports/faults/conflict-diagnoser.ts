import type { AddressAnswer, AddressConflict, AddressQuery } from '@carillon/model'
import { hostOf } from '@carillon/model/unstable'
import { canonicalAddress, type Membership, type Neighbour } from '@carillon/runtime'
import type { ConflictDiagnosis } from '../../feedback.ts'
import type { Messages } from '../../messages.ts'
import { uniqueNodeIpAdvice } from '../eligibility/ineligible-reason.ts'

interface ConflictDiagnoserContext {
  readonly node: string
  readonly messages: Messages
  /** See `Messages.originOf`. */
  readonly originOf: (address: string) => string
  readonly membership: Membership | undefined
  /** Calls `Announcer.resolve` of the announcer that handles the address. */
  readonly resolve: (query: AddressQuery) => Promise<readonly AddressAnswer[] | undefined>
  /** Returns the kernel's neighbour table. */
  readonly neighbours?: () => Promise<readonly Neighbour[] | undefined>
}

type Host = readonly [name: string, at: string]

/** Timeout for the ARP or NDP reply of a host. */
const replyTimeoutMs = 200

/** Maximum number of hosts probed per lookup. Each costs one request. */
const maxProbedHosts = 32

const keysDiffer = ['uses different gossip keys', 'gossipKey'] as const

/** The explanation for each reason why gossip rejects a host's messages (`Membership.refusalOf`), and the option to correct. */
const rejections: Readonly<Record<string, readonly [why: string, option: 'gossipKey' | 'gossipLabel']>> = {
  noKeyFits: keysDiffer,
  plaintextRefused: keysDiffer,
  encryptedRefused: keysDiffer,
  wrongLabel: ['uses a different gossip label', 'gossipLabel'],
}

/**
 * Identifies the other device in an address conflict, and explains the conflict.
 *
 * A conflict event carries only a MAC address. That may belong to a cluster host that gossip cannot reach, in
 * which case the cause is a split brain and the fix is in the firewall or the gossip keys. To tell such a
 * host from a foreign device, this class resolves the gossip IPs of all known hosts and compares the MAC
 * addresses. A host that receives nothing does not reply, so its MAC address is remembered from when it joined.
 */
export class ConflictDiagnoser implements Disposable {
  readonly #context: ConflictDiagnoserContext
  /** The last gossip address of every member seen so far. */
  readonly #hosts = new Map<string, string>()
  /** The MAC address of each member on the local segments, by name. */
  readonly #macs = new Map<string, string>()
  /** Cached lookups by MAC address and interface, because one device may conflict on thousands of addresses. */
  readonly #lookups = new Map<string, Promise<Host | undefined>>()

  constructor(context: ConflictDiagnoserContext) {
    this.#context = context
    context.membership?.events.on('membership:changed', this.#membersChanged)
  }

  readonly #membersChanged = (): void => {
    this.#lookups.clear()
    this.#recordHosts()
    this.#recordMacs().catch(() => {})
  }

  async #recordMacs(): Promise<void> {
    const { membership, neighbours } = this.#context
    const missing = [...(membership?.alive() ?? [])].flatMap(name => {
      const at = this.#hosts.get(name)
      return at === undefined || this.#macs.has(name) ? [] : [[name, at] as const]
    })
    if (missing.length === 0) return
    const table = new Map((await neighbours?.())?.map(({ address, mac }) => [address, mac]))
    for (const [name, at] of missing) {
      const mac = table.get(hostOf(at))
      if (mac !== undefined) this.#macs.set(name, mac)
    }
  }

  #recordHosts(): void {
    const { node, membership } = this.#context
    for (const { name, address } of membership?.members() ?? [])
      if (name !== node) this.#hosts.set(name, address)
  }

  /** Describes a conflict on an address that `owner` announces. `owner` may be this node or a peer. */
  async diagnose(
    { address, mac, interface: via, isLeft }: AddressConflict,
    owner: string,
  ): Promise<ConflictDiagnosis> {
    const host = await this.#hostOf(mac, via)
    const { node, membership } = this.#context
    const device = `${mac} on ${via}`
    const describe = (other: string): string =>
      isLeft ? `${address} is held by ${other}` : `${address} is announced by "${owner}" and by ${other}`
    const [sameIpNode] = membership?.sameAddress ?? []
    if (!host && sameIpNode !== undefined) {
      return {
        message: `${describe(device)}: "${node}" and "${sameIpNode}" registered with the same IP and cannot reach each other`,
        ...(isLeft && { leftTo: mac }),
        advice: uniqueNodeIpAdvice,
      }
    }
    if (!host) {
      return {
        message: isLeft
          ? `${describe(device)}: "${owner}" is isolated and cannot tell whether that device is a node`
          : `${address}, which node "${owner}" announces, is also used by ${device}`,
        ...(isLeft && { leftTo: mac }),
        advice: this.#unknownDeviceAdvice(address, isLeft === true),
      }
    }
    const [name, at] = host
    const { message, advice } = this.#explain(name, at)
    return {
      on: name,
      message: `${describe(`"${name}"`)}, which ${message}`,
      ...(isLeft && { leftTo: name }),
      advice,
    }
  }

  /**
   * The advice for a MAC address that matches no host. The device may still be an unreachable peer, because a
   * lookup finds a peer only on the link of its gossip IP: a firewall's WAN interface has another MAC address.
   */
  #unknownDeviceAdvice(address: string, isIsolated: boolean): string {
    const removal = `remove the address from that device or from ${this.#context.originOf(address)}`
    const alive = this.#context.membership?.alive()
    const hasUnreachablePeer = [...this.#hosts.keys()].some(name => !alive?.has(name))
    if (!isIsolated && !hasUnreachablePeer) return removal
    return `if that device is an unreachable node, restore gossip with that node; otherwise ${removal}`
  }

  #explain(name: string, at: string): { readonly message: string; readonly advice: string } {
    const { node, membership, messages } = this.#context
    if (membership?.alive()?.has(name))
      return {
        message: 'elects different owners',
        advice: messages.advice.ownersDiffer([name, node]),
      }
    const rejection = rejections[membership?.refusalOf?.(hostOf(at)) ?? '']
    if (rejection)
      return { message: rejection[0], advice: `use the same ${messages.option(rejection[1])} on both hosts` }
    const port = /:(\d+)$/.exec(at)?.[1] ?? '7946'
    return {
      message: `has no gossip connection with ${node}`,
      advice: messages.advice.gossipBlocked(port, [hostOf(at), node]),
    }
  }

  #hostOf(mac: string, via: string): Promise<Host | undefined> {
    const key = `${mac} ${via}`
    const known = this.#lookups.get(key)
    if (known) return known
    const lookup = this.#find(mac, via)
    this.#lookups.set(key, lookup)
    // Do not cache a miss: the host may reply later.
    void lookup.then(host => !host && this.#lookups.delete(key))
    return lookup
  }

  /** Finds the cluster host with this MAC address. */
  async #find(mac: string, via: string): Promise<Host | undefined> {
    const { membership, resolve } = this.#context
    this.#recordHosts()
    await this.#recordMacs().catch(() => {})
    // Every probe is a broadcast, and many nodes may have conflicts at the same time.
    const remembered = [...this.#hosts].find(([name]) => this.#macs.get(name) === mac)
    if (remembered) return remembered
    const known = [...this.#hosts.values()].map(hostOf)
    // A seed that never joined has no node name, so its IP serves as the name.
    const seeds = (membership?.unanswered?.() ?? []).filter(at => !known.includes(hostOf(at)))
    const all = [...this.#hosts, ...seeds.map(at => [hostOf(at), at] as const)]
    const targets = all.flatMap(([name, at]) => {
      const address = canonicalAddress(hostOf(at))
      return address === undefined ? [] : [{ name, at, address }]
    })
    // Successive lookups thereby reach all hosts of a large cluster.
    targets.sort((a, b) => Number(this.#macs.has(a.name)) - Number(this.#macs.has(b.name)))
    const answers = await Promise.all(
      targets.slice(0, maxProbedHosts).map(async ({ name, at, address }) => {
        const found = await resolve({ address, interfaces: [via], waitMs: replyTimeoutMs })
        if (found?.[0]) this.#macs.set(name, found[0].mac)
        return found?.some(answer => answer.mac === mac) ? ([name, at] as const) : undefined
      }),
    )
    return answers.find(found => found !== undefined)
  }

  [Symbol.dispose](): void {
    this.#context.membership?.events.off('membership:changed', this.#membersChanged)
  }
}
