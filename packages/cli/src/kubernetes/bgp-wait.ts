import type { Speaker } from '@carillon/core'
import type { SessionStatus } from '@carillon/model'
import { matchesAny } from '@carillon/model/unstable'
import type { Clock, Logger } from '@carillon/runtime'
import { settingsOf } from '../announcers/lazy-announcer.ts'

/** The longest wait after the first plan. Without a limit, a router that is down would block a rolling update. */
const timeoutMs = 15_000

/** No event of the speaker reports that a session has written all its routes, so the sessions are polled. */
const pollMs = 50

/**
 * Delays the readiness of a speaker Pod until its BGP peers have its routes. Otherwise a rolling update stops
 * the next speaker too early, and a VIP that only these two nodes announce has no route.
 *
 * The wait begins with the first plan. It ends once all peers of this node are established and have been sent
 * their routes, or after `timeoutMs`. It never begins again: neither a lost session nor a new BGPPeer makes
 * the Pod unready. Without a peer, the first plan also ends the wait.
 */
export class BgpWait implements Disposable {
  readonly #speaker: Speaker
  readonly #clock: Clock
  readonly #log: Logger
  #waiting: string | undefined
  #cancelPoll: (() => void) | undefined

  /** Create it before the speaker starts. */
  constructor(speaker: Speaker, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.#speaker = speaker
    this.#clock = clock
    this.#log = log
    speaker.events.once('plan:changed', this.#begin)
  }

  /** The peers that delay readiness, for /readyz. Undefined before the first plan, and after the wait. */
  get waiting(): string | undefined {
    return this.#waiting
  }

  readonly #begin = (): void => this.#poll(this.#clock.now() + timeoutMs)

  #poll(deadline: number): void {
    this.#waiting = undefined
    const reasons = this.#reasons()
    if (reasons.length === 0) return

    const remainingMs = deadline - this.#clock.now()
    if (remainingMs <= 0) {
      this.#log.warn(
        { reasons, timeoutMs },
        'the wait for BGP has timed out, so readiness does not depend on these peers',
      )
      return
    }

    this.#waiting = `waiting for BGP: ${reasons.join('; ')}`
    this.#cancelPoll = this.#clock.after(Math.min(pollMs, remainingMs), () => this.#poll(deadline))
  }

  /** One reason for each peer that delays readiness. */
  #reasons(): readonly string[] {
    const sessions = new Map(this.#speaker.sessions().map(session => [session.peer, session]))
    return this.#configuredPeers().flatMap(peer => reasonToWait(peer, sessions.get(peer)) ?? [])
  }

  /** The names of this node's peers. They come from the configuration, because BGP has no sessions until it has loaded. */
  #configuredPeers(): readonly string[] {
    const bgp = this.#speaker.announcers.find(({ name }) => name === 'bgp')
    const settings = bgp && settingsOf(bgp)
    if (!settings) return []

    const { config, labels } = settings
    const selecting = config.peers.filter(({ nodeSelectors }) => matchesAny(nodeSelectors, labels))
    // The announcer opens no session without the password, so waiting for such a peer would gain nothing.
    return selecting.filter(({ lacksPassword }) => !lacksPassword).map(({ name }) => name)
  }

  /** Stops polling. A speaker that stops during the wait stays unready. */
  [Symbol.dispose](): void {
    this.#speaker.events.off('plan:changed', this.#begin)
    this.#cancelPoll?.()
  }
}

function reasonToWait(peer: string, session: SessionStatus | undefined): string | undefined {
  if (session?.state !== 'Established') return `the session with BGPPeer "${peer}" is not established`
  // A route that the session cannot carry counts as failed, and a withheld route is not declared, so neither is pending.
  if (session.routes.pending > 0) return `BGPPeer "${peer}" has not been sent all routes`
  return undefined
}
