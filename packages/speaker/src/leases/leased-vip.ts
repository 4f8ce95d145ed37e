import type { HostHealth } from '@carillon/host'
import type { CheckedLease, LeasedAddresses, TermStore } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import type { Link, TermLease } from '@carillon/runtime'
import type { SpeakerNode } from '../node/open-node.ts'
import { fenceTerm, type TermFence } from '../term-fence.ts'
import { closed, type Fences } from './fences.ts'
import { LeasedVipSessions } from './leased-vip-sessions.ts'
import { type QuorumGroup, type Term, taskOf } from './quorum-group.ts'

/** The parts of a started node that its leases need. */
export interface QuorumLeaseParts {
  readonly node: SpeakerNode
  readonly health: Pick<HostHealth, 'refresh' | 'isFailing'>
  readonly group: QuorumGroup
  readonly voters: readonly string[]
  readonly leaseMs: number
}

/** What the leased VIPs of a node share. */
export interface LeasedVipContext extends AnnouncerContext {
  readonly addresses: LeasedAddresses
  readonly fences: Fences
  readonly terms: TermStore
  /** Called when `isHeld` has changed. */
  readonly changed: (vip: LeasedVip) => void
}

/**
 * One leased VIP of this node. The node bids for the lease while the speakers elect it, and serves the VIP in
 * each term that it wins.
 *
 * Invariants:
 * - The VIP is on this host only behind a fence, which is removed after the VIP.
 * - Terms and resets never overlap: each is a step of one queue, and has a fence of its own.
 * - The fence does not open for sessions that have ended.
 */
export class LeasedVip implements CheckedLease {
  readonly address: string
  /** False once a reload has removed the VIP, or the node stops. */
  isWanted = false
  readonly #context: LeasedVipContext
  readonly #sessions: LeasedVipSessions
  readonly #candidateListeners = new Set<() => void>()
  #parts: QuorumLeaseParts | undefined
  /** Set while this node is a candidate for the lease. */
  #withdraw: (() => Promise<void>) | undefined
  /** Set while this node serves the VIP. */
  #lease: TermLease | undefined
  #biddingSince = 0
  #steps: Promise<unknown> = Promise.resolve()
  /** The removal of the last fence. It can wait seconds for another program's nftables transaction. */
  #fenceRemoved: PromiseLike<unknown> = Promise.resolve()

  constructor(address: string, context: LeasedVipContext) {
    this.address = address
    this.#context = context
    this.#sessions = new LeasedVipSessions(address, context.terms, context.clock)
  }

  get isHeld(): boolean {
    return this.#lease !== undefined
  }

  /** For how long this node has been bidding without success. Undefined if it does not bid. */
  get biddingMs(): number | undefined {
    if (!this.#withdraw || this.isHeld) return undefined
    return this.#context.clock.now() - this.#biddingSince
  }

  get #isElected(): boolean {
    const owner = this.#parts?.node.speaker.plan?.addresses.get(this.address)?.node
    return this.isWanted && owner === this.#context.node
  }

  /** Whether another node is elected for the VIP, or could be. */
  get #hasOtherCandidate(): boolean {
    const plan = this.#parts?.node.speaker.plan
    const owner = plan?.addresses.get(this.address)?.node
    const other = owner === this.#context.node ? plan?.standbyFor(this.address) : owner
    return other !== undefined
  }

  whenPassingElsewhere(listener: () => void): () => void {
    if (this.#hasOtherCandidate) listener()
    else this.#candidateListeners.add(listener)
    return () => this.#candidateListeners.delete(listener)
  }

  onDemoted(): void {
    // A host without a quorum may be cut off from its clients, which would then miss their resets.
    if (this.isHeld || this.#parts?.group.quorum?.ready) this.#sessions.end()
  }

  /** Call after each plan. */
  update(parts: QuorumLeaseParts): void {
    this.#parts = parts
    if (this.#candidateListeners.size > 0 && this.#hasOtherCandidate) {
      for (const listener of this.#candidateListeners) listener()
      this.#candidateListeners.clear()
    }

    if (this.#isElected) this.#withdraw ??= this.#bid(parts)
    else void this.#withdraw?.()
  }

  /** Another host has a term, so the sessions of this host can never continue. */
  onOtherTerm(): void {
    this.#sessions.end()
    this.#queueReset()
  }

  /** Call every `ms`. */
  tick(ms: number): void {
    if (this.isHeld) return
    this.#sessions.wait(ms)
    this.#queueReset()
  }

  /** Gives up the lease. Resolves once the VIP is off this host. */
  async stop({ keepsSessions }: { readonly keepsSessions: boolean }): Promise<void> {
    this.isWanted = false
    if (!keepsSessions) this.#sessions.end()
    await this.#withdraw?.()
    this.#queueReset()
    await this.#steps
  }

  /** Call after `stop`. */
  async untilFenceRemoved(): Promise<void> {
    await this.#fenceRemoved
  }

  /** The result clears `#withdraw` once the task has stopped, because a group takes no second bid before that. */
  #bid(parts: QuorumLeaseParts): () => Promise<void> {
    this.#biddingSince = this.#context.clock.now()
    // The task returns as soon as the next holder may begin, which is before the step has cleaned up.
    const task = (term: Term): Promise<void> =>
      new Promise((release, fail) =>
        this.#queue(() => this.#runTerm(term, parts, release).then(release, fail)),
      )
    const withdraw = parts.group.lead(taskOf(this.address), task, { sticky: true, isElected: true })
    let stopped: Promise<void> | undefined
    return () => {
      // The abort plans again, which must not happen inside a plan's listener.
      stopped ??= Promise.resolve()
        .then(() => {
          if (this.#lease) this.#context.addresses.keep([this.address], this.#lease)
          return withdraw()
        })
        .then(() => {
          this.#withdraw = undefined
          this.update(parts)
        })
      return stopped
    }
  }

  /** @param step never rejects */
  #queue(step: () => Promise<void>): void {
    this.#steps = this.#steps.then(step)
  }

  /** @param release lets the next holder begin */
  async #runTerm(
    { signal, token, lease }: Term,
    parts: QuorumLeaseParts,
    release: () => void,
  ): Promise<void> {
    const { address } = this
    const { fences } = this.#context
    // The election may rest on a result from before a pause of this host.
    await parts.health.refresh(address)
    parts.node.speaker.replan()
    // A node that is no longer elected withdraws.
    if (!lease || signal.aborted || !this.#isElected) return
    if (await this.#isForeign())
      throw new Error(`another program has added ${address} to this host, where it would outlast the lease`)

    await this.#sessions.verify(lease, parts.leaseMs)
    await this.#resetOutsideTerm()
    await this.#fenceRemoved
    if (signal.aborted || !this.isWanted) return
    this.#sessions.onTerm(token)

    let onUnfenced = (_: Error): void => {}
    const ended = new Promise<Error | undefined>(resolve => {
      onUnfenced = resolve
      signal.addEventListener('abort', () => resolve(undefined))
    })
    const term = { signal, lease, onUnfenced }
    const open = () => fences.create(address)
    const report = parts.node.refusalReporter()
    const fence = await fenceTerm(term, [address], open, this.#context, report).catch(error =>
      fences.refuse(error),
    )
    if (!signal.aborted) await this.#serve(lease, parts.node, ended)

    // Unless the kernel confirms the closed fence, the next holder must wait until the VIP is off this host.
    const failure = await ended
    if (!failure) void fence.close().then(release, () => {})
    if (this.#isHandover) this.#sessions.end()
    await this.#vacate(fence)
    if (failure) fences.refuse(new Error(`cannot enforce the lease of ${address}: ${failure.message}`))
  }

  async #serve(lease: TermLease, { speaker }: SpeakerNode, ended: Promise<unknown>): Promise<void> {
    // If the previous holder has failed on the clients' side of a partition, only a voter's return shows that
    // the partition has healed.
    const unwatch = lease.watch(event => {
      if (event === 'reachable') for (const announcer of speaker.announcers) announcer.reannounce?.()
    })
    this.#lease = lease
    this.#context.changed(this)
    await ended
    unwatch()
    this.#lease = undefined
    this.#biddingSince = this.#context.clock.now()
    this.#context.changed(this)
  }

  /** Whether this node leaves the VIP to another node on purpose. A node that is cut off would lose its resets. */
  get #isHandover(): boolean {
    const own = this.#parts?.node.speaker.plan?.nodes.get(this.#context.node)?.inability
    const isPlanned = !this.isWanted || own?.drained === true || own?.stopping === true
    const yields = isPlanned || this.#parts?.health.isFailing(this.address) === true
    return yields && this.#hasOtherCandidate
  }

  /** Closes the fence, resets the sessions if they have ended, and removes the VIP and then the fence. */
  async #vacate(fence: TermFence): Promise<void> {
    const { addresses, fences } = this.#context
    if (this.#sessions.needReset) {
      await addresses.resetConnections([this.address], fences.loopback, fence.close).catch(this.#resetFailed)
      this.#sessions.onReset()
    } else await fence.close().catch(() => {})
    await addresses.evict([this.address])
    this.#fenceRemoved = fence[Symbol.asyncDispose]()
  }

  #queueReset(): void {
    if (this.#sessions.needReset) this.#queue(() => this.#resetOutsideTerm())
  }

  async #resetOutsideTerm(): Promise<void> {
    const { fences } = this.#context
    if (!this.#sessions.needReset) return
    try {
      const hasConnections = await fences.loopback.hasConnections([this.address])
      if (!hasConnections || (await this.#isForeign())) return
      await this.#fenceRemoved
      const fence = fences.create(this.address)
      // A fence that cannot be removed expires.
      await this.#vacate({
        close: () => fence.set(closed),
        [Symbol.asyncDispose]: () => fence.remove().catch(() => {}),
      })
    } catch (error) {
      this.#resetFailed(error)
    } finally {
      this.#sessions.onReset()
    }
  }

  /** Not every kernel can destroy sockets. A client then gets its reset from the next holder, when it sends. */
  readonly #resetFailed = (err: unknown): void =>
    this.#context.log.warn({ err, address: this.address }, 'cannot reset the connections of the leased VIP')

  /** Whether another program has added the VIP to this host. Its connections are then that program's too. */
  async #isForeign(): Promise<boolean> {
    const { speaker, delivery } = this.#parts?.node ?? {}
    const hasVip = ({ addresses }: Link): boolean => addresses.some(own => own.address === this.address)
    if (!speaker?.links.some(hasVip) || delivery?.isSetUp(this.address)) return false
    // The speaker's list may still have the VIP of the previous step.
    await using links = await this.#context.network.links()
    return links.current().some(hasVip)
  }
}
