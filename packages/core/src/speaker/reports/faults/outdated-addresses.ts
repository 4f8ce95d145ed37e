import type { Logger } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import {
  decodeRevision,
  type EncodedRevision,
  gapsOf,
  type ListRevision,
} from '../../../source/list-revision.ts'
import type { OutdatedList } from '../../election/newest-list.ts'
import type { Faults } from './faults.ts'

interface Lag {
  readonly subject: string
  readonly revision: string | undefined
  readonly newestRevision: string | undefined
}

/** Names the informer that is furthest behind, if there are several, because the highest revisions of both lists may be equal. */
function lagOf(own: ListRevision | undefined, newest: ListRevision | undefined): Lag {
  const gaps = own && newest ? gapsOf(own, newest) : []
  const [gap] = gaps.toSorted((a, b) => Number(a.version - b.version))
  if (!gap) return { subject: 'list', revision: own?.revision, newestRevision: newest?.revision }
  return {
    subject: `informer ${gap.index + 1}`,
    revision: String(gap.version),
    newestRevision: String(gap.newerVersion),
  }
}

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

  /** @param own the revision of this node's list */
  update(outdated: OutdatedList | undefined, own: EncodedRevision | undefined): void {
    const { subject, revision, newestRevision } = lagOf(decodeRevision(own), outdated?.newestRevision)
    const inputs = outdated ? [outdated.current, subject, newestRevision, revision] : []
    if (sameList(inputs, this.#inputs)) return
    this.#inputs = inputs
    const node = this.#node
    const withheld = [...(outdated?.specs.values() ?? [])].filter(({ id }) => !outdated?.current.has(id))
    const addresses = new Set(withheld.flatMap(({ assignment }) => assignment.addresses))
    for (const address of this.#reported)
      if (!addresses.has(address)) this.#faults.resolve(address, 'outdated')
    for (const address of addresses)
      this.#faults.report({
        address,
        code: 'outdated',
        node,
        message: `${node} withholds ${address}: its ${subject} has revision ${revision}, and revision ${newestRevision} has deleted or changed the entry`,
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
