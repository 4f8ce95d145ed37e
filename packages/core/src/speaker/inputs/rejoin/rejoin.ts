import type { NodeMetadata } from '@carillon/model'
import type { Clock, Logger, Membership } from '@carillon/runtime'
import { drive, type Machine } from '@carillon/runtime/unstable'
import type { Source } from '../../../source/source.ts'
import type { SpeakerEvent } from '../../speaker-event.ts'
import { maxTakeoverMs, reannounceMs } from '../../timeouts.ts'
import type { UplinkMonitor } from '../links/uplink-monitor.ts'
import type { Peers } from '../peers.ts'
import { type AnnouncePolicy, announcePolicyOf } from './policy.ts'
import { initialState, type NodeSettings, type NodeState, type PeerSummary } from './state.ts'
import { type NodeEvent, type NodeOutput, nodeStep } from './step.ts'

interface RejoinContext extends NodeSettings {
  readonly clock: Clock
  readonly log: Logger
  readonly membership: Membership | undefined
  readonly peers: Peers
  readonly source: Pick<Source, 'refresh' | 'answers'>
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Resolves when the announcers are ready to forward traffic. */
  readonly prepare: () => Promise<unknown>
  /** Called when `policy` has changed. */
  readonly changed: () => void
  /** Repeats this node's addresses to ARP caches and external systems; see `Announcer.reannounce`. */
  readonly reclaim: (addresses: ReadonlySet<string> | undefined) => void
  /** See `PeerSummary.isServing`. */
  readonly isServing: () => boolean
  /** See `PeerSummary.isInDoubt`. */
  readonly isInDoubt: () => boolean
  readonly uplinks: Pick<UplinkMonitor, 'isCutOff' | 'hasLostGateway'>
}

/** See `AnnouncePolicy.isUnconfirmed`. */
export const isUnconfirmedPeer = (peer: NodeMetadata | undefined): boolean =>
  peer?.last === true && !peer.held

const isEstablishedPeer = (peer: NodeMetadata | undefined): boolean => !peer?.held && !peer?.last

/** Runs the state machine of this node: translates membership events into its inputs, and executes its outputs. */
export class Rejoin implements Disposable {
  /** The time of the last call of `contested`. */
  contestedAt: number = Number.NEGATIVE_INFINITY
  readonly #context: RejoinContext
  readonly #machine: Machine<NodeState, NodeEvent>
  #policy: AnnouncePolicy
  #canAnswer = true
  #alive: ReadonlySet<string> | undefined
  /** Identifies the latest refresh. An earlier refresh predates the latest outage, so its result is ignored. */
  #refreshId = 0
  /** The addresses of the pending `reclaim`. Undefined: all. */
  #contested: ReadonlySet<string> | undefined = new Set()
  #cancelReclaim: (() => void) | undefined
  /** Since when a `reclaim` has been postponed. Infinite once a long series of postponements has had one. */
  #waitingSince: number | undefined

  constructor(context: RejoinContext) {
    this.#context = context
    const { clock, membership } = context
    this.#policy = announcePolicyOf(initialState, context)
    this.#machine = drive<NodeState, NodeEvent, NodeOutput | 'changed'>({
      initial: initialState,
      step: (before, event, now) => {
        const [state, ...effects] = nodeStep(context, before, event, now)
        return [state, { do: 'emit', output: 'changed' }, ...effects]
      },
      clock,
      output: output => this.#execute(output),
    })
    membership?.events.on('standing:changed', this.#membershipStateChanged)
    membership?.events.on('membership:changed', this.#observe)
    membership?.events.on('meta:changed', this.#observe)
    membership?.events.on('refuted', this.#refuted)
  }

  /** Call when the initial gossip join has finished. */
  join(): void {
    this.#observe()
    this.#machine.handle({ type: 'joined' })
  }

  /** Sets whether the announcers can answer ARP or NDP for at least one address family. */
  setCanAnswer(canAnswer: boolean): void {
    if (canAnswer === this.#canAnswer) return
    this.#canAnswer = canAnswer
    this.#observe()
  }

  /** Call when the result of `isServing`, `isInDoubt` or `isCutOff` may have changed. */
  checkLinks(): void {
    const { isServing, isSeeking, isInDoubt = false } = this.#machine.state.peers
    if (this.#isServing() !== isServing || this.#isSeeking() !== isSeeking || this.#isInDoubt() !== isInDoubt)
      this.#observe()
  }

  /** Only a hold-down depends on this. In a shorter isolation, the probes may not have finished. */
  #isInDoubt(): boolean {
    return this.#context.holdDownMs > 0 && this.#policy.isSoleSurvivor && this.#context.isInDoubt()
  }

  /** Peers that have left may return without this node's knowledge while it is cut off, so a silent node must then release its VIPs. */
  #isSeeking(): boolean {
    const { membership, whenIsolated, uplinks } = this.#context
    return membership?.isSeeking === true || (whenIsolated === 'silent' && uplinks.isCutOff)
  }

  #isServing(): boolean {
    return this.#policy.isIsolated && this.#context.isServing()
  }

  get policy(): AnnouncePolicy {
    return this.#policy
  }

  get hasJoined(): boolean {
    return this.#machine.state.name !== 'starting'
  }

  #summarizePeers(): PeerSummary {
    const { membership, peers } = this.#context
    // In gossip metadata, `held` is the hold-down and `last` is the lowest priority.
    const metadata = peers.others().map(member => peers.metadataOf(member))
    return {
      membership: membership?.standing() ?? 'confirmed',
      isSeeking: this.#isSeeking(),
      hasEstablishedPeers: metadata.some(isEstablishedPeer),
      hasUnconfirmedPeers: metadata.some(isUnconfirmedPeer),
      hasPeersInHoldDown: metadata.some(peer => peer?.held),
      isPair: metadata.length === 1,
      hasMetalLbPeers: metadata.length > 0 && peers.isCompatibilityMode,
      canAnswer: this.#canAnswer,
      isServing: this.#isServing(),
      isInDoubt: this.#isInDoubt(),
    }
  }

  /** Call when a peer may have announced these addresses of this node, or any of them. */
  readonly contested = (addresses?: readonly string[]): void => {
    this.contestedAt = this.#context.clock.now()
    this.#scheduleReclaim(addresses)
  }

  #scheduleReclaim(addresses?: readonly string[]): void {
    const { clock, reclaim } = this.#context
    this.#cancelReclaim?.()
    this.#contested = addresses && this.#contested && new Set([...this.#contested, ...addresses])
    this.#waitingSince ??= clock.now()
    // A peer that receives nothing repeats its suspicion, which must not postpone the announcement for ever.
    if (clock.now() - this.#waitingSince > 2 * reannounceMs) {
      this.#waitingSince = Number.POSITIVE_INFINITY
      reclaim(this.#contested)
    }
    this.#cancelReclaim = clock.after(reannounceMs, () => {
      this.#waitingSince = undefined
      const contested = this.#contested
      this.#contested = new Set()
      reclaim(contested)
    })
  }

  readonly #observe = (): void => {
    const before = this.#alive
    this.#alive = this.#context.membership?.alive()
    const peers = this.#summarizePeers()
    // A peer may have run alone before it joined. After a quick restart, only its hold-down shows the join.
    // A peer behind a lossy link can also be isolated without being declared dead.
    const earlier = this.#machine.state.peers
    const ranAlone =
      (peers.hasPeersInHoldDown && !earlier.hasPeersInHoldDown) ||
      (earlier.hasUnconfirmedPeers && !peers.hasUnconfirmedPeers)
    if (this.hasJoined && [...(this.#alive ?? [])].some(name => !before?.has(name))) this.contested()
    else if (this.hasJoined && ranAlone) this.#scheduleReclaim()
    const takeoverMs = Math.min(maxTakeoverMs, this.#context.membership?.takeoverMs ?? maxTakeoverMs)
    this.#machine.handle({ type: 'observed', peers, takeoverMs })
    if (this.#returnsFromPartition(before)) this.#machine.handle({ type: 'replaced' })
  }

  /**
   * Nodes that are cut off together are not isolated, and both sides of a partition refute their deaths. Only the gateway shows which
   * side must observe the hold-down. A node that is still in its hold-down has been replaced in any case.
   */
  #returnsFromPartition(before: ReadonlySet<string> | undefined): boolean {
    const { holdDownMs, uplinks, peers } = this.#context
    const mayBeReplaced = this.#machine.state.name === 'holdDown' || uplinks.hasLostGateway()
    if (holdDownMs === 0 || !mayBeReplaced) return false
    return peers.others().some(peer => !before?.has(peer.name) && isEstablishedPeer(peers.metadataOf(peer)))
  }

  readonly #membershipStateChanged = (): void => {
    const before = this.#machine.state.peers.membership
    this.#observe()
    // No refutation need follow: this node's new metadata alone revives it at the peers that declared it dead.
    if (before !== 'confirmed') this.contested()
  }

  readonly #refuted = (): void => {
    this.#machine.handle({ type: 'refuted' })
    this.contested()
  }

  #execute(output: NodeOutput | 'changed'): void {
    if (output === 'changed') this.#updatePolicy()
    else if (output === 'refresh') void this.#refreshSource()
    else if (output === 'probeSource') void this.#probeSource()
    else void this.#context.prepare().then(() => this.#machine.handle({ type: 'prepared' }))
  }

  #updatePolicy(): void {
    const policy = announcePolicyOf(this.#machine.state, this.#context)
    if (JSON.stringify(policy) === JSON.stringify(this.#policy)) return
    const before = this.#silenceReason
    this.#policy = policy
    if (this.#silenceReason !== before) this.#reportSilence()
    this.#context.changed()
  }

  /** Why this node answers for no layer 2 address. Undefined if it may answer. */
  get #silenceReason(): string | undefined {
    const { isPaused, ineligibleReason } = this.#policy
    return isPaused ? 'this node was paused, and its addresses may have failed over' : ineligibleReason
  }

  #reportSilence(): void {
    const { log, report } = this.#context
    const reason = this.#silenceReason
    if (reason !== undefined) {
      const message = `${reason}: it announces no layer 2 address until its membership is confirmed`
      log.warn({}, message)
      report({ type: 'silenced', message })
    } else {
      const message = 'membership confirmed: this node announces its addresses again'
      log.info({}, message)
      report({ type: 'unsilenced', message })
    }
  }

  async #probeSource(): Promise<void> {
    const isReachable = await this.#context.source.answers?.().catch(() => false)
    if (isReachable) this.#machine.handle({ type: 'sourceReachable' })
  }

  /** A failed refresh is left to the timeout. */
  async #refreshSource(): Promise<void> {
    const { source } = this.#context
    const id = ++this.#refreshId
    const isDone =
      !source.refresh ||
      (await source.refresh().then(
        () => true,
        () => false,
      ))
    if (isDone && id === this.#refreshId) this.#machine.handle({ type: 'refreshed' })
  }

  [Symbol.dispose](): void {
    const { membership } = this.#context
    this.#cancelReclaim?.()
    this.#machine.stop()
    membership?.events.off('standing:changed', this.#membershipStateChanged)
    membership?.events.off('membership:changed', this.#observe)
    membership?.events.off('meta:changed', this.#observe)
    membership?.events.off('refuted', this.#refuted)
  }
}
