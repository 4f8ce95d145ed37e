import type { Config, Snapshot } from '@carillon/model'
import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { changedKeys, diffLists } from '@carillon/runtime/unstable'
import { type ElectionConfig, itemTexts } from './election-config.ts'
import { ItemSum } from './item-sum.ts'

/** What an election config is written from. Immutable, and compared by identity. */
export interface WriterInputs {
  readonly config: Pick<Config, 'pools'>
  readonly ignoreExcludeLb: boolean
  /** Standalone mode only. With Kubernetes, all speakers read these objects from the API server. */
  readonly hosts?:
    | { readonly specs: VipSpecs; readonly snapshot: Pick<Snapshot, 'endpointSlices' | 'nodes'> }
    | undefined
  /** The items of an address list. */
  readonly listed?: ElectionConfig | undefined
}

const none: readonly never[] = []
const noSpecs: VipSpecs = new Map()

const serviceText = (spec: VipSpec | undefined): string | undefined =>
  spec?.service && spec.assignment.state === 'assigned'
    ? itemTexts.service(spec.service, spec.assignment)
    : undefined

function itemsOf({ config, ignoreExcludeLb, hosts, listed }: WriterInputs): readonly string[] {
  return [
    itemTexts.excludeLabel(ignoreExcludeLb),
    ...config.pools.map(itemTexts.pool),
    ...Array.from(hosts?.specs.values() ?? none, serviceText).filter(text => text !== undefined),
    ...(hosts?.snapshot.nodes ?? none).map(itemTexts.node),
    ...(hosts?.snapshot.endpointSlices ?? none).map(itemTexts.slice),
    ...(listed?.items ?? none),
  ]
}

/** Hashes successive election configs at the cost of their changes. Their items are written only when a peer requests them. */
export class ElectionConfigWriter {
  readonly #sum = new ItemSum()
  #inputs: WriterInputs | undefined
  #last: ElectionConfig | undefined

  /** Returns the election config for these inputs. The object changes only when its content does. */
  write(inputs: WriterInputs): ElectionConfig {
    const sum = this.#sum
    const before = this.#inputs
    const { config, ignoreExcludeLb, hosts, listed } = inputs
    this.#inputs = inputs
    sum.replace(
      before && itemTexts.excludeLabel(before.ignoreExcludeLb),
      itemTexts.excludeLabel(ignoreExcludeLb),
    )
    this.#update(before?.config.pools, config.pools, itemTexts.pool)
    this.#update(before?.hosts?.snapshot.nodes, hosts?.snapshot.nodes, itemTexts.node)
    this.#update(before?.hosts?.snapshot.endpointSlices, hosts?.snapshot.endpointSlices, itemTexts.slice)
    for (const id of changedKeys(before?.hosts?.specs, hosts?.specs ?? noSpecs))
      sum.replace(serviceText(before?.hosts?.specs.get(id)), serviceText(hosts?.specs.get(id)))
    if (before?.listed) sum.add(before.listed.digest, -1)
    if (listed) sum.add(listed.digest)
    const { digest } = sum
    if (digest === this.#last?.digest) return this.#last
    this.#last = {
      digest,
      get items() {
        return itemsOf(inputs)
      },
    }
    return this.#last
  }

  #update<Item>(
    before: readonly Item[] | undefined,
    after: readonly Item[] | undefined,
    textOf: (item: Item) => string,
  ): void {
    const { removed, added } = diffLists(before ?? none, after ?? none)
    for (const item of removed) this.#sum.replace(textOf(item), undefined)
    for (const item of added) this.#sum.replace(undefined, textOf(item))
  }
}
