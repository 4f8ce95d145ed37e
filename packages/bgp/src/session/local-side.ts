import { isDeepStrictEqual } from 'node:util'
import type { CarillonError, Stream } from '@carillon/runtime'
import type { OpenParameters } from '../fsm/event.ts'
import type { Negotiated } from '../fsm/negotiated.ts'
import { PeerOffer } from '../fsm/offer.ts'
import { nextHopOf } from '../local/next-hop.ts'
import { defaultRouterId } from '../local/router-id.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import type { Connection } from './connection.ts'
import { closedAtOnce } from './dial.ts'
import type { RouteParameters } from './routes.ts'
import type { SessionContext } from './session-context.ts'

const plainAddress = (address: string): string => address.replace(/%.*/, '')

/** The local side of a session: computes the OPEN parameters for each connection, and the parameters of our routes. */
export class LocalSide {
  readonly offer: PeerOffer = new PeerOffer()
  readonly #peer: PeerSettings
  readonly #context: Pick<SessionContext, 'node' | 'links' | 'defaultLink' | 'hostUptimeMs'>
  #hasBeenUp = false
  #routerId: string | undefined
  /** Our address on the last connection. */
  #address = 'this host'
  #nextHops: RouteParameters['nextHops'] = {}

  constructor(peer: PeerSettings, context: SessionContext) {
    this.#peer = peer
    this.#context = context
  }

  /** Our BGP identifier on the last connection. */
  get routerId(): string | undefined {
    return this.#routerId
  }

  get hasBeenUp(): boolean {
    return this.#hasBeenUp
  }

  /** A connection is open. */
  openParameters(stream: Stream): OpenParameters {
    const { node, links, defaultLink, hostUptimeMs } = this.#context
    const { restartTime } = this.#peer
    this.#address = plainAddress(stream.local.address)
    const routerId = this.#peer.routerId ?? defaultRouterId(this.#address, links(), node, defaultLink(4))
    this.#routerId = routerId
    this.offer.begin()
    const restarting = restartTime !== undefined && !this.#hasBeenUp
    // If the host booted within the restart time, the peer may have retained routes from before the reboot,
    // when forwarding was interrupted.
    const forwarding = !restarting || hostUptimeMs() >= restartTime * 1000
    return { routerId, restarting, forwarding, offer: this.offer.current }
  }

  /** The session is established. */
  established(negotiated: Negotiated, connection: Connection): RouteParameters {
    const { localAs, restartTime, terms } = this.#peer
    const { internal, enhancedRefresh } = negotiated
    this.#hasBeenUp = true
    this.offer.accepted()
    this.#nextHops = this.#nextHopsOf(negotiated, connection)
    return {
      dialect: connection.dialect,
      nextHops: this.#nextHops,
      asPath: internal ? [] : [{ type: 'sequence', as: [localAs] }],
      internal,
      ...(this.offer.marksRoutes && { onlyToCustomer: localAs }),
      enhancedRefresh,
      restarting: restartTime !== undefined,
      terms,
    }
  }

  /** The next hops of the established session, if they have changed with the interfaces of this host. */
  changedNextHops(negotiated: Negotiated, connection: Connection): RouteParameters['nextHops'] | undefined {
    const nextHops = this.#nextHopsOf(negotiated, connection)
    if (isDeepStrictEqual(nextHops, this.#nextHops)) return undefined
    this.#nextHops = nextHops
    return nextHops
  }

  /** Refines the error of a connection that failed before the session was established. */
  explain(reason: CarillonError): CarillonError {
    return reason.code === 'CONNECTION_LOST' && !this.offer.hasReceivedOpen
      ? closedAtOnce(this.#address, reason)
      : reason
  }

  #nextHopsOf(
    { families, extendedNextHop }: Negotiated,
    { stream }: Connection,
  ): RouteParameters['nextHops'] {
    const { links, defaultLink } = this.#context
    const [local, peer] = [stream.local, stream.remote].map(({ address }) => plainAddress(address)) as [
      string,
      string,
    ]
    const context = { local, peer, links: links(), extendedNextHop, defaultLink }
    return Object.fromEntries(families.map(family => [family, nextHopOf(family, context)]))
  }
}
