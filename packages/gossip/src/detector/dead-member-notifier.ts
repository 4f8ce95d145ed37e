import type { MemberRecord } from '../swim/member-record.ts'
import type { Prober } from '../swim/prober.ts'
import type { Swim } from '../swim/swim.ts'
import { notifyDeadMs } from '../timeouts.ts'
import { encodeMessage } from '../wire/index.ts'
import type { WatchList } from './watch-list.ts'

interface DeadMemberNotifierOptions {
  readonly swim: Swim
  readonly prober: Prober
  readonly list: WatchList
}

/**
 * Periodically sends the dead members that this node watches their own dead message. A member that was only
 * partitioned refutes the message once it is reachable. No timer runs while there are no such members.
 */
export class DeadMemberNotifier {
  readonly #options: DeadMemberNotifierOptions
  #cancel: (() => void) | undefined

  constructor(options: DeadMemberNotifierOptions) {
    this.#options = options
  }

  /** Call after the watch list has changed. */
  update(): void {
    if (!this.#cancel) this.#notifyAll()
  }

  stop(): void {
    this.#cancel?.()
  }

  #notifyAll(): void {
    const { swim, list } = this.#options
    const watched = swim.members
      .deadOrLeft()
      .filter(({ name, liveness }) => liveness === 'dead' && list.watchersOf(name).includes(swim.name))
    for (const record of watched) this.#notify(record)
    this.#cancel =
      watched.length > 0 ? swim.options.clock.after(notifyDeadMs, () => this.#notifyAll()) : undefined
  }

  #notify(record: MemberRecord): void {
    const { swim, prober } = this.#options
    const { name: node, incarnation } = record
    // This node may be on the wrong side of the partition, so it pings instead of spreading the failure report.
    const message = swim.isUnconfirmedDead(node)
      ? prober.ping(node, swim.nextSequence())
      : ({ type: 'dead', incarnation, node, from: swim.name } as const)
    swim.dissemination.sendRaw(record, [encodeMessage(message)], record)
  }
}
