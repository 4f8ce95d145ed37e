import { type Logger, parseAddress } from '@carillon/runtime'
import { dnsLookup, isNegativeAnswer, type JoinTarget, parseJoinTarget } from '@carillon/runtime/unstable'
import { isLive } from '../swim/member-record.ts'
import { addressText, endpointOf, type NodeAddress, sameBytes } from '../swim/node-address.ts'
import { shuffle } from '../swim/shuffle.ts'
import type { Swim } from '../swim/swim.ts'
import { NO_BYTES } from '../wire/index.ts'
import { JoinList, warnAfterMs } from './join-list.ts'
import type { Resolve } from './resolve.ts'

interface JoinerOptions {
  readonly swim: Swim
  readonly targets: readonly string[]
  readonly defaultPort: number
  readonly pushPull: (at: NodeAddress) => Promise<boolean>
  /** Pings the member `name` at an address, or any member there if `name` is empty. Calls back with the ack's payload. */
  readonly ping: (at: NodeAddress, name: string, answered: (payload: Uint8Array) => void) => void
  readonly log: Logger
  readonly resolve?: Resolve
}

/** Maximum number of concurrent join attempts. */
const maxConcurrent = 8

/** Average number of members that ping a dead member in one round. */
const pingsPerDeadMember = 4

/** Multiplier for the rejoin interval while this node is the only live member. */
const aloneFactor = 0.25

/** Time after its start in which a node is expected to find its peers through its own join list, in milliseconds. */
const bootstrapMs = 5000

/** Ack payload of a node that has joined a cluster through its own join list, or is about to. */
const hasClusterPayload = Uint8Array.of(1)

const textOf = ({ addr, port }: NodeAddress): string => `${addressText(addr)} ${port}`

/** Retries the join targets until all are members, and pings dead members until they rejoin or are reaped. */
export class Joiner {
  readonly #options: JoinerOptions
  /** Addresses still to be contacted in this round. */
  readonly #toContact = new Map<string, NodeAddress>()
  readonly #joining = new Set<string>()
  readonly #targets: readonly JoinTarget[]
  readonly #joinList: JoinList
  /** Addresses that responded to the last join attempt, whether or not they became members. */
  readonly #answered = new Set<string>()
  /** For each join address, the name of the last live member seen there. */
  readonly #lastMembers = new Map<string, string>()
  /** Join targets for which DNS has not answered yet. */
  readonly #unresolved: Set<JoinTarget>
  #onResolved = (): void => {}
  /** See `Gossip.joinListResolved`. */
  readonly resolved: Promise<void> = new Promise(resolve => {
    this.#onResolved = resolve
  })
  #startedAt = 0
  #cancelWarning: (() => void) | undefined
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(options: JoinerOptions) {
    this.#options = options
    this.#targets = options.targets.map(target => parseJoinTarget(target, options.defaultPort))
    this.#unresolved = new Set(this.#targets)
    this.#joinList = new JoinList(at => this.#isReachable(at))
  }

  start(): void {
    const { clock } = this.#options.swim.options
    this.#startedAt = clock.now()
    for (const { at, named } of this.#targets)
      this.#joinList.resolved(at, named, named ? [] : [{ addr: parseAddress(at.address), port: at.port }])
    this.#warn()
    if (this.#targets.length > 0) this.#cancelWarning = clock.after(warnAfterMs, () => this.#warn())
    void this.#startRound()
  }

  /** Join targets that have not responded for five seconds, as `address:port` or `name:port`. */
  unanswered(): readonly string[] {
    return this.#joinList.unanswered(this.#options.swim.options.clock.now())
  }

  /** The ack payload for a ping that names no receiver. See `#checkAddressReuse`. */
  discoveryPayload(): Uint8Array {
    const { swim } = this.#options
    const isBootstrapping = swim.options.clock.now() - this.#startedAt < bootstrapMs
    return this.#targets.length > 0 && (isBootstrapping || swim.livePeers().length > 0)
      ? hasClusterPayload
      : NO_BYTES
  }

  #warn(): void {
    const { swim, log } = this.#options
    for (const warning of this.#joinList.warnings(swim.options.clock.now())) log.warn({}, warning)
  }

  /** Whether an address responds. This node's own address always does. */
  #isReachable(at: NodeAddress): boolean {
    const { swim } = this.#options
    const key = textOf(at)
    return key === textOf(swim.own.address) || this.#answered.has(key) || this.#liveAt(at) !== undefined
  }

  /** The name of the live member at an address. */
  #liveAt(at: NodeAddress): string | undefined {
    const { address, port } = endpointOf(at)
    const known = this.#options.swim.members.atAddress(address, port)
    return known && isLive(known) ? known.name : undefined
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
    this.#cancelWarning?.()
    this.#onResolved()
  }

  /** Tries each target once and resolves with the number that responded. */
  async join(targets: readonly string[]): Promise<number> {
    const parsed = targets.map(target => parseJoinTarget(target, this.#options.defaultPort))
    const resolved = await Promise.all(parsed.map(target => this.#addressesOf(target)))
    const answered = await Promise.all(resolved.flat().map(at => this.#options.pushPull(at)))
    return answered.filter(Boolean).length
  }

  async #addressesOf(target: JoinTarget): Promise<readonly NodeAddress[]> {
    const { address: host, port } = target.at
    try {
      const addresses = target.named ? await (this.#options.resolve ?? dnsLookup)(host) : [host]
      this.#unresolved.delete(target)
      return addresses.map(address => ({ addr: parseAddress(address), port }))
    } catch (error) {
      if (isNegativeAnswer(error)) this.#unresolved.delete(target)
      this.#options.log.debug({ host, err: error }, 'cannot resolve a join target')
      return []
    }
  }

  async #resolveTarget(target: JoinTarget): Promise<readonly NodeAddress[]> {
    const addresses = await this.#addressesOf(target)
    this.#joinList.resolved(target.at, target.named, addresses)
    return addresses
  }

  async #startRound(): Promise<void> {
    const { swim } = this.#options
    const { settings, clock, random } = swim.options
    const found = await Promise.all(
      this.#targets.map(async target => [target, await this.#resolveTarget(target)] as const),
    )
    const resolved = found.flatMap(([, addresses]) => addresses)
    if (this.#stopped) return
    if (this.#unresolved.size === 0) this.#onResolved()
    this.#warn()
    const listed = new Set(resolved.map(textOf))
    for (const key of this.#answered) if (!listed.has(key)) this.#answered.delete(key)
    const own = textOf(swim.own.address)
    this.#toContact.clear()
    // Shuffled, because the peers may have the same list.
    for (const at of shuffle(resolved, random)) {
      const key = textOf(at)
      if (key !== own) this.#toContact.set(key, at)
    }
    for (const [{ named }, addresses] of found)
      if (!named) for (const at of addresses) this.#checkAddressReuse(at)
    const dead = swim.members
      .deadOrLeft()
      .filter(
        record => record.liveness === 'dead' && record.name !== swim.name && !listed.has(textOf(record)),
      )
    const share = Math.min(maxConcurrent, (dead.length * pingsPerDeadMember) / swim.members.liveCount)
    for (const record of shuffle(dead, random).slice(0, Math.floor(share + random())))
      this.#options.ping(record, record.name, () => this.#contact(record))
    this.#joinNext()
    // Jitter keeps members that start together from staying synchronized.
    const alone = swim.members.liveCount <= 1
    const delay = settings.rejoinIntervalMs * (0.5 + random()) * (alone ? aloneFactor : 1)
    this.#cancel = clock.after(delay, () => void this.#startRound())
  }

  /**
   * Prevents two clusters from merging when the IP of a failed member is reused by a member of another
   * cluster. Instead of joining such an address directly, pings it twice: by the former member's name, and
   * without a name. The address is joined if the former member responds, or if the responder has no cluster
   * of its own.
   */
  #checkAddressReuse(at: NodeAddress): void {
    const { swim, ping, log } = this.#options
    const key = textOf(at)
    const live = this.#liveAt(at)
    if (live) this.#lastMembers.set(key, live)
    const lastMember = this.#lastMembers.get(key)
    if (lastMember === undefined || live || swim.members.size === 1) return
    this.#toContact.delete(key)
    this.#answered.delete(key)
    ping(at, lastMember, () => this.#contact(at))
    ping(at, '', discoveryPayload => {
      if (sameBytes(discoveryPayload, hasClusterPayload))
        log.debug(
          { address: addressText(at.addr), member: lastMember },
          'the host at this address has a cluster: joining only if it is the former member',
        )
      else this.#contact(at)
    })
  }

  #contact(at: NodeAddress): void {
    this.#toContact.set(textOf(at), at)
    this.#joinNext()
  }

  /** Contacts only a few targets at a time, because one push/pull often makes the rest of a long list members. */
  #joinNext(): void {
    const { swim } = this.#options
    for (const [key, at] of this.#toContact) {
      if (this.#joining.size >= maxConcurrent || this.#stopped || swim.own.leaving) return
      // The target stays due, so that the next attempt follows without a gap.
      if (this.#joining.has(key)) continue
      this.#toContact.delete(key)
      if (!this.#liveAt(at)) void this.#join(key, at)
    }
  }

  async #join(key: string, at: NodeAddress): Promise<void> {
    this.#joining.add(key)
    try {
      if (await this.#options.pushPull(at)) this.#answered.add(key)
      else this.#answered.delete(key)
    } finally {
      this.#joining.delete(key)
      this.#joinNext()
    }
  }
}
