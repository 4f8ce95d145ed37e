import type { Clock } from '@carillon/runtime'
import { Timers } from '@carillon/runtime/unstable'
import type { MessageCounters } from '../message-counters.ts'
import type { Dialer } from '../transport/dialer.ts'
import type { PushPull as PushPullMessage } from '../wire/index.ts'
import { isLive, type MemberRecord } from './member-record.ts'
import { endpointOf, type NodeAddress } from './node-address.ts'
import type { Swim } from './swim.ts'

interface PushPullOptions {
  readonly swim: Swim
  readonly dialer: Pick<Dialer, 'pushPull'>
  readonly counters: MessageCounters
  /** The real clock. The timers of SWIM's clock are stretched during an overload. */
  readonly clock: Clock
  /** See `MemberOptions`. */
  readonly prepareState?: (join: boolean) => Promise<void>
}

/** Mean delay of the follow-up push/pull after learning many new members, in milliseconds. Doubled after learning only a few. */
const repeatMs = 500

/** Maximum number of peers that `catchUp` tries, and the timeout for each in milliseconds. */
const maxCatchUpPeers = 4
const catchUpTimeoutMs = 500

/** Average number of peers that run a push/pull with a rejoined member. */
const syncsPerRejoin = 4

/**
 * After this many rejoins, as when a partition heals, a node runs `healingRounds` push/pulls, about `healingIntervalMs` apart. The
 * broadcast queues are then so long that suspicions could expire before gossip delivers their refutations.
 */
const manyRejoins = 16
const healingIntervalMs = 1500

/** 1 round for 100 members, and 4 for 1,000. */
const healingRounds = (size: number): number => Math.max(1, Math.ceil(Math.log2(size / 64)))

/** Mean push/pull interval of an observer, which receives no gossip, in milliseconds per 32 members. */
const pollMs = 1000

/** New members count as few if they are less than one in this many of the table. */
const fewOneIn = 50

/**
 * memberlist's push/pull (anti-entropy): exchanges full member tables on join, periodically with a random
 * peer, and again shortly after each exchange that revealed new members.
 */
export class PushPull {
  readonly #options: PushPullOptions
  /** Size of the table after the last exchange. */
  #knownSize = 1
  readonly #timers: Timers<'periodic' | 'repeat' | 'poll' | `rejoin ${string}`>
  readonly #healing: Timers<number>
  /** Rejoins since the end of the last healing rounds. */
  #rejoins = 0
  #stopped = false

  constructor(options: PushPullOptions) {
    this.#options = options
    this.#timers = new Timers(options.swim.options.clock)
    this.#healing = new Timers(options.clock)
  }

  start(): void {
    this.#schedule(true)
    this.pollWhileObserving()
  }

  /** Runs push/pull periodically for as long as this node is an observer. */
  pollWhileObserving(): void {
    this.#timers.cancel('poll')
    const { swim } = this.#options
    if (this.#stopped || swim.own.isParticipating || swim.own.leaving) return
    const delay = pollMs * Math.ceil(swim.members.size / 32) * (0.5 + swim.options.random())
    this.#timers.set(
      'poll',
      delay,
      () => void this.syncWithRandom(true).then(() => this.pollWhileObserving()),
    )
  }

  stop(): void {
    this.#stopped = true
    this.#timers.cancelAll()
    this.#healing.cancelAll()
  }

  /** Exchanges tables with the member at an address. Resolves to false if it does not respond. */
  syncWith(at: NodeAddress, join: boolean): Promise<boolean> {
    return this.#exchange(at, join, this.#options.swim.options.settings.tcpTimeoutMs)
  }

  /**
   * Exchanges tables with the first peer that responds and treats its table as authoritative, because dead
   * messages that this node missed are not gossiped again.
   */
  async catchUp(): Promise<void> {
    const { members, options } = this.#options.swim
    for (const peer of members.sample(maxCatchUpPeers, options.random, record => this.#eligible(record)))
      if (this.#stopped || (await this.#exchange(peer, false, catchUpTimeoutMs, true))) return
  }

  /**
   * Schedules a push/pull with a rejoined member, which may have declared its peers dead and missed their
   * refutations. In a large cluster, only a random few nodes do this.
   */
  syncRejoined(member: MemberRecord): void {
    const { swim } = this.#options
    const { random, settings } = swim.options
    if (++this.#rejoins === manyRejoins) this.#heal()
    const key = `rejoin ${member.name}` as const
    if (random() * swim.members.size > syncsPerRejoin || this.#timers.pending.has(key)) return
    this.#timers.set(key, settings.gossipIntervalMs * (1 + random()), () => {
      const now = swim.members.get(member.name)
      if (now && isLive(now) && !swim.own.leaving) void this.syncWith(now, false)
    })
  }

  /**
   * Fixes the times of all rounds at once. The work of one round makes this node late for a few seconds. On SWIM's clock, that would
   * postpone the other rounds until the suspicions have expired.
   */
  #heal(): void {
    const { members, options } = this.#options.swim
    const rounds = healingRounds(members.size)
    const intervalMs = healingIntervalMs * (options.slowdown?.() ?? 1)
    for (let round = 0; round < rounds; round++)
      this.#healing.set(round, intervalMs * (round + 0.75 + options.random() / 2), () => {
        if (round === rounds - 1) this.#rejoins = 0
        void this.syncWithRandom()
      })
  }

  async #exchange(
    at: NodeAddress,
    join: boolean,
    timeoutMs: number,
    authoritative = false,
  ): Promise<boolean> {
    const { swim } = this.#options
    const response = await this.fetch(at, join, timeoutMs)
    if (!response) return false
    if (this.merge(response, at, authoritative) > 0 && swim.options.settings.watch) swim.own.announce()
    return true
  }

  /** Exchanges tables without merging the response. Resolves to undefined on failure. */
  async fetch(at: NodeAddress, join: boolean, timeoutMs: number): Promise<PushPullMessage | undefined> {
    const { swim, dialer, prepareState } = this.#options
    if (prepareState) await prepareState(join)
    const response = await dialer.pushPull(at, swim.table(join), timeoutMs)
    return this.#stopped ? undefined : response
  }

  /** Merges a received table; returns the number of new members. `authoritative`: see `Swim.merge`. */
  merge(table: PushPullMessage, from: NodeAddress, authoritative = false): number {
    const { swim, counters } = this.#options
    const { size: before } = swim.members
    if (!swim.merge(table, authoritative)) counters.dropped('incompatibleVersions', endpointOf(from))
    const { size } = swim.members
    // When many members join at once, gossip would take seconds to spread them all, and might miss the last.
    const added = size - this.#knownSize
    this.#knownSize = size
    if (added > 0 && swim.options.settings.watch) this.#repeat(added >= size / fewOneIn)
    return size - before
  }

  #schedule(first: boolean): void {
    const { swim } = this.#options
    const { pushPullIntervalMs } = swim.options.settings
    if (pushPullIntervalMs <= 0) return
    const n = swim.members.size
    const interval = n <= 32 ? pushPullIntervalMs : pushPullIntervalMs * (Math.ceil(Math.log2(n) - 5) + 1)
    const delay = first ? swim.options.random() * interval : 0
    this.#timers.set('periodic', delay + interval, () => {
      this.#schedule(false)
      void this.syncWithRandom()
    })
  }

  /** Exchanges tables with a random member. `authoritative`: see `Swim.merge`. */
  async syncWithRandom(authoritative = false): Promise<void> {
    const { members, options } = this.#options.swim
    const [peer] = members.sample(1, options.random, record => this.#eligible(record))
    if (peer) await this.#exchange(peer, false, options.settings.tcpTimeoutMs, authoritative)
  }

  #eligible({ liveness, name }: MemberRecord): boolean {
    return liveness === 'alive' && name !== this.#options.swim.name
  }

  /** Schedules two exchanges with random members, because the first member may have missed the same update. */
  syncLater(): void {
    if (!this.#stopped) this.#repeat(false, 2 * repeatMs, 4 * repeatMs)
  }

  /** Schedules another exchange, later after few new members. */
  #repeat(soon: boolean, ms = soon ? repeatMs : 2 * repeatMs, againMs = 0): void {
    const { swim } = this.#options
    if (this.#timers.pending.has('repeat') && !soon) return
    const delay = ms * (0.5 + swim.options.random())
    this.#timers.set('repeat', delay, () => {
      void this.syncWithRandom()
      if (againMs > 0) this.#repeat(false, againMs)
    })
  }
}
