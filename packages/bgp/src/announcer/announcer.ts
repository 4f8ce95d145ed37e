import type {
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerContext,
  AnnouncerEvents,
  AnnouncerSettings,
  PeerRoute,
  Shutdown,
} from '@carillon/model'
import { CarillonError, type Family, type Logger } from '@carillon/runtime'
import { diffLists, sameList } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { Bfd } from '../bfd/index.ts'
import { resourceTerms } from '../fsm/terms.ts'
import { MAX_PREPEND, PathAttributesPool } from '../rib/path-attributes.ts'
import type { BgpRoute, RouteStatus } from '../session/routes.ts'
import type { SessionStatus } from '../session/status.ts'
import { BgpSpeaker } from '../speaker/bgp-speaker.ts'
import { type BgpPeer, peerSettings } from '../speaker/peer.ts'
import { bfdWatcher } from './bfd-watcher.ts'
import { type Entry, readEntry } from './entry.ts'
import type { BgpOptions } from './options.ts'
import { peersOf } from './peers.ts'

/** The announcer that `bgp` creates. */
export interface BgpAnnouncer extends Announcer {
  readonly name: 'bgp'
  readonly speakers: 'each'
  sessions(): readonly SessionStatus[]
}

interface Changes {
  readonly announce: BgpRoute[]
  readonly withdraw: string[]
}

/**
 * Reconciles the BGP speaker's peers and routes with the configuration and the advertisements, and reports
 * the status of each address.
 */
export class BgpPeersAnnouncer implements BgpAnnouncer {
  readonly name = 'bgp'
  readonly speakers = 'each'
  readonly families: readonly Family[] = [4, 6]
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter<AnnouncerEvents>()
  readonly #options: BgpOptions
  readonly #context: AnnouncerContext
  readonly #log: Logger
  readonly #speaker: BgpSpeaker
  readonly #pool = new PathAttributesPool()
  /** As passed to `announce`. */
  #desired: readonly Advertisement[] = []
  readonly #entries = new Map<string, Entry>()
  /** Entries with a route that is pending at some peer. */
  readonly #pending = new Set<Entry>()
  /** Names of the peers that this node has sessions with. */
  #peers: ReadonlySet<string> = new Set()
  /** What the configuration calls a peer. */
  #peerNoun = resourceTerms.peer
  /** Peers that have no routes declared yet. */
  readonly #newPeers = new Set<string>()
  /** Whether `#desired` lists an address more than once. */
  #hasDuplicates = false
  /** True between `configure` and the `announce` that follows it, while the route status is not final. */
  #configuring = false
  #bfd: Bfd | undefined
  #closed: Promise<void> | undefined
  readonly #peerLists = new Map<string, readonly string[]>()

  constructor(options: BgpOptions, context: AnnouncerContext) {
    this.#options = options
    this.#context = context
    this.#log = context.log.child({ component: 'bgp' })
    const { listen, routerId, importRoutes } = options
    const { node, clock, network, random, log, metrics } = context
    this.#speaker = new BgpSpeaker({
      node,
      clock,
      network,
      random,
      log,
      metrics,
      ...(listen && { listen }),
      ...(importRoutes && { importRoutes }),
      ...(routerId !== undefined && { routerId }),
      bfd: (target, observer) => bfdWatcher(this.#openBfd())(target, observer),
    })
    const { events } = this.#speaker
    events.on('peer:up', peer => this.events.emit('peer:up', peer))
    events.on('peer:down', (peer, reason) => {
      this.#updateStatus(this.#entries.values())
      if (!this.#closed) this.events.emit('peer:down', peer, reason)
    })
    events.on('session:changed', ({ peer }) => this.events.emit('peer:changed', peer))
    events.on('routes:sent', () => this.#updateStatus(this.#pending))
    events.on('routes:changed', () => this.#updateStatus(this.#entries.values()))
  }

  async start(): Promise<void> {
    if (!this.#closed) await this.#speaker.start()
  }

  configure(settings: AnnouncerSettings): void {
    if (this.#closed) return
    const peers = peersOf(settings).filter(peer => this.#isValid(peer))
    const before = this.#peers
    this.#peerNoun = peers[0]?.terms?.peer ?? this.#peerNoun
    this.#peers = new Set(peers.map(peer => peer.name))
    for (const name of this.#peers) if (!before.has(name)) this.#newPeers.add(name)
    for (const name of before) if (!this.#peers.has(name)) this.#newPeers.delete(name)
    this.#configuring = true
    this.#speaker.setPeers(peers)
  }

  announce(desired: readonly Advertisement[]): void {
    if (this.#closed) return
    const changes = new Map<string, Changes>()
    const updated = this.#applyAdvertisements(desired, changes)
    for (const name of this.#newPeers) changes.set(name, this.#allRoutes(name))
    this.#newPeers.clear()
    for (const [peer, change] of changes) this.#speaker.changeRoutes(peer, change)
    const configuring = this.#configuring
    this.#configuring = false
    this.#updateStatus(configuring ? this.#entries.values() : updated)
  }

  status(): readonly AnnouncementStatus[] {
    const seen = new Set<string>()
    const status: AnnouncementStatus[] = []
    for (const { address } of this.#desired) {
      const entry = this.#entries.get(address)
      if (!entry || (this.#hasDuplicates && seen.has(address))) continue
      if (this.#hasDuplicates) seen.add(address)
      status.push(this.#statusOf(entry))
    }
    return status
  }

  statusOf(address: string): AnnouncementStatus | undefined {
    const entry = this.#entries.get(address)
    return entry && this.#statusOf(entry)
  }

  #statusOf(entry: Entry): AnnouncementStatus {
    return entry.status && !this.#pending.has(entry) ? entry.status : this.#describe(entry)
  }

  sessions(): readonly SessionStatus[] {
    return this.#speaker.sessions()
  }

  probeSessions(): Promise<boolean> {
    return this.#speaker.probeSessions()
  }

  prepareShutdown(shutdown: Shutdown = {}): void {
    this.#speaker.prepareShutdown(shutdown)
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    await this.#speaker.close()
    await this.#bfd?.[Symbol.asyncDispose]()
  }

  /** A safety net: the configuration has already been validated. */
  #isValid(peer: BgpPeer): boolean {
    try {
      peerSettings(peer)
      return true
    } catch (error) {
      this.#log.error({ err: error }, 'ignoring an invalid BGPPeer')
      return false
    }
  }

  #openBfd(): Bfd {
    const { network, clock, random, log, metrics } = this.#context
    const { bfdNetwork } = this.#options
    const context = bfdNetwork ? { network: bfdNetwork } : { network, clock, random }
    this.#bfd ??= new Bfd({ ...context, log: log.child({ component: 'bfd' }), metrics })
    return this.#bfd
  }

  /**
   * Diffs `desired` against the previous advertisements and records the route changes per peer in `changes`.
   * Returns the new entries.
   */
  #applyAdvertisements(desired: readonly Advertisement[], changes: Map<string, Changes>): readonly Entry[] {
    const before = this.#desired
    const after = desired.slice()
    const { removed, added } = this.#hasDuplicates
      ? { removed: before, added: after }
      : diffLists(before, after)
    const previous = new Map<string, Entry>()
    for (const { address } of removed) {
      const entry = this.#entries.get(address)
      if (entry) previous.set(address, entry)
      this.#entries.delete(address)
    }
    const updated: Entry[] = []
    for (const advertisement of added) {
      const { address } = advertisement
      if (this.#entries.has(address)) continue
      const known = previous.get(address)
      const entry = readEntry(advertisement, this.#pool)
      if (known?.status) entry.status = known.status
      this.#entries.set(address, entry)
      this.#collectChanges(known, entry, changes)
      updated.push(entry)
    }
    for (const [address, entry] of previous) {
      this.#pending.delete(entry)
      if (!this.#entries.has(address)) this.#collectChanges(entry, undefined, changes)
    }
    this.#desired = after
    this.#hasDuplicates = this.#entries.size !== after.length
    return updated
  }

  /** Adds the difference between two entries of an address to the changes of their peers. */
  #collectChanges(before: Entry | undefined, after: Entry | undefined, changes: Map<string, Changes>): void {
    const changesOf = (peer: string): Changes | undefined => {
      if (!this.#peers.has(peer) || this.#newPeers.has(peer)) return undefined
      const known = changes.get(peer)
      const change = known ?? { announce: [], withdraw: [] }
      if (!known) changes.set(peer, change)
      return change
    }
    for (const { peer } of before?.peers ?? [])
      if (before && !after?.peers.some(other => other.peer === peer))
        changesOf(peer)?.withdraw.push(before.address)
    if (after) for (const route of after.peers) changesOf(route.peer)?.announce.push(routeOf(after, route))
  }

  /** All routes of one peer. */
  #allRoutes(name: string): Changes {
    const announce: BgpRoute[] = []
    for (const entry of this.#entries.values()) {
      const route = entry.peers.find(candidate => candidate.peer === name)
      if (route) announce.push(routeOf(entry, route))
    }
    return { announce, withdraw: [] }
  }

  /** Updates the status of these entries and emits an event for each change. */
  #updateStatus(entries: Iterable<Entry>): void {
    if (this.#closed || this.#configuring) return
    const changed: AnnouncementStatus[] = []
    // A copy, as `#describe` may move an entry to the end of `#pending`.
    for (const entry of [...entries]) {
      const status = this.#describe(entry)
      const known = entry.status
      entry.status = status
      if (!known || !sameStatus(known, status)) changed.push(status)
    }
    // Emit last, when the state is consistent: a listener may re-enter the announcer or throw.
    for (const status of changed) this.events.emit('announcement:changed', status)
  }

  #describe(entry: Entry): AnnouncementStatus {
    const { address, peers, rejection } = entry
    this.#pending.delete(entry)
    if (rejection) return { address, state: 'failed', via: [], error: rejection }
    const via: string[] = []
    let waiting = false
    const failures: { readonly via: string; readonly error: CarillonError }[] = []
    for (const { peer } of peers) {
      const route = this.#routeState(peer, address)
      if (route.state === 'failed') failures.push({ via: peer, error: route.error })
      else if (route.state === 'pending') waiting = true
      else via.push(peer)
    }
    if (waiting) this.#pending.add(entry)
    const state = via.length > 0 ? 'announced' : waiting ? 'pending' : 'failed'
    const [first] = failures
    const failedVia = first && this.#internPeers(failures.map(failure => failure.via))
    return {
      address,
      state,
      via: this.#internPeers(via),
      ...(first && failedVia && { failedVia, error: first.error, failures }),
    }
  }

  #routeState(peer: string, address: string): RouteStatus {
    const route = this.#peers.has(peer) ? this.#speaker.route(peer, address) : undefined
    if (!route) {
      const message = `this node has no session with ${this.#peerNoun} "${peer}": the peer does not exist, its nodeSelectors do not select the node, or its password is unavailable`
      return { state: 'failed', error: new CarillonError('UNKNOWN_PEER', message, { peer }) }
    }
    if (route.state !== 'failed') return route
    const { code, message, details } = route.error
    return {
      state: 'failed',
      error: new CarillonError(code, `${this.#peerNoun} "${peer}": ${message}`, { ...details, peer }),
    }
  }

  /** Returns the same array for the same names: thousands of routes go to the same few peers. */
  #internPeers(via: string[]): readonly string[] {
    const names = via.sort()
    const key = names.join('\n')
    const known = this.#peerLists.get(key)
    if (known) return known
    if (this.#peerLists.size >= 1024) this.#peerLists.clear()
    this.#peerLists.set(key, names)
    return names
  }
}

/** More than the usual prepending of a standby site, so that a healthy standby wins too. */
const lastResortPrepend = 5

function routeOf({ address }: Entry, route: PeerRoute): BgpRoute {
  const { localPref, communities, asPathPrepend = 0, gracefulShutdown = false, med } = route
  const planned = {
    prefix: address,
    localPref,
    communities,
    asPathPrepend,
    gracefulShutdown,
    ...(med !== undefined && { med }),
  }
  if (!route.lastResort) return planned
  return { ...planned, localPref: 1, asPathPrepend: Math.min(asPathPrepend + lastResortPrepend, MAX_PREPEND) }
}

const sameErrors = (a: CarillonError | undefined, b: CarillonError | undefined): boolean =>
  a?.code === b?.code && a?.message === b?.message

function sameStatus(a: AnnouncementStatus, b: AnnouncementStatus): boolean {
  return (
    a.state === b.state &&
    sameList(a.via, b.via) &&
    a.failedVia === b.failedVia &&
    sameErrors(a.error, b.error) &&
    (a.failures ?? []).every(({ error }, i) => sameErrors(error, b.failures?.[i]?.error))
  )
}
