import type { Clock, Member, Membership } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { PeerDelivery } from '../../peer-delivery.ts'
import { encodeMessage, SpeakerMessages } from '../../speaker-messages.ts'
import type { Peers } from '../inputs/peers.ts'
import { handoverMs, reportMs } from '../timeouts.ts'

interface PeerRestartsContext {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly peers: Peers
  readonly holdsAnyVip: () => boolean
  /** An earlier process of a peer may have claimed any VIP until this time, and cannot report that. */
  readonly mayHaveClaimed: (until: number) => void
}

/**
 * Finds the peers that have forgotten their external claims in a restart.
 *
 * A partition can hide a restart for hours, so this node requests the peer's uptime, which needs no common clock. Without a
 * response, the restart counts from the moment at which this node has noticed it.
 */
export class PeerRestarts implements Disposable {
  readonly #context: PeerRestartsContext
  /** The `run` of each peer that has not left on purpose. */
  readonly #runs = new Map<string, string>()
  /** By when each peer that was unreachable will have sent its reports. Infinite until that peer returns. */
  readonly #reportsDueAt = new Map<string, number>()
  /** When the uptime of each peer was requested, until the response. */
  readonly #requestedAt = new Map<string, number>()
  readonly #timeout: Debounce
  readonly #delivery: PeerDelivery

  constructor(context: PeerRestartsContext) {
    const { node, clock, membership } = context
    this.#context = context
    this.#delivery = new PeerDelivery({ clock, membership, isUrgent: true })
    this.#timeout = new Debounce(clock, () => {
      for (const peer of this.#requestedAt.keys()) this.#settle(peer, 0)
    })
    if (!membership) return
    const startedAt = clock.now()
    const messages = SpeakerMessages.of(membership)
    const uptime = (): Uint8Array =>
      encodeMessage({ says: 'uptime', from: node, ms: Math.floor(clock.now() - startedAt) })
    messages.on('uptimeRequest', ({ from }) => {
      // The response is written once a connection is free, so that the wait does not shorten the uptime.
      if (typeof from === 'string') this.#delivery.enqueue({ to: from, write: uptime })
    })
    messages.on('uptime', ({ from, ms }) => {
      if (typeof from === 'string' && typeof ms === 'number') this.#settle(from, ms)
    })
  }

  /** Call after each plan. */
  update(isIsolated: boolean): void {
    const { node, membership, peers, holdsAnyVip } = this.#context
    for (const member of membership?.members() ?? []) {
      const { name, liveness } = member
      const run = peers.metadataOf(member)?.run
      this.#updateReportsDue(member, isIsolated)
      // A peer that leaves just as it returns has frozen its plan, and reports nothing.
      if (liveness === 'left' && !this.#reportsDueAt.has(name)) this.#runs.delete(name)
      if (liveness !== 'alive' || name === node || run === undefined) continue
      const hasRestarted = (this.#runs.get(name) ?? run) !== run
      this.#runs.set(name, run)
      if (hasRestarted && holdsAnyVip()) this.#requestUptime(name)
    }
  }

  #updateReportsDue({ name, liveness }: Member, isIsolated: boolean): void {
    const now = this.#context.clock.now()
    const isUnreachable = liveness === 'dead' || (isIsolated && liveness !== 'left')
    const dueAt = isUnreachable ? Number.POSITIVE_INFINITY : (this.#reportsDueAt.get(name) ?? now)
    if (dueAt <= now) this.#reportsDueAt.delete(name)
    else if (liveness === 'alive' && !isIsolated)
      this.#reportsDueAt.set(name, Math.min(dueAt, now + reportMs))
    else this.#reportsDueAt.set(name, Number.POSITIVE_INFINITY)
  }

  #requestUptime(peer: string): void {
    const { node, clock } = this.#context
    this.#requestedAt.set(peer, clock.now())
    this.#timeout.within(reportMs)
    this.#delivery.enqueue({ to: peer, write: () => encodeMessage({ says: 'uptimeRequest', from: node }) })
  }

  #settle(peer: string, uptimeMs: number): void {
    const { clock, mayHaveClaimed } = this.#context
    const requestedAt = this.#requestedAt.get(peer)
    if (requestedAt === undefined) return
    this.#requestedAt.delete(peer)
    // The earlier process had ended before any claim that this node made on the peer's return.
    mayHaveClaimed(Math.min(clock.now() - uptimeMs, requestedAt - handoverMs))
  }

  [Symbol.dispose](): void {
    this.#timeout.cancel()
    this.#delivery[Symbol.dispose]()
  }
}
