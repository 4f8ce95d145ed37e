import { createHash } from 'node:crypto'
import type { Advertisement } from '@carillon/model'
import type { Clock, Logger } from '@carillon/runtime'
import { withoutHostPrefix } from '../announcers/announcement.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import { type MoveLine, moveLines, type VipMove, vipLine } from './move-lines.ts'
import { describeFailure } from './owner-failure.ts'

/** The newly acquired addresses of one announcer, tracked until all are announced or have failed. */
interface PendingAnnouncements {
  readonly takeover: string
  readonly since: number
  readonly count: number
  readonly waiting: Set<string>
  readonly failed: string[]
}

/** Maximum number of addresses listed in a log line. */
const maxAddresses = 5

/** Maximum number of nodes, or pairs of nodes, listed in a log line. */
const maxNodes = 8

/**
 * Summarizes each failover in a few log lines, regardless of the number of addresses: the membership change,
 * the moves in words, their totals for programs, and the time until the addresses were announced. The lines
 * share an id in the field `takeover`.
 *
 * The speaker calls `start` when a change arrives, then `begin` and `end` around applying the plan.
 * Announcers may finish after `end`.
 */
export class FailoverLog {
  readonly #clock: Clock
  readonly #log: Logger
  readonly #seed: string
  #count = 0
  #id: string | undefined
  #since: number | undefined
  #alive: ReadonlySet<string> | undefined
  /** The number of Services by old and new owner. */
  #moves = new Map<string, number>()
  #cause: string | undefined
  #acquired = new Set<string>()
  #released = new Set<string>()
  /** The announcers of `#acquired` and of `#released`. */
  readonly #announcers = { acquired: new Set<string>(), released: new Set<string>() }
  /** By announcer and address, whether the announcement succeeded. Holds results that arrive before `end`. */
  #announced = new Map<string, Map<string, boolean>>()
  #started: { readonly announcer: string; readonly addresses: readonly string[] }[] = []
  readonly #pending = new Map<string, PendingAnnouncements>()

  /** @param seed makes the ids unique to this process */
  constructor(clock: Clock, log: Logger, seed: string) {
    this.#clock = clock
    this.#log = log
    this.#seed = seed
  }

  /** The id of the current failover. */
  get takeover(): string {
    this.#id ??= createHash('sha256')
      .update(`${this.#seed} ${++this.#count}`)
      .digest('hex')
      .slice(0, 4)
    return this.#id
  }

  /** Starts timing a failover. Call on any change that may move addresses. */
  start(): void {
    this.#since ??= this.#clock.now()
  }

  /**
   * Logs the membership change, if any. Call before applying a plan.
   *
   * @param silentMs returns how long a failed node had been unreachable
   */
  begin(
    alive: ReadonlySet<string> | undefined,
    silentMs: (node: string) => number | undefined = () => undefined,
  ): void {
    this.start()
    const before = this.#alive
    if (alive === before) return
    this.#alive = alive
    if (!before || !alive) return
    const gone = [...before].filter(name => !alive.has(name))
    const came = [...alive].filter(name => !before.has(name))
    if (gone.length + came.length === 0) return
    const silences = gone.flatMap(name => silentMs(name) ?? [])
    const fields = {
      takeover: this.takeover,
      ...(gone.length > 0 ? { gone: gone.sort().slice(0, maxNodes) } : {}),
      ...(silences.length > 0 ? { silentMs: Math.max(...silences) } : {}),
      ...(came.length > 0 ? { came: came.sort().slice(0, maxNodes) } : {}),
      alive: alive.size,
    }
    this.#log.info(fields, 'cluster membership changed')
  }

  /** Records a change of an announcer's desired advertisements. An updated advertisement is in both lists. */
  applied(announcer: string, removed: readonly Advertisement[], added: readonly Advertisement[]): void {
    const released = new Set(removed.map(({ address }) => address))
    const acquired: string[] = []
    for (const { address } of added) if (!released.delete(address)) acquired.push(address)
    for (const address of released) this.#released.add(withoutHostPrefix(address))
    for (const address of acquired) this.#acquired.add(withoutHostPrefix(address))
    if (acquired.length > 0) this.#announcers.acquired.add(announcer)
    if (released.size > 0) this.#announcers.released.add(announcer)
    const pending = this.#pending.get(announcer)
    for (const address of released) pending?.waiting.delete(address)
    // The remaining addresses were released before they were announced.
    if (pending?.waiting.size === 0) this.#pending.delete(announcer)
    if (acquired.length > 0) this.#started.push({ announcer, addresses: acquired })
  }

  /** Counts a speaker event if it is an owner change. */
  countMove(event: Omit<SpeakerEvent, 'at'>): void {
    const { type, from, to } = event
    if (type !== 'ownerChanged') return
    this.#cause ??= describeFailure(event)
    const move = `${from ?? 'nobody'} > ${to ?? 'nobody'}`
    this.#moves.set(move, (this.#moves.get(move) ?? 0) + 1)
  }

  /** Records that an announcer has announced an address, or failed to. */
  announced(announcer: string, address: string, succeeded: boolean): void {
    const pending = this.#pending.get(announcer)
    if (this.#since !== undefined) {
      const announced = this.#announced.get(announcer) ?? new Map()
      this.#announced.set(announcer, announced.set(address, succeeded))
    }
    if (pending) this.#complete(announcer, pending, address, succeeded)
  }

  /** Logs the moved addresses. Call after applying a plan. */
  end(moves: readonly VipMove[]): void {
    const since = this.#since ?? this.#clock.now()
    for (const { fields, message } of [...moveLines(moves), ...this.#localLines(moves)])
      this.#log.info({ takeover: this.takeover, ...fields }, message)
    if (this.#acquired.size + this.#released.size + this.#moves.size > 0) {
      const addresses = [...this.#acquired]
      const fields = {
        takeover: this.takeover,
        ...(this.#cause !== undefined && { cause: this.#cause }),
        takes: addresses.length,
        gives: this.#released.size,
        ...(addresses.length > 0 ? { addresses: addresses.slice(0, maxAddresses) } : {}),
        ...(this.#moves.size > 0
          ? { services: Object.fromEntries([...this.#moves].slice(0, maxNodes)) }
          : {}),
      }
      this.#log.info(fields, 'address owners changed')
    }
    for (const { announcer, addresses } of this.#started) {
      const waiting = new Set(addresses)
      const pending: PendingAnnouncements = {
        takeover: this.takeover,
        since,
        count: addresses.length,
        waiting,
        failed: [],
      }
      this.#pending.set(announcer, pending)
      for (const [address, succeeded] of this.#announced.get(announcer) ?? [])
        this.#complete(announcer, pending, address, succeeded)
    }
    this.#id = undefined
    this.#cause = undefined
    this.#since = undefined
    this.#moves = new Map()
    this.#acquired = new Set()
    this.#released = new Set()
    this.#announced = new Map()
    this.#started = []
    this.#announcers.acquired.clear()
    this.#announcers.released.clear()
  }

  /** Words the changes of this node that no move explains, as with an anycast route, or a lease that follows its election. */
  #localLines(moves: readonly VipMove[]): readonly MoveLine[] {
    return (['acquired', 'released'] as const).flatMap(verb => {
      const rest = new Set(verb === 'acquired' ? this.#acquired : this.#released)
      if (rest.size > 0) for (const { address } of moves) rest.delete(address)
      const announcers = [...this.#announcers[verb]].join(', ')
      return rest.size > 0 ? vipLine([...rest], `${verb} by this node (${announcers})`) : []
    })
  }

  #complete(announcer: string, pending: PendingAnnouncements, address: string, succeeded: boolean): void {
    if (!pending.waiting.delete(address)) return
    if (!succeeded) pending.failed.push(address)
    if (pending.waiting.size > 0) return
    this.#pending.delete(announcer)
    const { takeover, since, count, failed } = pending
    const fields = {
      takeover,
      announcer,
      addresses: count - failed.length,
      ms: Math.round(this.#clock.now() - since),
    }
    if (failed.length === 0) this.#log.info(fields, 'announced')
    else
      this.#log.warn(
        { ...fields, failed: failed.length, such: failed.slice(0, maxAddresses) },
        'some addresses could not be announced',
      )
  }
}
