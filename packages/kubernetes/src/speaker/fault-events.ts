import type { AddressFault } from '@carillon/core'
import { faultKey } from '@carillon/core/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { eventReasons } from '../events/reasons.ts'

/** A warning for every Service that has this IP. */
export interface AddressWarning {
  readonly address: string
  readonly reason: string
  readonly message: string
}

/** Options of `FaultEvents`. */
export interface FaultEventsOptions {
  readonly node: string
  readonly clock: Clock
  /** The faults that any node has found. */
  readonly faults: () => readonly AddressFault[]
  readonly warn: (warnings: readonly AddressWarning[]) => void
  /** Called when a fault ends on an IP that this node kept announcing. */
  readonly recovered: (address: string) => void
}

/** Events are repeated while a fault lasts, as Kubernetes deletes them after an hour; in milliseconds. */
const repeatMs = 480_000

/**
 * Batch size, and the interval between batches in milliseconds. A misconfigured pool can affect thousands of
 * IPs, and the recorder drops events that arrive faster.
 */
const [batch, batchMs] = [20, 5000]

/** A fault that is older than this when first seen was already reported by another node. In milliseconds. */
const newMs = 15_000

const reasons: Readonly<Record<AddressFault['code'], string>> = {
  unannounced: eventReasons.announceFailed,
  failed: eventReasons.announceFailed,
  conflict: eventReasons.addressConflict,
  silent: eventReasons.addressSilent,
  misdirected: eventReasons.addressMisdirected,
  kernel: eventReasons.kernelRefused,
  dsrPath: eventReasons.dsrPathFailed,
  hook: eventReasons.hookFailed,
  outdated: eventReasons.announceFailed,
  unmatched: eventReasons.announceFailed,
}

/** Emits warning events for the IP faults that this node detected. Each node reports only its own findings. */
export class FaultEvents implements Disposable {
  readonly #options: FaultEventsOptions
  #known: ReadonlyMap<string, AddressFault> = new Map()
  /** Keys of the faults that are waiting to be reported. */
  readonly #waiting = new Set<string>()
  #cancelBatch: (() => void) | undefined
  readonly #repeat: Debounce

  constructor(options: FaultEventsOptions) {
    this.#options = options
    this.#repeat = new Debounce(options.clock, () => {
      for (const [key, { foundBy }] of this.#known) if (foundBy === options.node) this.#waiting.add(key)
      this.update()
    })
  }

  /** Call whenever the faults have changed. */
  update(): void {
    const { node, clock, faults, recovered } = this.#options
    const before = this.#known
    const after = new Map(faults().map(fault => [faultKey(fault), fault]))
    this.#known = after
    for (const [key, fault] of after) {
      if (fault.foundBy !== node) continue
      const known = before.get(key)
      // Skip a fault that another node detected first: that node has reported it.
      const isNew = known
        ? known.foundBy === node && known.message !== fault.message
        : clock.date().getTime() - Date.parse(fault.since) < newMs
      if (isNew) this.#waiting.add(key)
    }
    for (const [key, { address, code, node: owner }] of before) {
      const isAnnounced = code !== 'unannounced' && code !== 'failed'
      if (isAnnounced && owner === node && !after.has(key)) recovered(address)
    }
    if (!this.#cancelBatch) this.#warn()
    if (after.size > 0) this.#repeat.within(repeatMs)
  }

  #warn(): void {
    this.#cancelBatch = undefined
    const warnings: AddressWarning[] = []
    for (const key of this.#waiting) {
      if (warnings.length === batch) break
      this.#waiting.delete(key)
      const fault = this.#known.get(key)
      if (fault) warnings.push({ ...fault, reason: reasons[fault.code] })
    }
    if (warnings.length === 0) return
    this.#options.warn(warnings)
    this.#cancelBatch = this.#options.clock.after(batchMs, () => this.#warn())
  }

  [Symbol.dispose](): void {
    this.#cancelBatch?.()
    this.#repeat.cancel()
  }
}
