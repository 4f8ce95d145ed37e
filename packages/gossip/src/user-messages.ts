import type { Clock, Logger } from '@carillon/runtime'
import { isLive, type MemberRecord } from './swim/member-record.ts'
import type { Swim } from './swim/swim.ts'
import type { Dialer } from './transport/dialer.ts'
import { SendQueue } from './transport/send-queue.ts'
import { encodeMessage, encodePacket, packetLimits, type WireOptions } from './wire/index.ts'

export interface TellOptions {
  readonly reliable?: boolean
  /** See `markUrgent`. */
  readonly isUrgent?: boolean
}

interface UserMessagesOptions {
  readonly swim: Swim
  readonly dialer: Dialer
  readonly wire: WireOptions
  readonly clock: Clock
  readonly log: Logger
  readonly timeoutMs: number
}

/** The largest UDP payload over IPv4. */
const maxDatagramBytes = 65_507
/** Exceeds the size of the label, the checksum and the encryption together. */
const maxOverheadBytes = 512
const warnEveryMs = 60_000

/** Sends the application's messages. */
export class UserMessages {
  readonly queue: SendQueue
  readonly #options: UserMessagesOptions
  /** The time of the last warning, by cause. */
  readonly #warnedAt = new Map<string, number>()

  constructor(options: UserMessagesOptions) {
    this.#options = options
    this.queue = new SendQueue({
      ...options,
      send: (member, payload) => this.#sendQueued(member, payload),
      abandoned: (member, messages) =>
        this.#fail('it was still queued at a timeout or at close', { member, messages }),
    })
  }

  broadcast(payload: Uint8Array): void {
    const { swim } = this.#options
    const receivers = [...swim.members.all()].filter(
      record => record.name !== swim.name && (isLive(record) || swim.observers.has(record)),
    )
    this.#sendDatagram(receivers, payload)
  }

  /** Rejects only with `MESSAGE_TOO_LARGE`, for a reliable message. */
  async tell(member: string, payload: Uint8Array, { reliable, isUrgent }: TellOptions): Promise<boolean> {
    const { swim, dialer, timeoutMs } = this.#options
    const record = swim.members.get(member)
    if (isUrgent) {
      if (!record) return false
      return reliable
        ? dialer.sendUserMessage(record, payload, timeoutMs)
        : this.#sendDatagram([record], payload)
    }

    if (!record) return this.#fail('the member is unknown', { member })
    if (reliable) return this.queue.add(member, payload)
    // A member that has left may be an observer, so the datagram is sent anyway.
    if (!this.#sendDatagram([record], payload)) return false
    if (record.liveness !== 'left' || swim.observers.isProven(record)) return true
    return this.#fail('the member has left', { member })
  }

  async #sendQueued(member: string, payload: Uint8Array): Promise<boolean> {
    const { swim, dialer, timeoutMs } = this.#options
    const record = swim.members.get(member)
    if (!record) return this.#fail('the member is unknown', { member })
    if (await dialer.sendUserMessage(record, payload, timeoutMs)) return true
    const hasLeft = swim.members.get(member)?.liveness === 'left'
    return this.#fail(hasLeft ? 'the member has left' : 'the member is unreachable or refuses it', { member })
  }

  #sendDatagram(receivers: readonly MemberRecord[], payload: Uint8Array): boolean {
    if (!this.#fitsDatagram(payload)) return false
    const parts = [encodeMessage({ type: 'user', payload })]
    for (const record of receivers) this.#options.swim.dissemination.sendRaw(record, parts, record)
    return true
  }

  #fitsDatagram(payload: Uint8Array): boolean {
    if (payload.length + maxOverheadBytes <= maxDatagramBytes) return true
    // Compression may make the message fit.
    if (payload.length < packetLimits.expandedBytes) {
      const packet = encodePacket([encodeMessage({ type: 'user', payload })], {
        ...this.#options.wire,
        checksum: true,
      })
      if (packet.length <= maxDatagramBytes) return true
    }
    return this.#fail('it is too large for a datagram; use send', { bytes: payload.length })
  }

  #fail(cause: string, fields: Readonly<Record<string, unknown>>): false {
    const { clock, log } = this.#options
    const isRepeat = clock.now() - (this.#warnedAt.get(cause) ?? Number.NEGATIVE_INFINITY) < warnEveryMs
    if (!isRepeat) this.#warnedAt.set(cause, clock.now())
    log[isRepeat ? 'debug' : 'warn'](fields, `a message was not delivered: ${cause}`)
    return false
  }
}
