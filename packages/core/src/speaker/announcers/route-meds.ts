import type { Advertisement, PeerRoute } from '@carillon/model'
import { sameList } from '@carillon/runtime/unstable'

/** Adds a MED to routes. Unchanged routes and lists keep their identity. */
export class RouteMeds {
  readonly #ranked = new WeakMap<Advertisement, { readonly med: number; readonly route: Advertisement }>()
  #last: readonly Advertisement[] = []

  rank(routes: readonly Advertisement[], medOf: (route: Advertisement) => number): readonly Advertisement[] {
    const ranked = routes.map(route => this.#withMed(route, medOf(route)))
    if (!sameList(ranked, this.#last)) this.#last = ranked
    return this.#last
  }

  #withMed(plain: Advertisement, med: number): Advertisement {
    const known = this.#ranked.get(plain)
    if (known?.med === med) return known.route
    const peers = (plain.options.peers as readonly PeerRoute[]).map(peer => ({ ...peer, med }))
    const route = { ...plain, options: { ...plain.options, peers } }
    this.#ranked.set(plain, { med, route })
    return route
  }
}
