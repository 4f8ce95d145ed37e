import type { Logger } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { OutdatedList } from '../../election/newest-list.ts'
import type { Faults } from './faults.ts'

/** Reports the addresses that this node withholds, because a list with a higher revision has deleted or changed them. */
export class OutdatedAddresses {
  readonly #node: string
  readonly #faults: Faults
  readonly #log: Logger
  #inputs: readonly unknown[] = []
  #reported: ReadonlySet<string> = new Set()

  constructor(node: string, faults: Faults, log: Logger) {
    this.#node = node
    this.#faults = faults
    this.#log = log
  }

  /** @param revision that of this node's list */
  update(outdated: OutdatedList | undefined, revision: string | undefined): void {
    const inputs = outdated ? [outdated.current, outdated.newestRevision, revision] : []
    if (sameList(inputs, this.#inputs)) return
    this.#inputs = inputs
    const node = this.#node
    const withheld = [...(outdated?.specs.values() ?? [])].filter(({ id }) => !outdated?.current.has(id))
    const addresses = new Set(withheld.flatMap(({ assignment }) => assignment.addresses))
    const newestRevision = outdated?.newestRevision
    for (const address of this.#reported)
      if (!addresses.has(address)) this.#faults.resolve(address, 'outdated')
    for (const address of addresses)
      this.#faults.report({
        address,
        code: 'outdated',
        node,
        message: `${node} withholds ${address}: its list has revision ${revision}, and revision ${newestRevision} has deleted or changed the entry`,
        advice: `pass the current list to ${node}; if revisions have fallen, restart the nodes that still have the higher revision`,
      })
    if (addresses.size > 0 && this.#reported.size === 0)
      this.#log.warn(
        { revision, newestRevision, addresses: addresses.size },
        'the address list of this node is outdated; it withholds the entries that have changed',
      )
    this.#reported = addresses
  }
}
