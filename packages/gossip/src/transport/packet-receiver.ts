import type { Clock, Endpoint } from '@carillon/runtime'
import { isHeartbeat } from '../detector/heartbeat.ts'
import type { LifeSign } from '../detector/watched-member.ts'
import type { KeyNegotiator } from '../keys/key-negotiator.ts'
import type { MessageCounters } from '../message-counters.ts'
import type { MemberRecord } from '../swim/member-record.ts'
import type { Prober } from '../swim/prober.ts'
import type { Swim } from '../swim/swim.ts'
import { copyOf } from '../wire/copy.ts'
import {
  type Alive,
  type Dead,
  decodeMessage,
  messageTypes,
  openPacket,
  type PacketMessage,
  type WireOptions,
} from '../wire/index.ts'
import { PacketQueue } from './packet-queue.ts'
import { RateLimiter } from './rate-limiter.ts'

interface PacketReceiverOptions {
  readonly swim: Swim
  readonly prober: Prober
  readonly wire: WireOptions
  readonly keyNegotiator: KeyNegotiator
  /** The real clock. */
  readonly clock: Clock
  readonly counters: MessageCounters
  /**
   * Called for each valid packet from a member.
   * @param heartbeat the raw packet, if it contains only a heartbeat. Valid only during the call.
   */
  readonly received: (member: MemberRecord, sign: LifeSign, heartbeat?: Uint8Array) => void
  /** Called when a peer requests an indirect ping to `name`. */
  readonly silenceReported: (name: string) => void
  /** Called for a dead message that changed the state of a member. */
  readonly deathReceived: (message: Dead) => void
  /** Called when a member sends an older incarnation of itself, as after a restart that no peer has noticed. */
  readonly restarted: (member: MemberRecord) => void
  readonly user: (payload: Uint8Array) => void
}

/** Gossip and user messages handled per `turnMs`. The excess is queued. */
const messagesPerTurn = 1024
const turnMs = 10

const { ack, nack, ping, indirectPing } = messageTypes
const isResponse = (type: number | undefined): boolean => type === ack || type === nack
const isUrgent = (type: number | undefined): boolean =>
  type === ping || type === indirectPing || isResponse(type)

/**
 * Receives and dispatches datagrams. Pings, acks and nacks are always handled immediately. Gossip and user
 * messages above `messagesPerTurn` wait in a bounded queue that is drained between socket reads, so that a
 * flood cannot delay acks.
 */
export class PacketReceiver {
  readonly #options: PacketReceiverOptions
  readonly #rateLimiter = new RateLimiter()
  readonly #queue: PacketQueue
  #turnStartedAt = Number.NEGATIVE_INFINITY
  /** Messages that may still be handled in this turn. */
  #leftInTurn = 0
  #cancel: (() => void) | undefined
  #closed = false

  constructor(options: PacketReceiverOptions) {
    this.#options = options
    this.#queue = new PacketQueue(options.swim.options.settings.handoffQueueDepth)
  }

  get waiting(): number {
    return this.#queue.size
  }

  close(): void {
    this.#closed = true
    this.#cancel?.()
  }

  receive(from: Endpoint, bytes: Uint8Array): void {
    if (this.#closed) return
    const { swim, wire, keyNegotiator, clock, counters, received } = this.#options
    counters.received(bytes.length)
    const sender = swim.members.atAddress(from.address, from.port)
    if (!this.#rateLimiter.allow(sender?.name, clock.now())) {
      counters.dropped('tooManyPackets', from)
      return
    }
    const keys = keyNegotiator.forRequest()
    const { parts, dropped } = openPacket(bytes, keys ? { ...wire, keys } : wire)
    for (const cause of dropped) counters.dropped(cause, from)
    let sign: LifeSign = 'other'
    for (const part of parts) {
      if (isHeartbeat(part)) sign = 'heartbeat'
      else if (part[0] === ping) keyNegotiator.respondTo(keys, () => this.#decode(part, from))
      else if (isUrgent(part[0])) this.#decode(part, from)
      else this.#handleOrQueue(part, from, sender)
      if (sign === 'other' && isResponse(part[0])) sign = 'ack'
    }
    const [only] = parts
    if (!sender || !only) return
    if (keys) keyNegotiator.received(sender, keys)
    if (parts.some(part => isHeartbeat(part) || !isResponse(part[0]))) swim.observers.noteReceived(sender)
    received(
      sender,
      sign,
      sign === 'heartbeat' && parts.length === 1 && dropped.length === 0 ? bytes : undefined,
    )
  }

  #handleOrQueue(part: Uint8Array, from: Endpoint, sender: MemberRecord | undefined): void {
    const { clock, counters } = this.#options
    const now = clock.now()
    if (this.#queue.size === 0 && now - this.#turnStartedAt >= turnMs) {
      this.#turnStartedAt = now
      this.#leftInTurn = messagesPerTurn
    }
    if (this.#queue.size === 0 && this.#leftInTurn > 0) {
      this.#leftInTurn--
      this.#decode(part, from)
      return
    }
    // Copy, because the socket reuses the packet's buffer.
    if (!this.#queue.push({ bytes: copyOf(part), from, member: sender?.name }))
      counters.dropped('queueFull', from)
    counters.waiting(this.#queue.size)
    this.#cancel ??= clock.after(Math.max(0, this.#turnStartedAt + turnMs - now), () => this.#drain())
  }

  #drain(): void {
    const { clock } = this.#options
    this.#cancel = undefined
    this.#turnStartedAt = clock.now()
    this.#leftInTurn = messagesPerTurn
    for (; this.#leftInTurn > 0; this.#leftInTurn--) {
      const message = this.#queue.shift()
      if (!message) return
      this.#decode(message.bytes, message.from)
    }
    if (this.#queue.size > 0) this.#cancel = clock.after(turnMs, () => this.#drain())
  }

  #decode(bytes: Uint8Array, from: Endpoint): void {
    const message = decodeMessage(bytes)
    if (typeof message === 'string') this.#options.counters.dropped(message, from)
    else this.#handle(message, from)
  }

  #handle(message: PacketMessage, from: Endpoint): void {
    const { swim, prober, silenceReported, deathReceived, user } = this.#options
    if (message.type === 'ping') prober.handlePing(message, from)
    else if (message.type === 'ack') prober.handleAck(message)
    else if (message.type === 'indirectPing') {
      prober.handleIndirectPing(message, from)
      silenceReported(message.node)
    } else if (message.type === 'nack') prober.handleNack(message.seqNo)
    else if (message.type === 'alive') this.#handleAlive(message, from)
    else if (message.type === 'suspect') swim.suspect(message)
    else if (message.type === 'dead') {
      if (swim.dead(message)) deathReceived(message)
    } else user(message.payload)
  }

  #handleAlive(message: Alive, from: Endpoint): void {
    const { swim, restarted } = this.#options
    const sender = swim.members.atAddress(from.address, from.port)
    if (sender?.name === message.node && message.incarnation < sender.incarnation) restarted(sender)
    swim.alive(message)
  }
}
