import type { AddressQuery, StandbyAddress } from '@carillon/model'

/** An address that this node probes because it is the standby for it. */
export interface ProbeTarget {
  readonly standby: StandbyAddress
  readonly address: string
  readonly interfaces: AddressQuery['interfaces']
  readonly owner: string
  /** When this node became the standby for this address and owner. */
  readonly since: number
}

/** The probe queue for the addresses of one owner. */
interface OwnerQueue {
  readonly targets: ProbeTarget[]
  /** A stack of targets that are probed ahead of the round robin, most recently added first. */
  readonly urgent: ProbeTarget[]
  /** Round-robin position in `targets`. */
  next: number
  dueAt: number
}

/** Delay before an urgent target is probed, and between urgent targets of one owner. */
const urgentMs = 1000

/** Average interval between probes of one owner, and minimum interval between any two probes. */
const intervalMs = 3000
const minGapMs = 500

const interfacesOf = ({ advertisement }: StandbyAddress): AddressQuery['interfaces'] => {
  const { interfaces } = advertisement.options
  return Array.isArray(interfaces) ? interfaces : 'all'
}

/**
 * Decides which address to probe next, and when. Each owner is probed at a fixed rate, round robin over its
 * addresses, so probe traffic does not grow with the number of addresses. An address with a new owner is
 * urgent.
 */
export class ProbeSchedule {
  readonly #random: () => number
  #byAddress: ReadonlyMap<string, ProbeTarget> = new Map()
  #queues: ReadonlyMap<string, OwnerQueue> = new Map()
  readonly #urgent = new Set<string>()
  #notBefore = 0

  /** @param random source of jitter, so that nodes do not probe in step */
  constructor(random: () => number) {
    this.#random = random
  }

  update(standbyAddresses: readonly StandbyAddress[], now: number): void {
    const byAddress = new Map<string, ProbeTarget>()
    const queues = new Map<string, OwnerQueue>()
    const moved: ProbeTarget[] = []
    for (const standby of standbyAddresses) {
      const { after: owner, advertisement } = standby
      const { address } = advertisement
      const known = this.#byAddress.get(address)
      const since = known?.owner === owner ? known.since : now
      const target =
        known?.standby === standby
          ? known
          : { standby, address, interfaces: interfacesOf(standby), owner, since }
      byAddress.set(address, target)
      let queue = queues.get(owner)
      if (!queue) {
        const { next = 0, dueAt = now + urgentMs } = this.#queues.get(owner) ?? {}
        queue = { targets: [], urgent: [], next, dueAt }
        queues.set(owner, queue)
      }
      queue.targets.push(target)
      if (known?.owner !== owner) moved.push(target)
      else if (this.#urgent.has(address)) queue.urgent.push(target)
    }
    this.#byAddress = byAddress
    this.#queues = queues
    for (const address of this.#urgent) if (!byAddress.has(address)) this.#urgent.delete(address)
    for (const target of moved) this.prioritize(target, now)
  }

  /** When the next probe is due. Undefined if there are no targets. */
  get dueAt(): number | undefined {
    if (this.#queues.size === 0) return undefined
    let dueAt = Number.POSITIVE_INFINITY
    for (const queue of this.#queues.values()) dueAt = Math.min(dueAt, queue.dueAt)
    return Math.max(dueAt, this.#notBefore)
  }

  /** Takes the next target and schedules its owner's next probe. Call at `dueAt`. */
  next(now: number): ProbeTarget | undefined {
    let first: OwnerQueue | undefined
    for (const queue of this.#queues.values()) if (!first || queue.dueAt < first.dueAt) first = queue
    if (!first) return undefined
    const target = first.urgent.pop() ?? first.targets[first.next++ % first.targets.length]
    if (target) this.#urgent.delete(target.address)
    first.dueAt =
      now + (first.urgent.length > 0 ? urgentMs : Math.round(intervalMs * (0.75 + this.#random() / 2)))
    this.#notBefore = now + minGapMs
    return target
  }

  /** Marks a target as urgent. */
  prioritize(target: ProbeTarget, now: number): void {
    const queue = this.#queues.get(target.owner)
    if (!queue || this.#urgent.has(target.address)) return
    this.#urgent.add(target.address)
    queue.urgent.push(target)
    queue.dueAt = Math.min(queue.dueAt, now + urgentMs)
  }

  /** Whether the address is still a target with the same owner. */
  has({ address, owner }: Pick<ProbeTarget, 'address' | 'owner'>): boolean {
    return this.#byAddress.get(address)?.owner === owner
  }

  /** Returns all targets of an owner. */
  of(owner: string): readonly ProbeTarget[] {
    return this.#queues.get(owner)?.targets ?? []
  }
}
