import type { SiteNode } from '../site/node.ts'
import type { Path } from '../site/router/best-paths.ts'
import type { Router } from '../site/router.ts'
import type { Site } from '../site/site.ts'

type Listener = (address: string, node: string, kind: 'selected' | 'deselected' | 'dropsRouted') => void

interface NextHops {
  readonly selected: readonly SiteNode[]
  /** Includes the nodes that are about to be selected. */
  readonly possible: readonly SiteNode[]
  readonly dropping: readonly SiteNode[]
}

const missingIn = (list: readonly SiteNode[], nodes: readonly SiteNode[]): readonly string[] =>
  nodes.filter(node => !list.includes(node)).map(({ name }) => name)

/** Records the changes of the router's next hops, and each next hop that does not accept its VIP. */
export class NextHopRecorder {
  readonly #router: Router
  readonly #nodes: readonly SiteNode[]
  readonly #record: Listener
  /** By address. */
  readonly #last = new Map<string, NextHops>()

  constructor(router: Router, { nodes }: Pick<Site, 'nodes'>, record: Listener) {
    this.#router = router
    this.#nodes = [...nodes.values()]
    this.#record = record
    router.onChange = address => this.#update(address)
  }

  /** Notices the VIPs that have left `lo` while the routes have not changed. */
  poll(): void {
    for (const [address, { possible }] of this.#last)
      if (!possible.every(({ machine }) => machine.accepts(address))) this.#update(address)
  }

  #nodesOf(paths: readonly Path[]): readonly SiteNode[] {
    return this.#nodes.filter(({ address }) => paths.some(({ peer }) => peer === address))
  }

  #update(address: string): void {
    const before = this.#last.get(address) ?? { selected: [], dropping: [] }
    const selected = this.#nodesOf(this.#router.nextHops(address))
    const possible = this.#nodesOf(this.#router.possibleNextHops(address))
    const dropping = possible.filter(({ machine }) => !machine.accepts(address))
    this.#last.set(address, { selected, possible, dropping })

    for (const node of missingIn(before.selected, selected)) this.#record(address, node, 'selected')
    for (const node of missingIn(selected, before.selected)) this.#record(address, node, 'deselected')
    for (const node of missingIn(before.dropping, dropping)) this.#record(address, node, 'dropsRouted')
  }
}
