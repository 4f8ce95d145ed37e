import { kernelLoopback } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { type Deadline, type Fence, type Loopback, platformOf } from '@carillon/runtime/unstable'

/** How often a fence that the kernel has refused is tried again. */
const recheckMs = 10_000

/** No VIP has this address, so testing the fence disturbs none. */
const testAddress = '127.77.0.1'

/** The deadline of a fence that passes no traffic. */
export const closed: Deadline = { timeoutMs: 0, notAfter: 0 }

/** Creates the fences of a node, and finds out whether its kernel supports them. */
export class Fences {
  readonly loopback: Loopback
  readonly #clock: Clock
  readonly #mark: number
  #lastTest: { readonly at: number; readonly failure: Promise<string | undefined> } | undefined

  /** @param mark identifies the fences of this node on its host */
  constructor({ network, clock }: AnnouncerContext, mark: number) {
    this.loopback = platformOf(network)?.loopback ?? kernelLoopback()
    this.#clock = clock
    this.#mark = mark
  }

  create(address: string): Fence {
    return this.loopback.fence([address], this.#mark)
  }

  /** Resolves to the reason why this host cannot enforce a lease, if there is one. */
  async failure(): Promise<string | undefined> {
    const now = this.#clock.now()
    const last = this.#lastTest
    const isDue = !last || (now - last.at > recheckMs && (await last.failure) !== undefined)
    // The check of another VIP may have started the next test meanwhile.
    if (isDue && last === this.#lastTest) this.#lastTest = { at: now, failure: this.#test() }
    return this.#lastTest?.failure
  }

  async #test(): Promise<string | undefined> {
    try {
      const fence = this.create(testAddress)
      await fence.set(closed).finally(() => fence.remove().catch(() => {}))
      return undefined
    } catch (error) {
      return `cannot enforce a lease, which needs nftables: ${(error as Error).message}`
    }
  }

  /** Makes an error the result of `failure` until the next test, and throws it. */
  refuse(error: Error): never {
    this.#lastTest = { at: this.#clock.now(), failure: Promise.resolve(error.message) }
    throw error
  }
}
