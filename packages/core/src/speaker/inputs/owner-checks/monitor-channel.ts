import type { Clock, Membership } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import { encodeMessage, SpeakerMessages } from '../../../speaker-messages.ts'
import {
  type MonitorMessage,
  type Received,
  readMonitorMessage,
  writeMonitorMessage,
} from './monitor-message.ts'

/** A message without its sender. */
type Content<M = MonitorMessage> = M extends MonitorMessage ? Omit<M, 'from'> : never

export interface MonitorChannelOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership
  /** Whether the named member is alive and runs Carillon. MetalLB speakers do not read speaker messages. */
  readonly isReader: (member: string) => boolean
  readonly onQuery: (message: Received<'inquiry'>) => Promise<readonly string[]>
  readonly onProbeRequest: (message: Received<'listen'>) => void
  readonly onProbeResult: (message: Received<'result'>) => void
}

/** Timeout for an owner's response to a query. */
const responseTimeoutMs = 1500

/** An owner that has never responded probably runs a version without queries. It is not queried again for this long. */
const unsupportedMs = 600_000

/** Sends and dispatches `MonitorMessage`s, and matches responses to queries. */
export class MonitorChannel {
  readonly #options: MonitorChannelOptions
  /** Queries awaiting a response, by owner and address. */
  readonly #waiting = new Map<string, (macs: readonly string[] | undefined) => void>()
  readonly #responsive = new Set<string>()
  readonly #skipUntil = new Map<string, number>()

  constructor(options: MonitorChannelOptions) {
    this.#options = options
    SpeakerMessages.of(options.membership).on('witness', received => {
      const message = readMonitorMessage(received)
      if (message && options.isReader(message.from)) this.#receive(message)
    })
  }

  #receive(message: MonitorMessage): void {
    const { onQuery, onProbeRequest, onProbeResult } = this.#options
    const { kind, from } = message
    if (kind === 'listen') onProbeRequest(message)
    else if (kind === 'result') onProbeResult(message)
    else if (kind === 'claim') this.#waiting.get(`${from} ${message.address}`)?.(message.macs)
    else
      void onQuery(message).then(macs => this.send(from, { kind: 'claim', address: message.address, macs }))
  }

  async send(member: string, message: Content): Promise<boolean> {
    const { node, membership, isReader } = this.#options
    if (!isReader(member)) return false
    const whole = { ...message, from: node } as MonitorMessage
    return (await membership.send?.(member, encodeMessage(writeMonitorMessage(whole)))) ?? false
  }

  /**
   * Requests the MAC addresses that an owner announces an address from. Returns an empty list if the owner
   * does not announce the address, and undefined if it does not respond.
   */
  async queryOwner(owner: string, address: string, doubt: boolean): Promise<readonly string[] | undefined> {
    const { clock } = this.#options
    if (clock.now() < (this.#skipUntil.get(owner) ?? 0)) return undefined
    const key = `${owner} ${address}`
    const response = sleep<readonly string[] | undefined>(clock, responseTimeoutMs)
    this.#waiting.set(key, response.wake)
    const isSent = await this.send(owner, { kind: 'inquiry', address, doubt })
    if (!isSent) this.#waiting.get(key)?.(undefined)
    const macs = await response
    this.#waiting.delete(key)
    if (macs) this.#responsive.add(owner)
    else if (isSent && !this.#responsive.has(owner)) this.#skipUntil.set(owner, clock.now() + unsupportedMs)
    return macs
  }
}
