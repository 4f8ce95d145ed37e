import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'

interface FaultDeliveryContext {
  readonly clock: Clock
  /** Names of the members to deliver to. */
  readonly recipients: () => readonly string[]
  /** Resolves to false on failure. Never rejects. */
  readonly send: (member: string, message: Uint8Array) => Promise<boolean>
}

/** The last delivery attempt to a member. */
interface Delivery {
  readonly version: number
  readonly state: 'sending' | 'arrived' | 'failed'
}

/** Maximum number of concurrent sends, which bounds the TCP connections in a large cluster. */
const maxSending = 8

/** Delay before a failed send is retried. */
const retryMs = 5000

/**
 * Delivers this node's latest fault report to every member. At most one send per member is in flight, so an
 * older report cannot overtake a newer one. Intermediate versions may be skipped.
 */
export class FaultDelivery {
  readonly #context: FaultDeliveryContext
  readonly #deliveries = new Map<string, Delivery>()
  #version = 0
  #message: Uint8Array | undefined
  /** The report has no faults, so it is sent only to members that were sent an earlier report. */
  #isEmpty = true
  readonly #retry: Debounce

  constructor(context: FaultDeliveryContext) {
    this.#context = context
    this.#retry = new Debounce(context.clock, () => {
      for (const [name, { state }] of this.#deliveries)
        if (state === 'failed') this.#deliveries.set(name, { version: -1, state })
      this.flush()
    })
  }

  /** Replaces the report and starts delivering it. */
  publish(message: Uint8Array, isEmpty: boolean): void {
    // A fault that ended before it was reported changes nothing for the peers.
    if (isEmpty && this.#isEmpty) return
    this.#message = message
    this.#isEmpty = isEmpty
    this.#version++
    this.flush()
  }

  /** Sends the report to members that lack its current version, such as members that have just joined. */
  flush(): void {
    const message = this.#message
    if (!message || (this.#isEmpty && this.#deliveries.size === 0)) return
    const recipients = this.#context.recipients()
    const present = new Set(recipients)
    for (const name of this.#deliveries.keys()) if (!present.has(name)) this.#deliveries.delete(name)
    let sending = 0
    for (const { state } of this.#deliveries.values()) if (state === 'sending') sending++
    for (const name of recipients) {
      if (sending >= maxSending) return
      const last = this.#deliveries.get(name)
      if (last ? last.state === 'sending' || last.version === this.#version : this.#isEmpty) continue
      sending++
      void this.#send(name, message)
    }
  }

  async #send(name: string, message: Uint8Array): Promise<void> {
    const version = this.#version
    const sending: Delivery = { version, state: 'sending' }
    this.#deliveries.set(name, sending)
    const arrived = await this.#context.send(name, message)
    // The member may have left and rejoined during the send.
    if (this.#deliveries.get(name) === sending)
      this.#deliveries.set(name, { version, state: arrived ? 'arrived' : 'failed' })
    if (!arrived) this.#retry.within(retryMs)
    this.flush()
  }

  [Symbol.dispose](): void {
    this.#retry.cancel()
    this.#message = undefined
  }
}
