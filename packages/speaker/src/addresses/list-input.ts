import type { Speaker } from '@carillon/core'
import { isRevision } from '@carillon/model/unstable'
import { changedKeys, checkKnownOptions } from '@carillon/runtime/unstable'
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
  #entries: ReadonlyMap<string, Entry> | undefined
  #waiting: ReadonlySet<string> = new Set()

  constructor(context: ListInputContext) {
    this.#context = context
    context.health.events.on('health:changed', () => {
      if (this.#waiting.size > 0) this.#apply()
    })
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
    const hasNewRevision = revision !== this.#revision
    const rechecked = list.set(entries)
    this.#revision = revision
    const hasChanged = this.#apply(rechecked)
    const { plan } = speaker
    if (!plan || hasChanged || !hasNewRevision) return
    // A revision alone matters only while lists differ.
    if (plan.services.size < source.size || [...plan.nodes.values()].some(({ apart }) => apart))
      speaker.replan()
  }

  /** See `AddressList.adopt`. */
  adopt(userOf: (address: string) => string | undefined): void {
    const hasChanged = this.#context.list.adopt(userOf)
    if (hasChanged) this.#apply()
  }

  /**
   * Returns whether the source has changed.
   *
   * @param rechecked see `AddressList.set`
   */
  #apply(rechecked: readonly Entry[] = []): boolean {
    const { list, source, health, changed, complete } = this.#context
    const { entries, errors, contested } = list
    const before = this.#entries
    const keys = [...changedKeys(before, entries)]
    this.#entries = entries
    const edited = new Set(keys)
    const kept = rechecked.filter(({ key }) => !edited.has(key))
    const entriesIn = (version: typeof before): Entry[] => keys.flatMap(key => version?.get(key) ?? [])
    const replaced = entriesIn(before)
    health.replace(replaced.concat(kept), entriesIn(entries).concat(kept))
    health.forget(
      replaced.flatMap(({ addresses }) => addresses).filter(address => list.keyOf(address) === undefined),
    )
    this.#waiting = new Set([...this.#waiting, ...keys].filter(key => this.#mustWait(entries.get(key))))
    const pinned = new Set([...errors.keys(), ...contested.values()])
    const hasChanged = source.setList({ entries, revision: this.#revision, pinned, waiting: this.#waiting })
    this.#reportInvalid()
    changed()
    if (this.#waiting.size === 0) complete()
    return hasChanged
  }

  /** A new address waits for the first result of its health check, or an unhealthy node would acquire it. */
  #mustWait(entry: Entry | undefined): boolean {
    const { source, health } = this.#context
    return (
      entry !== undefined && health.isPending(entry) && !entry.addresses.some(address => source.idOf(address))
    )
  }

  #reportInvalid(): void {
    const { list, invalid } = this.#context
    const byText = new Map(list.invalid.map(entry => [JSON.stringify(entry), entry]))
    for (const [text, entry] of byText) if (!this.#reported.has(text)) invalid(entry)
    this.#reported = new Set(byText.keys())
  }
}
