import type { Speaker } from '@carillon/core'
import { isRevision } from '@carillon/model/unstable'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import type { AddressHealth } from '../address-health.ts'
import { expectOption } from '../environment.ts'
import type { AddressEntry, InvalidAddress, ListOptions } from '../virtual-address.ts'
import type { AddressList } from './address-list.ts'
import type { AddressSource } from './address-source.ts'
import type { Entry } from './entry-reader.ts'

interface ListInputContext {
  readonly speaker: Speaker
  readonly list: AddressList
  readonly source: AddressSource
  readonly health: AddressHealth
  /** Called once for each mistake. */
  readonly invalid: (entry: InvalidAddress) => void
  readonly changed: () => void
  /** Called whenever the source has all entries. */
  readonly complete: () => void
}

/** Passes the program's address lists to the health checks and the source. */
export class ListInput {
  readonly #context: ListInputContext
  #revision: string | undefined
  #reported: ReadonlySet<string> = new Set()
  #isWaiting = false

  constructor(context: ListInputContext) {
    this.#context = context
    context.health.events.on('health:changed', () => this.#isWaiting && this.#apply())
  }

  set(entries: Iterable<AddressEntry>, options: ListOptions): void {
    const { speaker, list, source } = this.#context
    checkKnownOptions('setAddresses', options, ['revision'], { resourceVersion: 'revision' })
    const revision = options.revision?.toString()
    expectOption(
      revision === undefined || isRevision(revision),
      'revision',
      'an integer of up to 20 digits',
      options.revision,
    )
    const before = { snapshot: source.current(), revision: this.#revision }
    list.set(entries)
    this.#revision = revision
    this.#apply()
    const { plan } = speaker
    if (!plan || source.current() !== before.snapshot || revision === before.revision) return
    // A revision alone matters only while lists differ.
    if (
      plan.services.size < before.snapshot.services.length ||
      [...plan.nodes.values()].some(({ apart }) => apart)
    )
      speaker.replan()
  }

  /** See `AddressList.adopt`. */
  adopt(userOf: (address: string) => string | undefined): void {
    if (this.#context.list.adopt(userOf)) this.#apply()
  }

  #apply(): void {
    const { list, source, health, changed, complete } = this.#context
    const all = [...list.entries.values()]
    health.set(all)
    // A new address waits for the first result of its health check, or an unhealthy node would acquire it.
    const isActive = ({ addresses }: Entry): boolean => addresses.some(address => source.serviceOf(address))
    const checked = all.filter(entry => !health.isPending(entry) || isActive(entry))
    this.#isWaiting = checked.length < all.length
    source.setEntries(checked, this.#revision, new Set([...list.errors.keys(), ...list.contested.values()]))
    this.#reportInvalid()
    changed()
    if (!this.#isWaiting) complete()
  }

  #reportInvalid(): void {
    const { list, invalid } = this.#context
    const byText = new Map(list.invalid.map(entry => [JSON.stringify(entry), entry]))
    for (const [text, entry] of byText) if (!this.#reported.has(text)) invalid(entry)
    this.#reported = new Set(byText.keys())
  }
}
