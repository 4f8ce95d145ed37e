import { CarillonError, type HostRoute, type HostRouteHop, type RouteTable } from '@carillon/runtime'
import { type ErrorContext, errorOf } from '../failure.ts'
import type { Native } from '../native.ts'
import { dump } from '../netlink/dump.ts'
import {
  addRoute,
  putRoute,
  type ReplaceableRoute,
  readReplaceableRoute,
  removeRoute,
  routesRequest,
} from '../netlink/route.ts'
import { addRules, removeRules } from '../netlink/rule.ts'

const families = [4, 6] as const
/** Errors meaning that the object does not exist or that the kernel lacks the address family. */
const absent: ReadonlySet<string> = new Set(['ENOENT', 'ESRCH', 'EAFNOSUPPORT', 'ENOTSUP'])

/** Callbacks for the index of each changed interface. They run before the listeners of `Links`. */
export type LinkWatchers = Set<(link: number) => void>

/** Opens a kernel routing table. Routes left by a previous process stay until the first `set`. */
export async function openRouteTable(
  native: Native,
  table: number,
  linkWatchers: LinkWatchers,
): Promise<RouteTable> {
  const routes = new KernelRouteTable(native, table, linkWatchers)
  await routes.open()
  return routes
}

class KernelRouteTable implements RouteTable {
  readonly #native: Native
  readonly #table: number
  readonly #context: ErrorContext
  readonly #linkWatchers: LinkWatchers
  /** The next hops of the installed routes, by prefix. An empty list means that the kernel's state is unknown. */
  readonly #present = new Map<string, readonly HostRouteHop[]>()
  #desired: readonly HostRoute[] = []
  #queue: Promise<void> = Promise.resolve()

  constructor(native: Native, table: number, linkWatchers: LinkWatchers) {
    this.#native = native
    this.#table = table
    this.#linkWatchers = linkWatchers
    this.#context = { operation: `routes of table ${table} (rtnetlink)`, needs: 'CAP_NET_ADMIN' }
  }

  async open(): Promise<void> {
    for (const family of families) {
      for (const { prefix, isOwn } of await this.#list(family)) if (isOwn) this.#present.set(prefix, [])
      for (const rule of removeRules(family, this.#table)) await this.#remove(rule)
    }
    await this.#addRules()
    this.#linkWatchers.add(this.#linkTouched)
  }

  async #list(family: 4 | 6): Promise<readonly ReplaceableRoute[]> {
    const routes: ReplaceableRoute[] = []
    const error = await errorOf(
      dump(this.#native, {
        protocol: 0,
        request: routesRequest(family, this.#table),
        context: this.#context,
        isStrict: true,
        each: message => {
          const route = readReplaceableRoute(message, this.#table)
          if (route) routes.push(route)
        },
      }),
    )
    // A table does not exist before its first route.
    if (error && !absent.has(error.code)) throw error
    return routes
  }

  /** The prefixes whose route another program created with the same metric. */
  async #foreignPrefixes(): Promise<ReadonlySet<string>> {
    const routes = [...(await this.#list(4)), ...(await this.#list(6))]
    return new Set(routes.filter(({ isOwn }) => !isOwn).map(({ prefix }) => prefix))
  }

  /** Adds the policy rules and resolves to the number that were missing. */
  async #addRules(): Promise<number> {
    let added = 0
    for (const family of families) {
      const rules = addRules(family, this.#table)
      const missing = await this.#addRulesOf(family, rules)
      // Rules of equal priority apply in insertion order, so re-add all of them if only some were missing.
      if (missing > 0 && missing < rules.length) {
        for (const rule of removeRules(family, this.#table)) await this.#remove(rule)
        await this.#addRulesOf(family, rules)
      }
      added += missing
    }
    return added
  }

  async #addRulesOf(family: 4 | 6, rules: readonly Uint8Array[]): Promise<number> {
    let added = 0
    for (const rule of rules) {
      const error = await errorOf(this.#send(rule, 'add a policy rule'))
      // Tolerate a kernel without IPv6.
      if (error && error.code !== 'EEXIST' && (family === 4 || !absent.has(error.code))) throw error
      if (!error) added++
    }
    return added
  }

  renew(): Promise<number> {
    const renewed = this.#queue.then(async () => {
      if (!this.#linkWatchers.has(this.#linkTouched)) return 0
      let added = await this.#addRules()
      // Errors are ignored here and reported by the next `set`.
      for (const route of this.#desired)
        if (!(await errorOf(this.#send(addRoute(this.#table, route), `add ${route.prefix}`)))) added++
      return added
    })
    this.#queue = renewed.then(
      () => {},
      () => {},
    )
    return renewed
  }

  /**
   * Invalidates the routes through a changed interface. The kernel drops them when the interface goes down or
   * loses its addresses, and the interface may be back to normal by the time this process notices.
   */
  readonly #linkTouched = (link: number): void => {
    for (const [prefix, hops] of this.#present)
      if (hops.some(hop => hop.link === link)) this.#present.set(prefix, [])
  }

  set(routes: readonly HostRoute[]): Promise<void> {
    const done = this.#queue.then(() => this.#set(routes))
    this.#queue = done.catch(() => {})
    return done
  }

  async #set(routes: readonly HostRoute[]): Promise<void> {
    this.#desired = routes
    const wanted = new Set(routes.map(({ prefix }) => prefix))
    let failed: unknown
    let foreign: ReadonlySet<string> | undefined
    for (const route of routes) {
      const { prefix, nextHops } = route
      if (sameHops(this.#present.get(prefix), nextHops)) continue
      // Recorded before the request, so that a link change during the request can invalidate the entry.
      this.#present.set(prefix, nextHops)
      try {
        const error = await errorOf(this.#send(addRoute(this.#table, route), `add ${prefix}`))
        if (!error) continue
        if (error.code !== 'EEXIST') throw error
        // The kernel replaces a route whatever its protocol is, so the owner is checked first.
        foreign ??= await this.#foreignPrefixes()
        if (foreign.has(prefix)) throw routeConflict(this.#table, prefix)
        await this.#send(putRoute(this.#table, route), `replace ${prefix}`)
      } catch (error) {
        this.#present.set(prefix, [])
        // Continue with the remaining routes, and throw the first error at the end.
        failed ??= error
      }
    }
    for (const prefix of [...this.#present.keys()]) {
      if (wanted.has(prefix)) continue
      await this.#remove(removeRoute(this.#table, prefix))
      this.#present.delete(prefix)
    }
    if (failed) throw failed
  }

  #send(request: Uint8Array, step: string): Promise<void> {
    return dump(this.#native, { protocol: 0, request, step, context: this.#context })
  }

  async #remove(request: Uint8Array): Promise<void> {
    const error = await errorOf(this.#send(request, 'remove'))
    if (error && !absent.has(error.code)) throw error
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#linkWatchers.delete(this.#linkTouched)
    for (const family of families)
      for (const rule of removeRules(family, this.#table)) await this.#remove(rule)
    await this.set([])
  }
}

const routeConflict = (table: number, prefix: string): CarillonError =>
  new CarillonError(
    'EEXIST',
    `table ${table} has a route to ${prefix} that Carillon did not create: remove the route, or import into another table`,
    { table, prefix },
  )

const sameHops = (known: readonly HostRouteHop[] = [], wanted: readonly HostRouteHop[]): boolean =>
  known.length === wanted.length &&
  known.every(({ address, link }, i) => address === wanted[i]?.address && link === wanted[i]?.link)
