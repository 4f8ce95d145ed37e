import type { Clock, HostRoute, HostRouteHop, Link, Logger, Network, RouteTable } from '@carillon/runtime'
import { AdjRibIn, familyOf } from './adj-rib-in.ts'
import { ImportWait } from './import-wait.ts'
import { bestPaths, hopOf } from './path.ts'
import { prefixFilter } from './prefix-filter.ts'

/**
 * Selects the received routes that are installed in the kernel. Routes from a peer with graceful restart are
 * retained while the peer or this process restarts. Routes left by an earlier process are removed once all
 * such peers have sent End-of-RIB, or after 10 s. A new session announces nothing until a route is installed, for at most 4 s.
 */
export interface ImportOptions {
  /** `0.0.0.0/0` matches exactly that prefix; `10.0.0.0/8+` also matches more specific prefixes. */
  readonly prefixes: readonly string[]
  /** ID of the kernel routing table, which nothing else may use. @default 7946 */
  readonly table?: number
}

/** The table that imported routes are put into. */
export const defaultImportTable = 7946

interface ImportContext {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  links(): readonly Link[]
  /** Names of the peers with graceful restart. */
  restartable(): readonly string[]
}

/** Debounce delay, so that a burst of UPDATEs causes one table update. */
const debounceMs = 50
/** Maximum wait for End-of-RIB before the routes left by an earlier process are removed. */
const selectionDeferralMs = 10_000
const retryMs = 30_000
/** ECMP width, as on most routers. */
const maxNextHops = 16

/** Installs the best received routes in a kernel routing table. */
export class ImportedRoutes {
  readonly #context: ImportContext
  readonly #tableId: number
  readonly received: AdjRibIn
  readonly wait: ImportWait
  /** Until this time, the table of an earlier process is left untouched while End-of-RIB is outstanding. */
  #deferUntil = 0
  #table: RouteTable | undefined
  #cancel: (() => void) | undefined
  #syncing: Promise<void> = Promise.resolve()
  #failure: string | undefined
  #closed = false

  /** Throws `BAD_OPTIONS`. */
  constructor({ prefixes, table = defaultImportTable }: ImportOptions, context: ImportContext) {
    this.#context = context
    this.#tableId = Number(table)
    this.received = new AdjRibIn(prefixFilter(prefixes), context.clock, () => this.#scheduleSync(debounceMs))
    this.wait = new ImportWait(context.clock, new Set(prefixes.map(familyOf)))
  }

  start(): void {
    this.#deferUntil = this.#context.clock.now() + selectionDeferralMs
    this.#scheduleSync(selectionDeferralMs)
  }

  /** Syncs immediately, because the kernel drops the routes of an interface that goes down, however briefly. */
  linksChanged(): void {
    if (this.received.paths.size > 0) this.#sync()
  }

  #scheduleSync(ms: number): void {
    if (this.#closed) return
    this.#cancel?.()
    this.#cancel = this.#context.clock.after(ms, () => this.#sync())
  }

  #sync(): void {
    if (this.#closed) return
    const left = this.#deferUntil - this.#context.clock.now()
    if (left > 0 && this.#isWaiting()) {
      this.#scheduleSync(left)
      return
    }
    this.#cancel?.()
    const routes = this.#routes()
    const { finishedPeers } = this.received
    this.#syncing = this.#syncing.then(() => this.#install(routes, finishedPeers))
  }

  /** After a restart, route selection is deferred until the peers have sent End-of-RIB (RFC 4724 section 4.1). */
  #isWaiting(): boolean {
    return !this.#table && !this.#context.restartable().every(peer => this.received.isComplete(peer))
  }

  async #install(routes: readonly HostRoute[], finishedPeers: ReadonlySet<string>): Promise<void> {
    const { network, log } = this.#context
    if (this.#closed) return
    try {
      if (!network.routeTable) throw new Error('this network does not support routing tables')
      this.#table ??= await network.routeTable(this.#tableId)
      await this.#table.set(routes)
      if (this.#failure !== undefined) log.info({ table: this.#tableId }, 'imported routes are in use again')
      this.#failure = undefined
      this.wait.installed(new Set(routes.map(({ prefix }) => familyOf(prefix))), finishedPeers)
    } catch (error) {
      const message = (error as Error).message
      if (message !== this.#failure) log.error({ err: error }, 'routes of BGP peers cannot be imported')
      this.#failure = message
      this.#scheduleSync(retryMs)
    }
  }

  #routes(): readonly HostRoute[] {
    const links = this.#context.links()
    const linkOf = (local: string): number | undefined => {
      const [address, name] = local.split('%')
      return links.find(link => link.name === name || link.addresses.some(own => own.address === address))
        ?.index
    }
    return [...this.received.paths].flatMap(([prefix, paths]): readonly HostRoute[] => {
      const reachable = [...paths.values()].flatMap(path => {
        const hop = hopOf(path, links, linkOf(path.local))
        return hop ? [{ ...path, hop }] : []
      })
      const hops = new Map<string, HostRouteHop>()
      for (const { hop } of bestPaths(reachable)) hops.set(`${hop.address} ${hop.link}`, hop)
      const nextHops = [...hops.values()].sort((a, b) => (a.address < b.address ? -1 : 1))
      return nextHops.length === 0 ? [] : [{ prefix, nextHops: nextHops.slice(0, maxNextHops) }]
    })
  }

  /**
   * Waits for the sessions to end. Routes from peers that were left with a graceful restart stay in the
   * kernel for the next speaker process; all other routes are removed.
   */
  async close(ended: Promise<unknown>): Promise<void> {
    this.#closed = true
    this.#cancel?.()
    await ended
    await this.#syncing
    this.received.close()
    const routes = this.#routes()
    try {
      if (routes.length > 0) await this.#table?.set(routes)
      else await this.#table?.[Symbol.asyncDispose]()
    } catch (error) {
      this.#context.log.error({ err: error }, 'imported routes cannot be removed')
    }
  }
}
