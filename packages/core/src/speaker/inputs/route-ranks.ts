import { matchesAny, type Problem } from '@carillon/model'
import { epochsOf, type RouteRank } from '@carillon/model/unstable'
import type { Endpoint, Member } from '@carillon/runtime'
import { listed } from '@carillon/runtime/unstable'
import type { SpeakerOptions } from '../options.ts'
import { isHostSilent } from './host-probe.ts'
import type { Peers } from './peers.ts'
import type { Vips } from './vip-inputs.ts'

interface RouteRanksContext {
  readonly peers: Pick<Peers, 'others' | 'electors' | 'metadataOf'>
  /** How the user sets the option. */
  readonly option: () => string
  readonly changed: () => void
}

/** A member that is no longer alive, and whose routes a router may still have. */
interface Gone {
  /** Undefined if it did not rank its routes. */
  readonly rank: RouteRank | undefined
  isHostDead: boolean
  readonly cancel: () => void
  cancelProbe?: () => void
}

/** Longer than the usual hold times, and than a graceful restart. */
const staleRoutesMs = 300_000

/** A host can also die after its speaker has stopped. */
const reprobeMs = 1000
/** The first probe delays the failover. A later one repeats every second, so it must tolerate the longer pauses of a healthy host. */
const minProbeMs = { first: 40, later: 80 } as const
const maxNodes = 8

function endpointOf({ address }: Member): Endpoint {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? []
  return { address: host, port: Number(port) }
}

/** Follows the ranks of the members, and derives the rank of this node; see `RouteRank`. */
export class RouteRanks implements Disposable {
  /** Published also while ranking is inactive. A new object after each change. */
  own: RouteRank = { anycast: 0, owner: 0, localAs: 0, routerAs: 0 }
  readonly #options: SpeakerOptions
  readonly #context: RouteRanksContext
  /** The peers of the last update. */
  #alive: ReadonlyMap<string, Member> = new Map()
  readonly #gone = new Map<string, Gone>()
  #lacking: readonly string[] = []
  #inOtherAs: readonly string[] = []

  constructor(options: SpeakerOptions, context: RouteRanksContext) {
    this.#options = options
    this.#context = context
  }

  /** A route without a MED takes all traffic, so every node that may have a route must rank it. */
  get isActive(): boolean {
    return this.#lacking.length === 0
  }

  update({ config, labels }: Pick<Vips, 'config' | 'labels'>): void {
    this.#followMembers()
    const ranks = new Map(Array.from(this.#alive, ([name, member]) => [name, this.#rankOf(member)]))
    const all = [...ranks, ...Array.from(this.#gone, ([name, { rank }]) => [name, rank] as const)]
    this.#lacking = all.flatMap(([name, rank]) => (rank ? [] : name))

    const alive = [this.own, ...[...ranks.values()].flatMap(rank => rank ?? [])]
    const gone = [...this.#gone.values()].flatMap(({ rank, isHostDead }) =>
      rank ? { rank, isHostDead } : [],
    )
    const peer = config.peers.find(({ nodeSelectors }) => matchesAny(nodeSelectors, labels))
    const own = { ...epochsOf(alive, gone), localAs: peer?.myAsn ?? 0, routerAs: peer?.peerAsn ?? 0 }
    if (JSON.stringify(own) !== JSON.stringify(this.own)) this.own = own

    const isInOtherAs = (rank: RouteRank | undefined): boolean =>
      peer !== undefined &&
      rank !== undefined &&
      rank.routerAs === own.routerAs &&
      ![0, own.localAs].includes(rank.localAs)
    this.#inOtherAs = [...ranks].flatMap(([name, rank]) => (isInOtherAs(rank) ? name : []))
  }

  #rankOf(member: Member): RouteRank | undefined {
    return this.#context.peers.metadataOf(member)?.rank
  }

  #followMembers(): void {
    const { peers } = this.#context
    const before = this.#alive
    const present = new Set(peers.others().map(({ name }) => name))
    this.#alive = new Map(peers.electors().map(member => [member.name, member]))
    for (const name of this.#gone.keys()) if (present.has(name)) this.#forget(name)
    for (const [name, member] of before) if (!present.has(name)) this.#onGone(member)
  }

  #forget(name: string): void {
    const gone = this.#gone.get(name)
    gone?.cancel()
    gone?.cancelProbe?.()
    this.#gone.delete(name)
  }

  #onGone(member: Member): void {
    const { clock, membership } = this.#options
    const cancel = clock.after(staleRoutesMs, () => {
      this.#forget(member.name)
      this.#context.changed()
    })
    const gone: Gone = { rank: this.#rankOf(member), isHostDead: false, cancel }
    this.#gone.set(member.name, gone)
    // A member that has left has withdrawn its routes, or keeps serving them during a restart.
    const hasLeft = membership
      ?.members()
      .some(({ name, liveness }) => name === member.name && liveness === 'left')
    if (gone.rank && !hasLeft) void this.#confirm(member, gone, minProbeMs.first)
  }

  async #confirm(member: Member, gone: Gone, minWaitMs: number): Promise<void> {
    const { clock, log, membership } = this.#options
    const waitMs = Math.max(minWaitMs, (membership?.takeoverMs ?? 0) / 4)
    const isCurrent = (): boolean => this.#gone.get(member.name) === gone
    const isSilent = await isHostSilent(this.#options, endpointOf(member), waitMs)
    if (!isCurrent()) return
    if (!isSilent) {
      gone.cancelProbe = clock.after(reprobeMs, () => void this.#confirm(member, gone, minProbeMs.later))
      return
    }

    gone.isHostDead = true
    log.info({ host: member.name }, 'the host is dead: announcing better BGP routes than it had')
    this.#context.changed()
  }

  get problems(): readonly Problem[] {
    const problem = {
      severity: 'warning',
      kind: 'Speaker',
      name: this.#options.node,
      field: this.#context.option(),
    } as const
    const names = (list: readonly string[]): string => listed(list.toSorted(), maxNodes)
    if (this.#lacking.length > 0) {
      const message = `has no effect: the speakers of ${names(this.#lacking)} run without it, or with an older version`
      return [{ ...problem, message }]
    }
    if (this.#inOtherAs.length === 0) return []
    const message = `may have no effect: routers compare the MED only between routes from one AS, and ${names(this.#inOtherAs)} and this node have different ones`
    return [{ ...problem, message }]
  }

  [Symbol.dispose](): void {
    for (const name of this.#gone.keys()) this.#forget(name)
  }
}
