import type { Speaker } from '@carillon/core'
import { isRevision } from '@carillon/model/unstable'
import { changedKeys } from '@carillon/runtime/unstable'
import type { AddressHealth } from '../address-health.ts'
import { expectOption } from '../environment.ts'
import type { HealthCheck, InvalidAddress, ListOptions } from '../virtual-address.ts'
import type { AddressList } from './address-list.ts'
import type { AddressSource } from './address-source.ts'
import type { Entry, RawEntry } from './entry-reader.ts'
import { PendingEntries } from './pending-entries.ts'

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
  readonly #pending: PendingEntries

  constructor(context: ListInputContext) {
    this.#context = context
    this.#pending = new PendingEntries(context.list, context.health)
    context.health.onResults = keys => this.#activate(keys)
  }

  set(entries: Iterable<RawEntry>, options: ListOptions): void {
    const { speaker, list, source } = this.#context
    const revision = options.revision?.toString()
    expectOption(
      revision === undefined || isRevision(revision),
      'revision',
      'an integer of up to 20 digits',
      options.revision,
    )
    const rechecked = list.set(entries)
    const hasNewInformers = source.updateInformers(revision)
    const hasNewRevision = hasNewInformers || revision !== this.#revision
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
    const { list, health } = this.#context
    const edited = changedKeys(this.#entries, list.entries)
    const checks = new Map<string, HealthCheck | undefined>()
    for (const { key, healthCheck } of rechecked) checks.set(key, healthCheck)
    for (const key of edited) checks.set(key, list.entries.get(key)?.healthCheck)

    const restarted = health.setChecks(checks)
    const hasChanged = this.#activate([...edited, ...restarted])
    this.#reportInvalid()
    return hasChanged
  }

  /** Passes on the entries of these keys whose checks have answered. Returns whether the source has changed. */
  #activate(keys: readonly string[]): boolean {
    const { speaker, list, source, health, changed, complete } = this.#context
    const { entries, errors, contested } = list
    this.#pending.update(keys, this.#entries)
    this.#entries = entries

    // Without a result, this node keeps the VIPs that it holds, and acquires no others.
    const holds = (address: string): boolean =>
      speaker.plan?.addresses.get(address)?.node === speaker.node && !speaker.withholds(address)
    health.barred = new Set(this.#pending.withoutResult().filter(address => !holds(address)))

    const { standIns } = this.#pending
    const pinned = new Set([...errors.keys(), ...contested.values()])
    const hasChanged = source.setList({ entries, revision: this.#revision, pinned, standIns })
    changed()
    if (standIns.size === 0) complete()
    return hasChanged
  }

  #reportInvalid(): void {
    const { list, invalid } = this.#context
    const byText = new Map(list.invalid.map(entry => [JSON.stringify(entry), entry]))
    for (const [text, entry] of byText) if (!this.#reported.has(text)) invalid(entry)
    this.#reported = new Set(byText.keys())
  }
}
