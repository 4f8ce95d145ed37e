import { CarillonError } from '@carillon/runtime'
import { type PeerTerms, resourceTerms } from '../fsm/terms.ts'
import type { NextHop } from '../local/next-hop.ts'
import { AdjRibOut, type RibCounts } from '../rib/adj-rib-out.ts'
import type { PathAttributesPool } from '../rib/path-attributes.ts'
import { readPrefix } from '../rib/prefix-text.ts'
import type { SessionParameters } from '../rib/session-parameters.ts'
import type { RouteFamily } from '../wire/message.ts'

/** A prefix to announce to a peer. */
export interface BgpRoute {
  /** `192.168.1.240/32`, `2001:db8::/64`; a bare address is a host route. */
  readonly prefix: string
  /** LOCAL_PREF, for peers in our AS. @default 0, which is sent as 100 */
  readonly localPref?: number
  /** `65000:1`, or `large:65000:1:2` (RFC 8092). @default none */
  readonly communities?: readonly string[]
  /** Extra copies of our AS in the AS_PATH, for peers in another AS: 0 to 254. @default 0 */
  readonly asPathPrepend?: number
  /** Adds the GRACEFUL_SHUTDOWN community, and sets LOCAL_PREF to 0 (RFC 8326). @default false */
  readonly gracefulShutdown?: boolean
  /** MULTI_EXIT_DISC. Of otherwise equal routes from one AS, routers prefer the lowest. @default none, which they read as 0 */
  readonly med?: number
}

/** Negotiated parameters that routes depend on. */
export interface RouteParameters extends Omit<SessionParameters, 'nextHops'> {
  /** The next hop of each negotiated family. */
  readonly nextHops: Readonly<Partial<Record<RouteFamily, NextHop>>>
  /** The peer keeps our routes from before a restart until it receives End-of-RIB (RFC 4724). */
  readonly restarting: boolean
  readonly terms?: PeerTerms | undefined
}

/** Changes to the declared routes. */
export interface RouteChanges {
  /** New routes, or new attributes for announced prefixes. */
  readonly announce?: readonly BgpRoute[]
  /** Prefixes. */
  readonly withdraw?: readonly string[]
}

/** State of one route. */
export type RouteStatus =
  { readonly state: 'announced' | 'pending' } | { readonly state: 'failed'; readonly error: CarillonError }

const pending: RouteStatus = { state: 'pending' }
const announced: RouteStatus = { state: 'announced' }
const names: Readonly<Record<RouteFamily, string>> = { ipv4: 'IPv4', ipv6: 'IPv6' }

/** One list for all routes without communities. */
const none: readonly string[] = []

function addresses(hop: NextHop): SessionParameters['nextHops'][RouteFamily] {
  if ('missing' in hop) return []
  return hop.linkLocal ? [hop.address, hop.linkLocal] : [hop.address]
}

function ribHops(hops: RouteParameters['nextHops']): SessionParameters['nextHops'] {
  const { ipv4, ipv6 } = hops
  return {
    ...(ipv4 && { ipv4: addresses(ipv4) ?? [] }),
    ...(ipv6 && { ipv6: addresses(ipv6) ?? [] }),
  }
}

/** The routes of one peer, which outlive its sessions. */
export class Routes {
  /** Nothing is sent while this is set. */
  isDeferred = false
  readonly #rib: AdjRibOut<BgpRoute>
  #declared = false
  #parameters: RouteParameters | undefined

  constructor(pool: PathAttributesPool, check?: (route: BgpRoute) => void) {
    this.#rib = new AdjRibOut(route => {
      check?.(route)
      return pool.of(Number(route.localPref ?? 0), route.communities ?? none, route)
    })
  }

  /** Replaces all routes. Throws `BAD_ROUTE`, and then changes nothing. */
  declare(routes: readonly BgpRoute[]): void {
    this.#rib.declare(routes)
    this.#declared = true
  }

  /** Changes some routes. Throws `BAD_ROUTE` for the first invalid route; the changes before it are kept. */
  change({ announce = [], withdraw = [] }: RouteChanges): void {
    for (const prefix of withdraw) this.#rib.withdraw(prefix)
    for (const route of announce) this.#rib.announce(route)
    this.#declared = true
  }

  get counts(): RibCounts {
    return this.#rib.counts
  }

  /** Whether nothing is to be sent. */
  get idle(): boolean {
    return this.#waiting || this.#rib.idle
  }

  /** State of a prefix; undefined when it is not declared. */
  stateOf(prefix: string): RouteStatus | undefined {
    const state = this.#rib.stateOf(prefix)
    if (state === 'failed') return { state, error: this.#failure(prefix) }
    return state && (state === 'announced' ? announced : pending)
  }

  /** The session is established. */
  open(parameters: RouteParameters): void {
    this.#parameters = parameters
    this.#rib.open({ ...parameters, nextHops: ribHops(parameters.nextHops) })
  }

  /** The next hops changed. */
  setNextHops(nextHops: RouteParameters['nextHops']): void {
    if (!this.#parameters) return
    this.#parameters = { ...this.#parameters, nextHops }
    this.#rib.setNextHops(ribHops(nextHops))
  }

  close(): void {
    this.#parameters = undefined
    this.#rib.close()
  }

  /** The peer asked for the routes of a family again. */
  refresh(family: RouteFamily): void {
    this.#rib.refresh(family)
  }

  withdrawAll(): void {
    this.#rib.withdrawAll()
  }

  /** The next UPDATEs to send; undefined when there are none. */
  next(): Uint8Array | undefined {
    return this.#waiting ? undefined : this.#rib.next()
  }

  /**
   * After a restart, send nothing until the routes are declared: an early End-of-RIB would make the peer drop
   * the retained routes.
   */
  get #waiting(): boolean {
    return this.isDeferred || (this.#parameters?.restarting === true && !this.#declared)
  }

  #failure(text: string): CarillonError {
    const { family } = readPrefix(text)
    const hop = this.#parameters?.nextHops[family]
    const terms = this.#parameters?.terms ?? resourceTerms
    if (!hop)
      return new CarillonError(
        'FAMILY_NOT_CARRIED',
        `the session does not carry ${names[family]} routes: set ${terms.dualStack} in the ${terms.peer}, and activate that family for this neighbour on the router`,
        { family },
      )
    if ('missing' in hop) return new CarillonError('NO_NEXT_HOP', hop.missing, { family })
    return new CarillonError(
      'ROUTE_TOO_LARGE',
      'the route attributes do not fit a BGP message: use fewer communities',
      {
        family,
      },
    )
  }
}
