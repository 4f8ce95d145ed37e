import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { CarillonError, familyOf, formatAddress, parseAddress } from '@carillon/runtime'
import { type ErrorContext, errorOf } from './failure.ts'
import type { KernelChange } from './kernel-changes.ts'
import { native } from './native.ts'
import { type Dump, dump } from './netlink/dump.ts'
import { exchange } from './netlink/exchange.ts'
import { addLinkAddress } from './netlink/link-address.ts'
import { linkRequest, removeLink, setLooseRpFilter, setUp } from './netlink/link-request.ts'
import { addMarkRule, type MarkRule, readMark, removeMarkRule, rulesRequest } from './netlink/mark-rule.ts'
import { kinds } from './netlink/message.ts'
import { addRoute, forwardLookupRequest, putRoute, removeRoute, tableOf } from './netlink/route.ts'
import { mainTable } from './netlink/rule.ts'
import { addVxlan, putVtep, type RemoteVtep, readVxlan } from './netlink/vxlan.ts'

const families = [4, 6] as const
const defaultPrefix = { 4: '0.0.0.0/0', 6: '::/0' } as const
const context: ErrorContext = { operation: 'tunnel to other hosts (rtnetlink)', needs: 'CAP_NET_ADMIN' }
/**
 * The device's IPv4 address. With any rp_filter enabled, the kernel drops packets that arrive on an interface
 * without an IPv4 address.
 */
const ownAddress = '169.254.79.46'
/**
 * Base of the IPv4 next hops (169.254.48.0), to which a peer's mark is added. Next hops are local to each
 * host, since only their MAC addresses appear on the wire.
 */
const firstNextHop = 0xa9fe_3000
/** Number of next hop addresses per tunnel. */
const nextHops = 0x1000
/** Priority of the policy rules, ahead of the host's rules and those of most CNI plugins. */
const priority = 794
/** A peer's routing table is this base plus its mark. */
const firstTable = 794_600

/** The bits of the packet mark (fwmark) that select the tunnel peer. */
export const tunnelMask = 0xfff

/** A remote host of a tunnel. */
export interface TunnelPeer {
  readonly address: string
  /** Packets with this fwmark are routed to the peer. From 1 to 4095, within `tunnelMask`. */
  readonly mark: number
}

/** A policy rule that routes packets with an fwmark by a specific table. */
export interface MarkedTable {
  /** As in `TunnelPeer`. */
  readonly mark: number
  readonly table: number
}

/** Options of `openTunnel`. */
export interface TunnelOptions {
  /** Name of the device. */
  readonly name: string
  /** The VXLAN network identifier (VNI) and UDP port. Must be the same on all hosts. */
  readonly id: number
  readonly port: number
  /** This host's underlay address. */
  readonly address: string
  /** MTU of the device. */
  readonly mtu: number
  /**
   * If set, the tunnel has no routes or policy rules, and nftables rules select a peer by its next hop (see
   * `nextHopTo`). The value, from 2 to 8, selects the tunnel's range of next hops.
   */
  readonly unmarked?: number
}

/** A VXLAN overlay to other hosts. The fwmark of a packet selects the peer. */
export interface Tunnel extends AsyncDisposable {
  /** Replaces the set of peers. */
  set(peers: readonly TunnelPeer[]): Promise<void>
  /** Replaces the additional fwmark rules. */
  setTables?(tables: readonly MarkedTable[]): Promise<void>
  /**
   * The routing table that would forward a packet with this source address from the tunnel. Undefined for the
   * main table or if there is no route.
   */
  tableFor?(source: string): Promise<number | undefined>
  /** Whether a kernel change may have affected the tunnel. */
  isHit?(change: KernelChange): boolean
  /** Restores the state that other programs have removed or changed, and resolves to the number of repairs. */
  renew?(): Promise<number>
}

/** Errors meaning that an object already exists, or is already removed. */
const alreadyDone: ReadonlySet<string> = new Set(['EEXIST', 'ENOENT', 'ESRCH'])

/** Errors of IPv6 requests when IPv6 is disabled or unsupported. Real errors with these codes would also fail the IPv4 requests. */
const ipv6Disabled: ReadonlySet<string> = new Set(['EACCES', 'EINVAL', 'ENODEV', 'EAFNOSUPPORT', 'ENOTSUP'])

/** Derives the MAC and IPv6 link-local address of a host's device from its underlay address, so that all hosts agree on them. */
function deviceOf(address: string): { readonly mac: Uint8Array; readonly linkLocal: Uint8Array } {
  const digest = createHash('sha256').update(address).digest()
  const linkLocal = new Uint8Array(16)
  linkLocal.set([0xfe, 0x80])
  linkLocal.set(digest.subarray(0, 8), 8)
  return { mac: Uint8Array.of(2, ...digest.subarray(0, 5)), linkLocal }
}

/** The MAC address of the tunnel devices of the host with this underlay address. */
export const tunnelMacOf = (address: string): Uint8Array => deviceOf(address).mac

/** The IPv4 address at `position` in a tunnel's range of next hops. */
function hopAt(position: number, tunnel = 0): Uint8Array {
  const nextHop = new Uint8Array(4)
  new DataView(nextHop.buffer).setUint32(0, firstNextHop + tunnel * nextHops + position)
  return nextHop
}

function vtepOf({ address, mark }: TunnelPeer, tunnel?: number): RemoteVtep {
  const { mac, linkLocal } = deviceOf(address)
  return { mac, nextHops: [hopAt(mark, tunnel), linkLocal], host: parseAddress(address) }
}

/** The next hop through which nftables rules forward packets of `family` to a peer of an unmarked tunnel. */
export const nextHopTo = (peer: TunnelPeer, family: 4 | 6, tunnel: number): string =>
  formatAddress(vtepOf(peer, tunnel).nextHops[family === 4 ? 0 : 1])

function send(step: string, request: Uint8Array, each?: Dump['each']): Promise<void> {
  return dump(native(), { protocol: 0, request, context, step, each })
}

/** Sends a request and ignores the tolerated errors. Resolves to whether the request succeeded. */
async function sendTolerantly(step: string, request: Uint8Array, family: 4 | 6 = 4): Promise<boolean> {
  const error = await errorOf(send(step, request))
  if (error && !alreadyDone.has(error.code) && !(family === 6 && ipv6Disabled.has(error.code))) throw error
  return !error
}

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0

/** The properties of an existing interface that decide whether it may be reused or removed. */
interface ExistingDevice {
  /** Whether Carillon created the interface: it is a VXLAN device whose MAC address is derived from its local address. */
  readonly isOwn: boolean
  /** Undefined unless it is a VXLAN device. */
  readonly mac: Uint8Array | undefined
}

async function inspectDevice(index: number): Promise<ExistingDevice> {
  let vxlan: ReturnType<typeof readVxlan>
  await send('read the device', linkRequest(index), message => {
    vxlan ??= readVxlan(message)
  })
  const isOwn = vxlan !== undefined && sameBytes(vxlan.mac, deviceOf(formatAddress(vxlan.local)).mac)
  return { isOwn, mac: vxlan?.mac }
}

const rulesOf = (mark: number, table: number = firstTable + mark): readonly MarkRule[] =>
  families.map(family => ({ family, priority, mark, mask: tunnelMask, table }))

/** Documentation addresses, used only as the destination of route lookups. */
const lookupDestination = { 4: '192.0.2.1', 6: '2001:db8::1' } as const

class KernelTunnel implements Tunnel {
  readonly #options: TunnelOptions
  #link = 0
  /** The installed peers by mark. The value is undefined for rules left by a previous process. */
  readonly #peers = new Map<number, TunnelPeer | undefined>()
  #tables: readonly MarkedTable[] = []
  #queue: Promise<unknown> = Promise.resolve()

  constructor(options: TunnelOptions) {
    this.#options = options
  }

  async open(): Promise<void> {
    await this.#putDevice()
    if (this.#options.unmarked) return
    for (const family of families)
      await send('list the policy rules', rulesRequest(family), message => {
        const mark = readMark(message, priority, tunnelMask)
        if (mark !== undefined) this.#peers.set(mark, undefined)
      })
  }

  /** Creates or repairs the device, and resolves to the number of repairs. */
  async #putDevice(): Promise<number> {
    const { name, address } = this.#options
    const { mac, linkLocal } = deviceOf(address)
    const device = addVxlan({ ...this.#options, local: parseAddress(address), mac })
    const create = (): Promise<boolean> => sendTolerantly(`create the VXLAN device ${name}`, device)
    let isNew = await create()
    if (!isNew && (await this.#removeOutdatedDevice(mac))) isNew = await create()
    this.#link = native().interfaceIndex(name)
    await sendTolerantly(`bring ${name} up`, setUp(this.#link, this.#options.mtu))
    const added = [
      await sendTolerantly(`add an address to ${name}`, this.#ownAddress()),
      await sendTolerantly(`add an address to ${name}`, addLinkAddress(this.#link, linkLocal, 64), 6),
      await this.#ensureLooseRpFilter(),
    ]
    return isNew ? 1 : added.filter(Boolean).length
  }

  /**
   * Removes the existing device if its MAC address is outdated, as after a change of this host's address, and resolves to
   * whether it did. Throws `EEXIST` if another program created the device.
   */
  async #removeOutdatedDevice(wanted: Uint8Array): Promise<boolean> {
    const { name } = this.#options
    const index = native().interfaceIndex(name)
    const { isOwn, mac } = await inspectDevice(index)
    if (mac && sameBytes(mac, wanted)) return false
    if (!isOwn && index !== this.#link)
      throw new CarillonError(
        'EEXIST',
        `the interface ${name} exists, and Carillon did not create it: rename or remove the interface`,
        { interface: name },
      )
    await sendTolerantly('remove the device', removeLink(index))
    return true
  }

  /** The request that adds the device's IPv4 address. In an unmarked tunnel, its /20 prefix puts the next hops on-link. */
  #ownAddress(): Uint8Array {
    const { unmarked } = this.#options
    return unmarked
      ? addLinkAddress(this.#link, hopAt(nextHops - 2, unmarked), 20)
      : addLinkAddress(this.#link, parseAddress(ownAddress), 32)
  }

  /** Ensures loose rp_filter. udev applies the host's default to new interfaces, and that may be strict. */
  async #ensureLooseRpFilter(): Promise<boolean> {
    const path = `/proc/sys/net/ipv4/conf/${this.#options.name}/rp_filter`
    if (readFileSync(path, 'utf8').trim() === '2') return false
    await send(`set rp_filter of ${this.#options.name}`, setLooseRpFilter(this.#link))
    return true
  }

  setTables(tables: readonly MarkedTable[]): Promise<void> {
    return this.#enqueue(async () => {
      for (const { mark, table } of this.#tables)
        if (!tables.some(other => other.mark === mark && other.table === table)) await this.#removeRules(mark)
      // A previous process may have left different rules for these marks.
      for (const { mark } of tables) if (this.#peers.delete(mark)) await this.#removeRules(mark)
      this.#tables = tables
      await this.#addRules(tables)
    })
  }

  set(peers: readonly TunnelPeer[]): Promise<void> {
    return this.#enqueue(async () => {
      for (const peer of peers) await this.#put(peer, putRoute)
      const wanted = new Set([...peers, ...this.#tables].map(({ mark }) => mark))
      for (const mark of [...this.#peers.keys()].filter(other => !wanted.has(other))) await this.#remove(mark)
    })
  }

  renew(): Promise<number> {
    return this.#enqueue(async () => {
      let added = await this.#putDevice()
      for (const peer of this.#peers.values()) if (peer) added += await this.#put(peer, addRoute)
      return added + (await this.#addRules(this.#tables))
    })
  }

  isHit({ kind, of }: KernelChange): boolean {
    if (kind === 'table') return false
    if (this.#options.unmarked && (kind === 'rule' || kind === 'route')) return false
    if (kind !== 'rule' && kind !== 'route') return of === this.#link
    return (
      [...this.#peers.keys()].some(mark => of === firstTable + mark) ||
      this.#tables.some(other => of === other.table)
    )
  }

  async tableFor(source: string): Promise<number | undefined> {
    let table: number | undefined
    const request = forwardLookupRequest(source, lookupDestination[familyOf(source)], this.#link)
    await exchange(native(), { protocol: 0, request, context }, response => {
      table = tableOf(response)
      return response.kind === kinds.newRoute || response.kind === kinds.error
    })
    return table === mainTable ? undefined : table
  }

  /** Resolves to the number of rules that were missing. */
  async #addRules(tables: readonly MarkedTable[]): Promise<number> {
    let added = 0
    for (const { mark, table } of tables)
      for (const rule of rulesOf(mark, table))
        if (await sendTolerantly('add a policy rule', addMarkRule(rule), rule.family)) added++
    return added
  }

  async #removeRules(mark: number): Promise<void> {
    for (const rule of rulesOf(mark))
      await sendTolerantly('remove a policy rule', removeMarkRule(rule), rule.family)
  }

  /** Installs a peer, and resolves to the number of rules and routes that were written. */
  async #put(peer: TunnelPeer, route: typeof putRoute): Promise<number> {
    const { mark } = peer
    const vtep = vtepOf(peer, this.#options.unmarked)
    const [host, ...neighbours] = putVtep(this.#link, vtep)
    if (host) await sendTolerantly('add an FDB entry', host)
    for (const [i, neighbour] of neighbours.entries())
      await sendTolerantly('add a neighbour', neighbour, families[i])
    this.#peers.set(mark, peer)
    if (this.#options.unmarked) return 0
    const added: boolean[] = []
    for (const [i, family] of families.entries()) {
      const nextHops = [{ address: formatAddress(vtep.nextHops[i as 0 | 1]), link: this.#link }]
      const table = firstTable + mark
      added.push(
        await sendTolerantly(
          'add a route',
          route(table, { prefix: defaultPrefix[family], nextHops }),
          family,
        ),
      )
    }
    for (const rule of rulesOf(mark))
      added.push(await sendTolerantly('add a policy rule', addMarkRule(rule), rule.family))
    return added.filter(Boolean).length
  }

  async #remove(mark: number): Promise<void> {
    this.#peers.delete(mark)
    // The FDB and neighbour entries stay. They are harmless once nothing routes to them.
    if (this.#options.unmarked) return
    await this.#removeRules(mark)
    for (const family of families)
      await sendTolerantly('remove a route', removeRoute(firstTable + mark, defaultPrefix[family]), family)
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work)
    this.#queue = done.catch(() => {})
    return done
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.setTables([])
    await this.set([])
    await sendTolerantly('remove the device', removeLink(this.#link))
  }
}

/** Removes a tunnel that a previous process left. An interface of another program with this name stays. Needs CAP_NET_ADMIN. */
export async function removeTunnel(name: string): Promise<void> {
  const index = native().interfaceIndex(name)
  if (index > 0 && (await inspectDevice(index)).isOwn)
    await sendTolerantly('remove the device', removeLink(index))
}

/**
 * Opens the tunnel, reusing the device that a previous process left. Needs CAP_NET_ADMIN. Throws `EEXIST` if another program
 * created an interface with this name.
 */
export async function openTunnel(options: TunnelOptions): Promise<Tunnel> {
  const tunnel = new KernelTunnel(options)
  await tunnel.open()
  return tunnel
}
