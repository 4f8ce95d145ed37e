import type { Endpoint } from '@carillon/runtime'
import { msUntilAligned } from '@carillon/runtime/unstable'
import {
  type Ack,
  encodeMessage,
  type IndirectPing,
  NO_BYTES,
  type Ping,
  type Suspect,
} from '../wire/index.ts'
import { isLive, type MemberRecord } from './member-record.ts'
import { encodeMonitorAck } from './monitor-ack.ts'
import { addressOf, type NodeAddress } from './node-address.ts'
import { NonMemberMonitors } from './non-member-monitors.ts'
import type { Swim } from './swim.ts'

/** A ping that waits for its ack, either `until` a time or with a timer. */
interface PendingAck {
  readonly acked: (ack: Ack) => void
  readonly nacked?: (() => void) | undefined
  readonly until?: number
  readonly cancel?: () => void
}

/** Providers of ack payloads. */
interface AckPayloads {
  /** For a ping from a host with this node's name. */
  readonly conflict: (at: NodeAddress) => Uint8Array
  /** For a member's ping that names no receiver. */
  readonly discovery: () => Uint8Array
}

/** Multiplier for the probe interval while no member needs probing. */
const idleIntervals = 5

interface Probe {
  readonly target: MemberRecord
  /** Timeout of the whole probe, in milliseconds. */
  readonly lifetime: number
  expectedNacks: number
  nacks: number
  streamAcked: boolean
}

/**
 * SWIM's failure detector, as in memberlist. Probes one member per probe interval, first directly, then
 * through relays and over TCP, and suspects the member if no ack arrives. Skips members whose heartbeats this
 * node receives. Also answers and relays pings.
 */
export class Prober {
  readonly #swim: Swim
  readonly #payloads: AckPayloads
  readonly #onResponse: () => void
  readonly #pendingAcks = new Map<number, PendingAck>()
  /** Time of the last ping from each member. */
  readonly #pingedUsAt = new Map<string, number>()
  readonly #monitors: NonMemberMonitors
  #index = 0
  #busy = false
  /** A probe came due while the previous probe was still running. */
  #overdue = false
  #cancel: (() => void) | undefined

  /** @param onResponse called for each ack or nack that answers a probe of this node */
  constructor(
    swim: Swim,
    payloads: AckPayloads = { conflict: () => NO_BYTES, discovery: () => NO_BYTES },
    onResponse: () => void = () => {},
  ) {
    this.#onResponse = onResponse
    this.#swim = swim
    this.#payloads = payloads
    this.#monitors = new NonMemberMonitors(swim.options.clock)
  }

  start(): void {
    this.#schedule()
  }

  stop(): void {
    this.#cancel?.()
    for (const { cancel } of this.#pendingAcks.values()) cancel?.()
    this.#pendingAcks.clear()
  }

  get #clock() {
    return this.#swim.options.clock
  }

  #schedule(): void {
    const ms = this.#swim.options.settings.probeIntervalMs * (this.#isNeeded() ? 1 : idleIntervals)
    this.#cancel = this.#clock.after(msUntilAligned(ms, this.#clock.now()), () => {
      this.#schedule()
      if (this.#busy) this.#overdue = true
      else this.#probeNext()
    })
  }

  /** Whether probes must run at the normal interval. False while this node is healthy and receives heartbeats from all peers. */
  #isNeeded(): boolean {
    const { awareness, members, name } = this.#swim
    if (awareness.score > 0 || members.size === 1) return true
    for (const member of members.all())
      if (member.name !== name && !this.#swim.isHeard(member.name)) return true
    return false
  }

  #probeNext(): void {
    const { members, name } = this.#swim
    // The rest of this round and the next round may both start with members that need no probe.
    for (let tried = 0; tried <= 2 * members.size; tried++) {
      if (this.#index >= members.size) {
        this.#swim.reap()
        members.shuffle(this.#swim.options.random)
        this.#index = 0
        continue
      }
      const record = members.at(this.#index++)
      if (!record || record.name === name || !isLive(record)) continue
      // A heartbeat is as good as an ack.
      if (record.liveness === 'alive' && this.#swim.isHeard(record.name)) this.#swim.awareness.add(-1)
      else this.#probe(record)
      return
    }
  }

  ping(node: string, seqNo: number): Ping {
    const { addr, port } = this.#swim.own.address
    return { type: 'ping', seqNo, node, sourceAddr: addr, sourcePort: port, sourceNode: this.#swim.name }
  }

  /** Pings the member `name` at an address, or any member there if `name` is empty. Calls back with the ack. */
  sendPing(at: NodeAddress, name: string, answered: (ack: Ack) => void): void {
    const { dissemination, options } = this.#swim
    const seqNo = this.expectAck(options.settings.probeIntervalMs, answered)
    dissemination.sendRaw(at, [encodeMessage(this.ping(name, seqNo))])
  }

  /** Registers a callback for the ack of a ping that is about to be sent; returns its sequence number. */
  expectAck(lifetimeMs: number, acked: (ack: Ack) => void): number {
    const now = this.#clock.now()
    // Pending acks are too numerous for a timer each, so expired entries are removed here, oldest first.
    for (const [seqNo, { until }] of this.#pendingAcks) {
      if (until === undefined) continue
      if (until >= now) break
      this.#pendingAcks.delete(seqNo)
    }
    const seqNo = this.#swim.nextSequence()
    this.#pendingAcks.set(seqNo, { acked, until: now + lifetimeMs * (this.#swim.options.slowdown?.() ?? 1) })
    return seqNo
  }

  /** Like `expectAck`, with a timer and a callback for nacks. */
  #setAckHandler(lifetimeMs: number, acked: () => void, expired: () => void, nacked?: () => void): number {
    const seqNo = this.#swim.nextSequence()
    const cancel = this.#clock.after(lifetimeMs, () => {
      this.#pendingAcks.delete(seqNo)
      expired()
    })
    this.#pendingAcks.set(seqNo, { acked, nacked, cancel })
    return seqNo
  }

  #probe(target: MemberRecord): void {
    const { settings } = this.#swim.options
    this.#busy = true
    const lifetime = settings.probeIntervalMs * (this.#swim.awareness.score + 1)
    const probe: Probe = { target, lifetime, expectedNacks: 0, nacks: 0, streamAcked: false }
    const acked = (): void => {
      this.#onResponse()
      cancelIndirect()
      this.#swim.awareness.add(-1)
      this.#end()
    }
    const nacked = (): void => {
      probe.nacks++
      this.#onResponse()
    }
    const expired = (): void => {
      if (probe.streamAcked) this.#swim.awareness.add(-1)
      else this.#suspect(probe)
      this.#end()
    }
    const seqNo = this.#setAckHandler(lifetime, acked, expired, nacked)
    const ping = this.ping(target.name, seqNo)
    const cancelIndirect = this.#clock.after(Math.min(settings.probeTimeoutMs, lifetime), () =>
      this.#probeIndirectly(probe, ping),
    )
    if (target.liveness === 'alive') this.#swim.dissemination.send(target, ping)
    else {
      // Lifeguard's buddy system: send the suspicion along, so that the member can refute it immediately.
      const suspect = this.#suspicionOf(target)
      this.#swim.dissemination.sendRaw(target, [encodeMessage(ping), encodeMessage(suspect)], target)
    }
  }

  #probeIndirectly(probe: Probe, ping: Ping): void {
    const { settings, transport } = this.#swim.options
    const { target } = probe
    for (const relay of this.relays(target, settings.indirectChecks)) {
      const nack = (relay.vsn[1] ?? 0) >= 4
      this.#swim.dissemination.send(relay, this.#indirectPing(target, ping.seqNo, nack))
      if (nack) probe.expectedNacks++
    }
    if (settings.disableTcpPings || (target.vsn[1] ?? 0) < 3) return
    void transport.streamPing(target, ping, probe.lifetime - settings.probeTimeoutMs).then(answered => {
      probe.streamAcked ||= answered
    })
  }

  /** Picks relays for an indirect ping to `target`. */
  relays(target: MemberRecord, count: number): readonly MemberRecord[] {
    const { members, name, options } = this.#swim
    const eligible = (record: MemberRecord): boolean =>
      record.liveness === 'alive' && record.name !== name && record.name !== target.name
    return members.sample(count, options.random, eligible)
  }

  /** Sends an indirect ping that asks for no nack and carries no broadcasts. */
  sendIndirectPing(relay: NodeAddress, target: MemberRecord, seqNo: number): void {
    this.#swim.dissemination.sendRaw(relay, [encodeMessage(this.#indirectPing(target, seqNo, false))])
  }

  /** Sends an indirect ping to each non-member monitor, which prompts the monitor to check `target` itself. */
  notifyMonitors(target: MemberRecord): void {
    for (const at of this.#monitors.all()) this.sendIndirectPing(at, target, this.#swim.nextSequence())
  }

  #indirectPing({ addr, port, name }: MemberRecord, seqNo: number, nack: boolean): IndirectPing {
    return { ...this.ping(name, seqNo), type: 'indirectPing', target: addr, port, nack }
  }

  #suspect({ target, expectedNacks, nacks }: Probe): void {
    if (this.#swim.isHeard(target.name)) return
    this.#swim.awareness.add(expectedNacks > 0 ? expectedNacks - nacks : 1)
    this.#swim.suspect(this.#suspicionOf(target))
  }

  #suspicionOf({ name: node, incarnation }: MemberRecord): Suspect {
    return { type: 'suspect', incarnation, node, from: this.#swim.name }
  }

  #end(): void {
    this.#busy = false
    if (!this.#overdue) return
    this.#overdue = false
    this.#probeNext()
  }

  // ---- incoming messages

  handleAck(ack: Ack): void {
    const pending = this.#pendingAcks.get(ack.seqNo)
    this.#pendingAcks.delete(ack.seqNo)
    pending?.cancel?.()
    pending?.acked(ack)
  }

  handleNack(seqNo: number): void {
    this.#pendingAcks.get(seqNo)?.nacked?.()
  }

  handlePing(message: Ping, from: Endpoint): void {
    if (message.node !== '' && message.node !== this.#swim.name) return
    if (isFromMonitor(message)) this.#monitors.onPing(from)
    const to = replyTo(message, from)
    const ack = { type: 'ack', seqNo: message.seqNo, payload: this.#payloadFor(message, to) } as const
    // No piggybacking for frequent pingers, which would use up the broadcasts, or for unnamed pings, which
    // may come from another cluster.
    if (message.node === '' || this.#pingsOften(message.sourceNode))
      this.#swim.dissemination.sendRaw(to, [encodeMessage(ack)])
    else this.#swim.dissemination.send(to, ack)
  }

  #payloadFor(ping: Ping, to: NodeAddress): Uint8Array {
    if (ping.sourceNode === this.#swim.name) return this.#payloads.conflict(to)
    if (isFromMonitor(ping)) return encodeMonitorAck(this.#swim.options.settings, this.#swim.members.size)
    return ping.node === '' ? this.#payloads.discovery() : NO_BYTES
  }

  /** Whether the sender pings more often than the gossip interval. Always true for non-member monitors. */
  #pingsOften(name: string): boolean {
    const { members, options } = this.#swim
    if (!members.get(name)) return name === ''
    if (this.#pingedUsAt.size > 2 * members.size) this.#pingedUsAt.clear()
    const now = this.#clock.now()
    const before = this.#pingedUsAt.get(name)
    this.#pingedUsAt.set(name, now)
    return before !== undefined && now - before < options.settings.gossipIntervalMs
  }

  handleIndirectPing(message: IndirectPing, from: Endpoint): void {
    if (message.target.length !== 4 && message.target.length !== 16) return
    const to = replyTo(message, from)
    const target = { addr: message.target, port: message.port || this.#swim.own.address.port }
    const { dissemination, options } = this.#swim
    const { probeTimeoutMs } = options.settings
    const ack = { type: 'ack', seqNo: message.seqNo, payload: NO_BYTES } as const
    if (message.nack) {
      const expired = (): void => dissemination.send(to, { type: 'nack', seqNo: message.seqNo })
      const seqNo = this.#setAckHandler(probeTimeoutMs, () => dissemination.send(to, ack), expired)
      dissemination.send(target, this.ping(message.node, seqNo))
      return
    }
    // Watchers send such requests often, mostly about a failed member, so these pings would waste broadcasts.
    const seqNo = this.expectAck(probeTimeoutMs, () => dissemination.sendRaw(to, [encodeMessage(ack)]))
    dissemination.sendRaw(target, [encodeMessage(this.ping(message.node, seqNo))])
  }
}

/** Pings from non-member monitors name neither sender nor receiver. */
const isFromMonitor = ({ node, sourceNode }: Ping): boolean => node === '' && sourceNode === ''

/** The source address in the message, else that of the packet. */
function replyTo(message: Ping | IndirectPing, from: Endpoint): NodeAddress {
  const { sourceAddr, sourcePort } = message
  const given = (sourceAddr.length === 4 || sourceAddr.length === 16) && sourcePort !== 0
  return given ? { addr: sourceAddr, port: sourcePort } : addressOf(from)
}
