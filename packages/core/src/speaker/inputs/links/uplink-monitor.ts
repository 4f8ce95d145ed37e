import type { Advertisement } from '@carillon/model'
import { type Clock, familyOf } from '@carillon/runtime'
import { Debounce, diffLists, sameSet } from '@carillon/runtime/unstable'
import { defenceMs, uplinkCheck } from '../../timeouts.ts'
import { type LinkProber, maxTargets, type Uplink } from './link-prober.ts'

interface UplinkMonitorContext {
  readonly clock: Clock
  readonly prober: LinkProber
  /** Repeats the gratuitous ARP and unsolicited NA of this node's VIPs. */
  readonly reannounce: () => void
  /** Checks also while this node holds no VIP: the result decides about its hold-down after a partition. */
  readonly checksAsStandby?: boolean
  /** Called when a result has changed. */
  readonly changed: () => void
}

/** The inputs from a plan. */
interface Situation {
  readonly held: readonly Advertisement[]
  readonly alive: ReadonlySet<string> | undefined
  /** This node's subnets that contain VIPs. */
  readonly subnets: Iterable<string> | undefined
}

interface Result {
  /** The neighbours that have not replied. */
  readonly silent: readonly string[]
  /** A neighbour that was silent has replied. */
  readonly hasRecovered: boolean
  /** Undefined if no neighbour is known, besides the hosts of members. */
  readonly replies: boolean | undefined
  /** The number of consecutive checks without a reply. */
  readonly misses: number
  /** Infinite while the default gateway is silent. The peers that return with it need `defenceMs` to settle their ownership claims. */
  readonly gatewayLostUntil: number
}

const noResult: Result = {
  silent: [],
  hasRecovered: false,
  replies: undefined,
  misses: 0,
  gatewayLostUntil: Number.NEGATIVE_INFINITY,
}

/** The back-off is proportional to the time without a change, so it prolongs an outage only by a small fraction. */
const intervalAfter = (unchangedMs: number): number =>
  Math.min(uplinkCheck.maxMs, Math.max(uplinkCheck.firstMs, unchangedMs / uplinkCheck.backOffRatio))

/**
 * Makes sure that announcements reach the router. They are not acknowledged, and gossip continues while the uplink of the members'
 * switch is down, so a router could keep the previous owner's MAC address for hours.
 *
 * Whenever this node acquires or reclaims a VIP, or the members change, it sends a request to its default gateway, or else to known neighbours.
 * It repeats each request that gets no reply, and announces its VIPs again with the first reply. One reply does not speak for the other
 * neighbours, because it may come from the same switch, even from a member's second link. A node that has lost all its peers keeps
 * checking, because only its gateway can reveal an outage. Otherwise an idle node sends nothing.
 */
export class UplinkMonitor implements Disposable {
  readonly #context: UplinkMonitorContext
  readonly #timer: Debounce
  /** By `Uplink.key`. */
  #results: ReadonlyMap<string, Result> = new Map()
  #situation: Situation = { held: [], alive: undefined, subnets: [] }
  /** The uplinks of the VIPs that this node has held last. */
  #uplinks: readonly Uplink[] = []
  #hadPeers = false
  #changedAt = 0
  #isChecking = false
  /** A change has happened since the running check sent its requests. */
  #isOutdated = false
  #isClosed = false

  constructor(context: UplinkMonitorContext) {
    this.#context = context
    this.#timer = new Debounce(context.clock, () => void this.#checkAll())
  }

  /** Call with each plan. */
  update(situation: Situation): void {
    const { held, alive = new Set<string>() } = situation
    const before = this.#situation
    this.#situation = situation
    const haveMembersChanged = !sameSet(alive, before.alive ?? new Set<string>())
    if (haveMembersChanged) this.#context.prober.rememberMembers()
    this.#hadPeers ||= alive.size > 1
    if (haveMembersChanged || hasGained(before.held, held)) this.#startChecks()
  }

  /** Call after an announcement that the router must not miss. */
  check(): void {
    // The change that has caused the announcement has its own check, and switches limit the frames per second.
    if (this.#context.clock.now() - this.#changedAt > uplinkCheck.firstMs) this.#startChecks()
  }

  #startChecks(): void {
    this.#changedAt = this.#context.clock.now()
    this.#isOutdated = true
    if (!this.#isChecking && !this.#isClosed) this.#timer.within(uplinkCheck.delayMs)
  }

  /** Whether this node has lost all its peers, and no default gateway replies any more. */
  get isCutOff(): boolean {
    const results = this.#uplinks.flatMap(
      ({ key, hasGateway }) => (hasGateway && this.#results.get(key)) || [],
    )
    return (
      this.#isAlone && results.length > 0 && results.every(({ misses }) => misses >= uplinkCheck.maxMisses)
    )
  }

  /** False if an uplink was silent in its last two checks: one reply may be lost. Undefined if no neighbour is known. */
  get doAllReply(): boolean | undefined {
    const known = [...this.#results.values()].filter(({ replies }) => replies !== undefined)
    return known.length === 0 ? undefined : known.every(({ misses }) => misses < 2)
  }

  /** Whether the default gateway on the VIP's link, or on any link, is silent or was silent in the outage that has just ended. */
  hasLostGateway(vip?: string): boolean {
    const results = vip === undefined ? [...this.#results.values()] : [this.#resultFor(vip)]
    return results.some(result => result !== undefined && this.#context.clock.now() < result.gatewayLostUntil)
  }

  /** Whether the default gateway on the VIP's link replies, and has not just been silent. */
  reachesGateway(vip: string): boolean {
    const hasGateway = this.#context.prober.uplinkTo(vip)?.hasGateway === true
    return hasGateway && this.#resultFor(vip)?.replies === true && !this.hasLostGateway(vip)
  }

  /**
   * Whether a gateway or a client replies on the VIP's link, given a neighbour that has replied there. The host of a failed member
   * replies too, and may have been cut off together with this node.
   */
  reachesClients(vip: string, neighbour: string | undefined): boolean {
    return (
      neighbour === undefined ||
      !this.#context.prober.isMember(neighbour) ||
      this.#resultFor(vip)?.replies === true
    )
  }

  #resultFor(vip: string): Result | undefined {
    return this.#results.get(this.#context.prober.uplinkTo(vip)?.key ?? '')
  }

  get #isAlone(): boolean {
    return this.#hadPeers && (this.#situation.alive?.size ?? 0) <= 1
  }

  async #checkAll(): Promise<void> {
    const { clock, prober, checksAsStandby } = this.#context
    const { held, subnets = [] } = this.#situation
    const targets = held.length === 0 && checksAsStandby ? [...subnets] : held.map(({ address }) => address)
    const startedAt = clock.now()
    // A node that has released its VIPs because it is cut off must notice the recovery.
    if (!this.isCutOff) this.#uplinks = prober.uplinksOf(subnets, new Set(targets.map(familyOf)))
    this.#isChecking = true
    this.#isOutdated = false
    const results = new Map(
      await Promise.all(this.#uplinks.map(async uplink => [uplink.key, await this.#probe(uplink)] as const)),
    )
    this.#isChecking = false
    if (this.#isClosed) return
    this.#apply(results)
    const waitsForAll = startedAt - this.#changedAt < uplinkCheck.partialMs
    const isPending = [...results.values()].some(
      ({ misses, silent }) => misses > 0 || (waitsForAll && silent.length > 0),
    )
    if (this.#isOutdated) this.#timer.within(uplinkCheck.delayMs)
    else if (isPending || (this.#isAlone && results.size > 0))
      this.#timer.within(Math.max(0, startedAt + intervalAfter(startedAt - this.#changedAt) - clock.now()))
  }

  async #probe(uplink: Uplink): Promise<Result> {
    const { prober, clock } = this.#context
    const before = this.#results.get(uplink.key) ?? noResult
    const known = await prober.neighboursOn(uplink)
    // The kernel forgets its neighbours during an outage.
    const remembered = uplink.hasGateway ? [] : before.silent.slice(0, maxTargets)
    const neighbours = [...new Set([...remembered, ...known])]
    const answers = await Promise.all(
      neighbours.map(neighbour => prober.anyRepliesOn(uplink.link, [neighbour], uplinkCheck.timeoutMs)),
    )
    const silent = neighbours.filter((_, i) => answers[i] === false)
    const hasRecovered = neighbours.some((neighbour, i) => answers[i] && before.silent.includes(neighbour))
    const hasReply = answers.includes(true)
    if (silent.length > 0 && !hasReply) {
      const gatewayLostUntil = uplink.hasGateway ? Number.POSITIVE_INFINITY : before.gatewayLostUntil
      return { silent, hasRecovered, replies: false, misses: before.misses + 1, gatewayLostUntil }
    }
    const gatewayLostUntil = Math.min(before.gatewayLostUntil, clock.now() + defenceMs)
    return { silent, hasRecovered, replies: hasReply || undefined, misses: 0, gatewayLostUntil }
  }

  #apply(results: ReadonlyMap<string, Result>): void {
    const { clock, reannounce, changed } = this.#context
    const before = this.#results
    const wasCutOff = this.isCutOff
    const didAllReply = this.doAllReply
    this.#results = results
    const flipped = [...results].filter(
      ([key, { replies }]) => before.has(key) && before.get(key)?.replies !== replies,
    )
    if (flipped.length > 0) this.#changedAt = clock.now()
    const hasRecovered = [...results.values()].some(result => result.hasRecovered)
    if (hasRecovered || flipped.some(([, { replies }]) => replies)) reannounce()
    if (flipped.length > 0 || wasCutOff !== this.isCutOff || (didAllReply && !this.doAllReply)) changed()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer.cancel()
  }
}

function hasGained(before: readonly Advertisement[], after: readonly Advertisement[]): boolean {
  if (before === after) return false
  const { removed, added } = diffLists(before, after)
  const updated = new Set(removed.map(({ address }) => address))
  return added.some(({ address }) => !updated.has(address))
}
