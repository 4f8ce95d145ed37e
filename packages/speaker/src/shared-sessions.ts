import type {
  Advertisement,
  Announcer,
  AnnouncerContext,
  AnnouncerEvents,
  AnnouncerFactory,
  AnnouncerSettings,
  Shutdown,
} from '@carillon/model'
import { EventEmitter, type Metrics } from '@carillon/runtime'
import { digestOf } from './addresses/address-resources.ts'
import { definitionOf } from './bgp.ts'
import { scopedMetrics } from './scoped-metrics.ts'

/** The routes of one holder, by prefix. */
type Routes = Map<string, Advertisement>

/** A BGP announcer that announces the routes of all its holders, and closes with the last. */
class SharedSessions {
  /** Set once the last holder has left. */
  closed: PromiseLike<void> | undefined
  readonly #announcer: Announcer
  readonly #metrics: Disposable
  readonly #predecessor: PromiseLike<void> | undefined
  readonly #holders = new Map<EventEmitter<AnnouncerEvents>, Routes>()
  #holdTimeMs = Number.POSITIVE_INFINITY
  #started: Promise<void> | undefined

  /** @param predecessor resolves when earlier sessions with the same routers have closed */
  constructor(
    create: AnnouncerFactory,
    context: AnnouncerContext,
    predecessor: PromiseLike<void> | undefined,
  ) {
    const metrics = scopedMetrics(context.metrics)
    this.#metrics = metrics
    this.#predecessor = predecessor
    this.#announcer = create({ ...context, metrics })
    this.#announcer.events.on('announcement:changed', status => {
      for (const [events, routes] of this.#holders)
        if (routes.has(status.address)) events.emit('announcement:changed', status)
    })
    this.#announcer.events.on('peer:changed', peer => {
      for (const events of this.#holders.keys()) events.emit('peer:changed', peer)
    })
  }

  /** Returns the announcer of a new holder. */
  join(): Announcer {
    const shared = this.#announcer
    const events = new EventEmitter<AnnouncerEvents>()
    const routes: Routes = new Map()
    let shutdown: Shutdown | undefined
    this.#holders.set(events, routes)
    return {
      name: shared.name,
      speakers: shared.speakers,
      families: shared.families,
      events,
      start: () => (this.#started ??= this.#start()),
      configure: settings => this.#configure(settings),
      announce: desired => {
        routes.clear()
        for (const route of desired) routes.set(route.address, route)
        this.#announce()
      },
      status: () => shared.status().filter(({ address }) => routes.has(address)),
      sessions: () => shared.sessions?.() ?? [],
      prepareShutdown(reason) {
        shutdown = reason
      },
      [Symbol.asyncDispose]: async () => {
        routes.clear()
        this.#holders.delete(events)
        if (this.#holders.size > 0) return this.#announce()
        shared.prepareShutdown?.(shutdown)
        this.closed ??= shared[Symbol.asyncDispose]().then(() => this.#metrics[Symbol.dispose]())
        await this.closed
      },
    }
  }

  async #start(): Promise<void> {
    await this.#predecessor
    await this.#announcer.start().catch(error => {
      this.#started = undefined
      throw error
    })
  }

  /** The holders' peers differ only by their stall timeouts. The shortest applies, since each change resets the sessions. */
  #configure(settings: AnnouncerSettings): void {
    const holdTimeMs = Math.max(0, ...settings.config.peers.map(peer => peer.holdTimeMs || Number.MAX_VALUE))
    if (holdTimeMs === 0 || holdTimeMs >= this.#holdTimeMs) return
    this.#holdTimeMs = holdTimeMs
    this.#announcer.configure?.(settings)
  }

  #announce(): void {
    const byPrefix = new Map([...this.#holders.values()].flatMap(routes => [...routes]))
    this.#announcer.announce([...byPrefix.values()])
  }
}

/** By host, then by the options of `bgp`. */
const sessions = new WeakMap<object, Map<string, SharedSessions>>()

/**
 * Makes the holders on a host share the sessions of equal `bgp` announcers, because a router accepts one session per address.
 * Returns any other announcer unchanged.
 *
 * @param metrics the program's metrics, because the sessions can outlive their first holder
 */
export function shareSessions(create: AnnouncerFactory, host: object, metrics: Metrics): AnnouncerFactory {
  const definition = definitionOf(create)
  if (!definition) return create
  const id = digestOf(definition)
  return context => {
    const byOptions = sessions.get(host) ?? new Map<string, SharedSessions>()
    const known = byOptions.get(id)
    const shared =
      known && !known.closed ? known : new SharedSessions(create, { ...context, metrics }, known?.closed)
    sessions.set(host, byOptions.set(id, shared))
    return shared.join()
  }
}
