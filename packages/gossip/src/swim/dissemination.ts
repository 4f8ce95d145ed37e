import type { Clock } from '@carillon/runtime'
import { BurstThrottle } from '../burst-throttle.ts'
import type { Settings } from '../profile.ts'
import type { Transport } from '../transport/transport.ts'
import { PART_OVERHEAD } from '../wire/budget.ts'
import { type Alive, type Dead, encodeMessage, type PacketMessage, type Suspect } from '../wire/index.ts'
import { Broadcasts, maxTaken, transmitLimit } from './broadcasts.ts'
import { isLive, type MemberRecord } from './member-record.ts'
import type { MemberTable } from './member-table.ts'
import type { NodeAddress } from './node-address.ts'
import type { Observers } from './observers.ts'

export interface DisseminationOptions {
  readonly name: string
  readonly settings: Settings
  readonly clock: Clock
  /** Returns the factor by which an overload stretches the timers of `clock`. */
  readonly slowdown?: () => number
  readonly random: () => number
  readonly transport: Transport
}

/** Fraction of the retransmissions that peers are assumed to have done for a widely known member. */
const assumedTransmits = 0.75

/** Cluster size up to which urgent messages go to all members, for profiles without `watch`. */
const defaultDirectSendLimit = 64

/** Random receivers of an urgent message in larger clusters. */
const urgentFanout = 8

/** Fan-out for forwarding a dead message. With probability 0.02, one of `n` members is missed and has to wait for gossip. */
const deathFanout = (n: number): number => Math.ceil(Math.log(n)) + 4

/** Maximum packets for each receiver in a batch of dead messages. The excess, as when half of a large cluster fails, spreads by gossip. */
const maxPacketsPerBatch = 4

/**
 * SWIM's dissemination component. Every update is gossiped: sent several times, to a few members per interval
 * and piggybacked on other packets. Urgent updates are also sent immediately.
 */
export class Dissemination {
  readonly broadcasts: Broadcasts = new Broadcasts()
  readonly #options: DisseminationOptions
  readonly #members: MemberTable
  readonly #observers: Observers
  /** Dead messages that wait for `#deathThrottle`, by member. */
  readonly #deaths = new Map<string, Dead>()
  readonly #deathThrottle: BurstThrottle
  #retransmitFactor = 1

  constructor(options: DisseminationOptions, members: MemberTable, observers: Observers) {
    this.#options = options
    this.#members = members
    this.#observers = observers
    this.#deathThrottle = new BurstThrottle({
      clock: options.clock,
      slowdown: options.slowdown,
      freeRuns: 1,
      members: () => members.size,
      run: () => this.#sendDeaths(),
    })
  }

  stop(): void {
    this.#deathThrottle.cancel()
  }

  /** Sends a message and piggybacks broadcasts on it. */
  send(to: NodeAddress, message: PacketMessage): void {
    const bytes = encodeMessage(message)
    this.#options.transport.packet(to, [bytes, ...this.#takeBroadcasts(to, bytes.length)], false)
  }

  /** Sends messages without piggybacking. Adds a checksum if the receiver's `record` shows protocol version 5 or later. */
  sendRaw(to: NodeAddress, parts: readonly Uint8Array[], record?: MemberRecord): void {
    this.#options.transport.packet(to, parts, record !== undefined && (record.vsn[1] ?? 0) >= 5)
  }

  // ---- gossip

  /** Queues a broadcast, replacing any older broadcast about the same member. `done` is called when it leaves the queue. */
  queue(message: Alive | Suspect | Dead, done?: () => void): void {
    this.broadcasts.queue(message.node, encodeMessage(message), done)
  }

  /** Queues a message that most members already know, with fewer retransmissions. */
  queueWidelyKnown(message: Alive): void {
    const sent = Math.floor(assumedTransmits * this.#transmitLimit())
    this.broadcasts.queue(message.node, encodeMessage(message), undefined, sent)
  }

  /** Broadcasts are sent `factor` (1 or more) times as often as in memberlist. */
  setRetransmitFactor(factor: number): void {
    this.#retransmitFactor = factor
  }

  /** Sends broadcasts to a few members. */
  gossip(): void {
    if (this.broadcasts.size === 0) return
    const { name, settings, clock, random } = this.#options
    const now = clock.now()
    const eligible = (record: MemberRecord): boolean => {
      if (record.name === name || record.liveness === 'left') return false
      return record.liveness !== 'dead' || now - record.since <= settings.gossipToTheDeadMs
    }
    // Round-robin, because random choice misses one member of a small cluster in 1 % of cases.
    for (const record of this.#members.roundRobin(settings.gossipNodes, random, eligible)) {
      const parts = this.#takeBroadcasts(record)
      if (parts.length > 0) this.sendRaw(record, parts, record)
    }
  }

  #takeBroadcasts(to: NodeAddress, carrier?: number): readonly Uint8Array[] {
    if (this.broadcasts.size === 0) return []
    const room = this.#options.transport.room(carrier)
    const limit = Math.ceil(this.#retransmitFactor * this.#transmitLimit())
    const share = Math.max(1, Math.ceil(limit / Math.max(1, this.#members.liveCount - 1)))
    return this.broadcasts.take(room, PART_OVERHEAD, limit, `${to.addr.join('.')} ${to.port}`, share)
  }

  #transmitLimit(): number {
    return transmitLimit(this.#options.settings.retransmitMult, this.#members.size)
  }

  // ---- urgent messages, which do not wait for gossip

  /** Sends a message about this node immediately: to all members of a small cluster, and otherwise to a few that spread it. */
  broadcastNow(message: Alive | Dead): void {
    this.#sendToEach(this.#urgentReceivers(urgentFanout), [encodeMessage(message)])
  }

  /** Sends `messages` in one packet to every peer, regardless of the cluster size. */
  sendToAll(messages: readonly (Alive | Dead)[]): void {
    const parts = messages.map(encodeMessage)
    for (const record of this.#members.all())
      if (record.name !== this.#options.name) this.sendRaw(record, parts, record)
  }

  sendTo(message: Suspect, names: readonly string[]): void {
    const peers = names.flatMap(name => (name === this.#options.name ? [] : (this.#members.get(name) ?? [])))
    this.#sendToEach(peers, [encodeMessage(message)])
  }

  /** Spreads this node's failure report without waiting for gossip. Failure reports in quick succession share packets. */
  broadcastDeath(message: Dead): void {
    this.#deaths.set(message.node, message)
    this.#deathThrottle.request(true)
  }

  /** Spreads a received dead message in a large cluster, where its sender reaches only a few members. */
  forwardDeath(message: Dead): void {
    if (!this.isSmallCluster) this.broadcastDeath(message)
  }

  #sendDeaths(): void {
    // A member may have refuted its death while the message waited.
    const current = [...this.#deaths.values()].filter(
      ({ node, incarnation }) => this.#members.get(node)?.incarnation === incarnation,
    )
    this.#deaths.clear()
    const receivers = this.#urgentReceivers(deathFanout(this.#members.size)).filter(
      ({ name, liveness }) => liveness !== 'dead' || current.some(({ node }) => node === name),
    )
    const packets = packetsOf(current.map(encodeMessage), this.#options.transport.room())
    for (const parts of packets.slice(0, maxPacketsPerBatch)) this.#sendToEach(receivers, parts)
  }

  /** Whether urgent messages go to all members directly. */
  get isSmallCluster(): boolean {
    return this.#members.size <= (this.#options.settings.watch?.tellAllUpTo ?? defaultDirectSendLimit)
  }

  /** All peers in a small cluster, and otherwise `fanout` random live peers. */
  #urgentReceivers(fanout: number): readonly MemberRecord[] {
    const { name, random } = this.#options
    if (!this.isSmallCluster)
      return this.#members.sample(fanout, random, record => record.name !== name && isLive(record))
    return [...this.#members.all()].filter(
      record => record.name !== name && (record.liveness !== 'left' || this.#observers.has(record)),
    )
  }

  #sendToEach(receivers: readonly MemberRecord[], parts: readonly Uint8Array[]): void {
    for (const record of receivers) this.sendRaw(record, parts, record)
  }
}

/** Splits messages into packets of at most `room` bytes. */
function packetsOf(messages: readonly Uint8Array[], room: number): readonly (readonly Uint8Array[])[] {
  const packets: Uint8Array[][] = []
  let left = 0
  for (const message of messages) {
    const size = message.length + PART_OVERHEAD
    if (size > left || packets.at(-1)?.length === maxTaken) {
      packets.push([])
      left = room
    }
    packets.at(-1)?.push(message)
    left -= size
  }
  return packets
}
