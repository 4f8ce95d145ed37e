import type { AddressQuery, StandbyAddress } from '@carillon/model'
import { diffLists } from '@carillon/runtime/unstable'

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
  targets: ProbeTarget[]
  /** A stack of targets that are probed ahead of the round robin, most recently added first. */
  urgent: ProbeTarget[]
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
  #standbyAddresses: readonly StandbyAddress[] = []
  readonly #byAddress = new Map<string, ProbeTarget>()
  readonly #queues = new Map<string, OwnerQueue>()
  readonly #urgent = new Set<string>()
  #notBefore = 0

  /** @param random source of jitter, so that nodes do not probe in step */
  constructor(random: () => number) {
    this.#random = random
  }

  update(standbyAddresses: readonly StandbyAddress[], now: number): void {
    const { removed, added } = diffLists(this.#standbyAddresses, standbyAddresses)
    this.#standbyAddresses = standbyAddresses
    const before = new Map<string, ProbeTarget>()
    for (const { advertisement } of removed) {
      const target = this.#byAddress.get(advertisement.address) as ProbeTarget
      before.set(target.address, target)
      this.#byAddress.delete(target.address)
    }
    const wasUrgent = new Set([...before.keys()].filter(address => this.#urgent.has(address)))
    this.#dequeue(before)
    for (const standby of added) {
      const { after: owner, advertisement } = standby
      const { address } = advertisement
      const known = before.get(address)
      const hasMoved = known?.owner !== owner
      const target = {
        standby,
        address,
        interfaces: interfacesOf(standby),
        owner,
        since: hasMoved ? now : known.since,
      }
      const queue = this.#queues.get(owner) ?? { targets: [], urgent: [], next: 0, dueAt: now + urgentMs }
      this.#byAddress.set(address, target)
      this.#queues.set(owner, queue)
      queue.targets.push(target)
      if (hasMoved || wasUrgent.has(address)) this.prioritize(target, now)
    }
    for (const [owner, { targets }] of this.#queues) if (targets.length === 0) this.#queues.delete(owner)
  }

  /** @param targets by address */
  #dequeue(targets: ReadonlyMap<string, ProbeTarget>): void {
    const stays = ({ address }: ProbeTarget): boolean => !targets.has(address)
    for (const address of targets.keys()) this.#urgent.delete(address)
    for (const owner of new Set(Array.from(targets.values(), target => target.owner))) {
      const queue = this.#queues.get(owner) as OwnerQueue
      queue.targets = queue.targets.filter(stays)
      queue.urgent = queue.urgent.filter(stays)
    }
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
