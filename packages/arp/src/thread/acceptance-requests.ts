import { type Acceptance, coalesce } from '@carillon/runtime/unstable'
import type { AcceptanceCheck } from '../interface-responder.ts'

/** Frames per VIP that may wait for its acceptance. Clients repeat their frames beyond that. */
const maxWaiting = 32

/** Makes the local delivery accept the VIPs of one announcer, and holds back each announcement and reply until it does. */
export class AcceptanceRequests implements AcceptanceCheck {
  readonly #acceptance: Acceptance
  readonly #requested = new Set<string>()
  /** Another host answers the clients for these. A frame on a second interface must not bring them back. */
  readonly #deferred = new Set<string>()
  readonly #waiting = new Map<string, Map<unknown, () => void>>()
  readonly #unsent: string[] = []
  readonly #send = coalesce(() => this.#acceptance.emit('requested', this.#unsent.splice(0)))

  constructor(acceptance: Acceptance) {
    this.#acceptance = acceptance
    acceptance.on('changed', this.#resume)
  }

  isAccepted(address: string): boolean {
    if (this.#deferred.has(address)) return false
    // A VIP that is still on lo from an earlier time must not be removed now.
    this.request(address)
    return this.#acceptance.isAccepted(address)
  }

  whenAccepted(address: string, key: unknown, retry: () => void): void {
    const waiting = this.#waiting.get(address) ?? new Map()
    this.#waiting.set(address, waiting)
    if (!waiting.has(key) && waiting.size < maxWaiting) waiting.set(key, retry)
  }

  request(address: string): void {
    if (this.#requested.has(address)) return
    this.#requested.add(address)
    this.#deferred.delete(address)
    this.#acceptance.requested.add(address)
    this.#notify(address)
    // No report will follow for a VIP that has stayed on lo during its deferral.
    this.#resume([address])
  }

  /** Releases a VIP until the next `request`. */
  defer(address: string): void {
    this.release(address)
    this.#deferred.add(address)
  }

  release(address: string): void {
    this.#deferred.delete(address)
    this.#waiting.delete(address)
    if (!this.#requested.has(address)) return
    this.#requested.delete(address)
    this.#acceptance.requested.delete(address)
    this.#notify(address)
  }

  #notify(address: string): void {
    this.#unsent.push(address)
    this.#send()
  }

  readonly #resume = (addresses: readonly string[]): void => {
    for (const address of addresses) {
      const waiting = this.#waiting.get(address)
      if (!waiting || !this.#acceptance.isAccepted(address)) continue
      this.#waiting.delete(address)
      for (const retry of waiting.values()) retry()
    }
  }

  close(): void {
    this.#acceptance.off('changed', this.#resume)
    for (const address of this.#requested) this.release(address)
  }
}
