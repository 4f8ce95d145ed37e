import { isDeepStrictEqual } from 'node:util'
import type { Shutdown } from '@carillon/model'
import { CarillonError, type Link, type Links, type Logger } from '@carillon/runtime'
import {
  type AddressLike,
  addressText,
  checkArgument,
  checkKnownOptions,
  checkSwitch,
  compareText,
  type EnvironmentOptions,
  isList,
  uptimeMsOf,
  withDefaults,
} from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { EventEmitter } from 'eventemitter3'
import { ImportedRoutes } from '../import/imported-routes.ts'
import { PathAttributesPool } from '../rib/path-attributes.ts'
import type { CloseReason } from '../session/close-reason.ts'
import { OwnConnections } from '../session/own-connections.ts'
import { type RouteStatus, Routes } from '../session/routes.ts'
import { Session, type SessionListener } from '../session/session.ts'
import type { SessionContext } from '../session/session-context.ts'
import type { SessionStatus } from '../session/status.ts'
import { Discovery } from '../unnumbered/discovery.ts'
import { Listeners } from './listeners.ts'
import { BgpMetrics } from './metrics.ts'
import { type BgpSpeakerEvents, type BgpSpeakerOptions, checkSpeakerOptions } from './options.ts'
import { type BgpPeer, type PeerSettings, peerSettings } from './peer.ts'
import { type PeerInput, readPeer } from './peer-input.ts'
import { checkRouteFields, type RouteInput, readRoutes } from './route-input.ts'

/**
 * An announce-only BGP-4 speaker. Peers and routes are declared, and the speaker sends each peer the
 * difference. Received routes are dropped unless `importRoutes` selects them. Closes within a second.
 */
export class BgpSpeaker implements AsyncDisposable {
  readonly events: EventEmitter<BgpSpeakerEvents> = new EventEmitter()
  readonly #options: BgpSpeakerOptions
  readonly #log: Logger
  readonly #context: SessionContext
  readonly #sessions = new Map<string, Session>()
  readonly #routes = new Map<string, Routes>()
  readonly #pool = new PathAttributesPool()
  readonly #listeners: Listeners
  /** Neighbour discovery of unnumbered sessions. */
  readonly #discoveries = new Map<Session, Discovery>()
  /** Sessions that are closing, by the name of the peer. */
  readonly #closing = new Map<string, Promise<void>>()
  readonly #metrics: BgpMetrics
  readonly #imports: ImportedRoutes | undefined
  #links: Links | undefined
  #started: Promise<void> | undefined
  #running = false
  #hostStops = false
  #closed: Promise<void> | undefined

  /** The defaults are the system's network and clock, no metrics, and warnings on the console. */
  constructor(given: Partial<Omit<BgpSpeakerOptions, keyof EnvironmentOptions>> & EnvironmentOptions = {}) {
    checkSpeakerOptions(given)
    const options = { ...given, ...withDefaults(given), network: given.network ?? systemNetwork() }
    this.#options = options
    this.#log = options.log.child({ component: 'bgp' })
    const { clock, network, random, bfd } = options
    this.#metrics = new BgpMetrics(options.metrics, clock)
    this.#listeners = new Listeners({
      network,
      clock,
      log: this.#log,
      listen: options.listen,
      sessions: () => this.#sessions.values(),
      refused: () => this.#metrics.refused(),
    })
    const links = (): readonly Link[] => this.#links?.current() ?? []
    const { importRoutes } = options
    const restartable = (): readonly string[] =>
      [...this.#sessions.values()]
        .filter(({ peer }) => peer.restartTime !== undefined && peer.vrf === undefined)
        .map(({ name }) => name)
    this.#imports =
      importRoutes && new ImportedRoutes(importRoutes, { network, clock, log: this.#log, links, restartable })
    this.#context = {
      ...(this.#imports && { imports: this.#imports.received, importWait: this.#imports.wait }),
      node: options.node ?? '',
      clock,
      network,
      random,
      log: this.#log,
      links,
      defaultLink: family => this.#links?.defaultLink?.(family),
      own: new OwnConnections(),
      hostUptimeMs: options.hostUptimeMs ?? (() => uptimeMsOf(network)),
      ...(bfd && { bfd }),
    }
  }

  /** Starts to connect and to listen. Rejects when the interfaces of this host cannot be watched; it can be called again then. */
  start(): Promise<void> {
    this.#started ??= this.#start().catch((error: unknown) => {
      this.#started = undefined
      throw error
    })
    return this.#started
  }

  async #start(): Promise<void> {
    const links = await this.#options.network.links()
    if (this.#closed) return links[Symbol.asyncDispose]()
    this.#links = links
    links.changed(present => {
      for (const discovery of this.#discoveries.values()) discovery.linksChanged(present)
      for (const session of this.#sessions.values()) session.linksChanged()
      this.#imports?.linksChanged()
    })
    this.#running = true
    this.#imports?.start()
    this.#startSessions(this.#sessions.values())
  }

  #startSessions(sessions: Iterable<Session>): void {
    this.#listeners.update()
    for (const session of sessions) {
      const closing = this.#closing.get(session.name)
      // Wait for the old session to close, or the peer would see a connection collision (RFC 4271 section
      // 6.8).
      if (closing) void closing.then(() => this.#startSession(session))
      else this.#startSession(session)
    }
  }

  #startSession(session: Session): void {
    if (this.#sessions.get(session.name) !== session) return
    const { interface: name } = session.peer
    if (name === undefined) session.start()
    else this.#discover(session, name)
  }

  #discover(session: Session, name: string): void {
    const { network, clock, random } = this.#options
    const context = {
      network,
      clock,
      random,
      log: this.#log.child({ peer: session.name }),
      found: (address: string) => {
        session.discovered(address)
        this.#listeners.update()
      },
      failed: (why: string | undefined) => session.setDiscoveryError(why),
    }
    const discovery = new Discovery(context, name)
    this.#discoveries.set(session, discovery)
    discovery.linksChanged(this.#context.links())
  }

  /**
   * Declares the peers. A session continues if its peer is unchanged apart from the BFD profile. For a
   * removed peer, the routes are withdrawn and the session ends. Omitted fields of a BFD profile have their defaults.
   * Throws `BAD_PEER`, or a `TypeError` for an unknown field or a switch that is no boolean, and then changes nothing.
   */
  setPeers(peers: readonly PeerInput[]): void {
    checkArgument(isList(peers), 'setPeers: peers', 'an array of peers')
    const wanted = new Map<string, PeerSettings>()
    for (const given of peers) {
      const peer: BgpPeer = readPeer(given)
      const { routerId } = this.#options
      const settings = peerSettings(routerId === undefined ? peer : { routerId, ...peer })
      if (wanted.has(peer.name))
        throw new CarillonError('BAD_PEER', `there are two BGP peers named "${peer.name}"`, {
          peer: peer.name,
        })
      wanted.set(peer.name, settings)
    }
    if (this.#closed) return
    for (const [name, session] of this.#sessions) {
      const settings = wanted.get(name)
      if (settings && isDeepStrictEqual(settings, session.peer)) continue
      if (
        settings &&
        isDeepStrictEqual({ ...settings, bfd: undefined }, { ...session.peer, bfd: undefined })
      ) {
        session.changeBfd(settings)
        continue
      }
      this.#sessions.delete(name)
      this.#end(session, settings ? 'changed' : 'deconfigured', settings)
    }
    for (const name of [...this.#routes.keys()]) if (!wanted.has(name)) this.#routes.delete(name)
    const added: Session[] = []
    for (const [name, settings] of wanted) {
      if (this.#sessions.has(name)) continue
      const session = new Session(settings, this.#context, this.#listener, this.#routesOf(name))
      this.#sessions.set(name, session)
      this.#metrics.open(session)
      added.push(session)
    }
    if (this.#running) this.#startSessions(added)
  }

  /**
   * Declares all routes for a peer. Previously announced routes that are not in the list are withdrawn.
   * Throws `BAD_ROUTE`, or a `TypeError` for an unknown field or a switch that is no boolean, and then changes nothing.
   */
  setRoutes(peer: string, routes: readonly RouteInput[]): void {
    if (this.#closed) return
    this.#routesOf(peer).declare(readRoutes(routes, 'setRoutes: routes'))
    this.#sessions.get(peer)?.sendPending()
  }

  /**
   * Changes some routes for a peer, at a cost that does not depend on the number of its other routes. Throws
   * `BAD_ROUTE` for the first invalid route; the changes before it are kept. Throws a `TypeError` for an unknown
   * field or a switch that is no boolean, and then changes nothing.
   */
  changeRoutes(
    peer: string,
    changes: { readonly announce?: readonly RouteInput[]; readonly withdraw?: readonly AddressLike[] },
  ): void {
    if (this.#closed) return
    checkArgument(Boolean(changes), 'changeRoutes: changes', 'an object with announce or withdraw')
    checkKnownOptions('changeRoutes', changes, ['announce', 'withdraw'])
    const { announce = [], withdraw = [] } = changes
    if (!isList(withdraw)) {
      const message: string = 'changeRoutes: withdraw must be an array of prefixes'
      throw typeof withdraw === 'string' ? new CarillonError('BAD_ROUTE', message) : new TypeError(message)
    }
    const routes = readRoutes(announce, 'changeRoutes: announce')
    for (const route of routes) checkRouteFields(route)
    try {
      this.#routesOf(peer).change({
        announce: routes,
        withdraw: [...withdraw].map(prefix => addressText(prefix, 'changeRoutes: each item of withdraw')),
      })
    } finally {
      this.#sessions.get(peer)?.sendPending()
    }
  }

  /** State of a route for a peer; undefined when it is not declared. Throws `BAD_ROUTE`. */
  route(peer: string, prefix: AddressLike): RouteStatus | undefined {
    return this.#routes.get(peer)?.stateOf(addressText(prefix, 'route: prefix'))
  }

  #routesOf(peer: string): Routes {
    const known = this.#routes.get(peer)
    if (known) return known
    const routes = new Routes(this.#pool, checkRouteFields)
    this.#routes.set(peer, routes)
    return routes
  }

  /** @internal Resolves to whether a peer acknowledges a new KEEPALIVE. A repeated probe may wait for a second. */
  probeSessions(): Promise<boolean> {
    const probes = Array.from(this.#sessions.values(), session => session.probe())
    return new Promise(resolve => {
      for (const probe of probes) void probe.then(answers => answers && resolve(true))
      void Promise.all(probes).then(() => resolve(false))
    })
  }

  /** Status of every session, ordered by name. */
  sessions(): readonly SessionStatus[] {
    return [...this.#sessions.values()]
      .sort((a, b) => compareText(a.name, b.name))
      .map(session => session.status())
  }

  /** Status of the session with this peer. */
  session(peer: string): SessionStatus | undefined {
    return this.#sessions.get(peer)?.status()
  }

  /** Records whether the host itself is shutting down, which disables graceful restart in `close`. */
  prepareShutdown({ hostStops = false }: Shutdown): void {
    checkSwitch('prepareShutdown', 'hostStops', hostStops)
    this.#hostStops = hostStops
  }

  /**
   * Withdraws every route and sends each peer a Cease (Administrative Shutdown). Takes at most a second.
   *
   * Sessions with graceful restart close without a NOTIFICATION instead, so that the peer retains our routes
   * and the routes imported from it stay in the kernel. `prepareShutdown({ hostStops: true })` disables that.
   */
  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    for (const session of this.#sessions.values())
      this.#end(session, this.#hostStops ? 'hostShutdown' : 'shutdown', session.peer)
    this.#sessions.clear()
    const ended = Promise.all(this.#closing.values())
    await Promise.all([ended, this.#imports?.close(ended), this.#listeners[Symbol.asyncDispose]()])
    this.#metrics.flush()
    await this.#links?.[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  #end(session: Session, reason: CloseReason, next: PeerSettings | undefined): void {
    this.#discoveries.get(session)?.close()
    this.#discoveries.delete(session)
    const { name } = session
    const ended = session
      .end(reason, {
        keepRoutes: reason !== 'hostShutdown' && next !== undefined && sameNeighbour(session.peer, next),
      })
      .then(() => {
        // Keep the series when the whole speaker closes, so that their final values can still be read.
        if (!this.#closed) this.#metrics.close(session)
      })
    const before = this.#closing.get(name)
    const done: Promise<void> = Promise.all([before, ended]).then(() => {
      if (this.#closing.get(name) === done) this.#closing.delete(name)
    })
    this.#closing.set(name, done)
  }

  readonly #listener: SessionListener = {
    up: session => {
      this.#metrics.up(session)
      this.events.emit('peer:up', session.name)
    },
    down: (session, reason) => {
      this.#metrics.down(session)
      this.events.emit('peer:down', session.name, reason)
    },
    changed: session => this.events.emit('session:changed', session.status()),
    routesSent: session => {
      this.#metrics.changed(session)
      this.events.emit('routes:sent', session.name)
    },
    nextHopsChanged: session => this.events.emit('routes:changed', session.name),
    countersChanged: session => this.#metrics.changed(session),
  }
}

/** Whether the router treats a session with settings `b` as a graceful restart of the session with settings `a` (RFC 4724). */
function sameNeighbour(a: PeerSettings, b: PeerSettings): boolean {
  const identity = ({
    address,
    interface: device,
    vrf,
    sourceAddress,
    localAs,
    port,
    restartTime,
  }: PeerSettings): unknown => [address, device, vrf, sourceAddress, localAs, port, restartTime !== undefined]
  return a.restartTime !== undefined && isDeepStrictEqual(identity(a), identity(b))
}
