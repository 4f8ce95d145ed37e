import { isDeepStrictEqual } from 'node:util'
import type { Plan } from '@carillon/model'
import { factsOf } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { changedKeys, Debounce } from '@carillon/runtime/unstable'
import type { AddressHealth } from '../address-health.ts'
import type { AddressList } from '../addresses/address-list.ts'
import type { Entry } from '../addresses/entry-reader.ts'

/** Longer than the 3.5 s for which the election tolerates a peer with an older list. */
const rolloutMs = 4000

interface Version {
  readonly entry: Entry
  /** See `checkOf`. An entry keeps its identity when its check changes. */
  readonly check: string | undefined
}

/** All functions count as the same check, because programs create a new closure for each list. */
const checkOf = ({ healthCheck }: Entry): string | undefined =>
  typeof healthCheck === 'function' ? 'function' : healthCheck

/** The fields that can make a node ineligible, and that only that node can evaluate. */
function nodeLocalFields({ entry, check }: Version): readonly unknown[] {
  const { layer2, bgp } = { ...entry.policies[4], ...entry.policies[6] }
  return [entry.isStrict && check, layer2?.interfaces, bgp?.peers]
}

/** `data` is no input of the plan. Programs keep a resource version in it, which each write of a status changes. */
const plansAlike = (a: Entry, b: Entry | undefined): boolean =>
  a === b || isDeepStrictEqual(withoutData(a), b && withoutData(b))

const withoutData = (entry: Entry): object => ({
  ...entry,
  data: undefined,
  dataCopy: undefined,
  healthCheck: checkOf(entry),
})

/** Lifting a restriction makes no node ineligible. */
function mayExcludePeers(before: Version, after: Version): boolean {
  const previous = nodeLocalFields(before)
  return nodeLocalFields(after).some((field, i) => field && !isDeepStrictEqual(field, previous[i]))
}

/**
 * Tracks which edits have taken effect. On this node, an edit has done so once the plan has the entry and the result of its check.
 *
 * A peer's report does not name the version of the entry. For most fields that is harmless, because this node's plan decides whose report
 * counts. After an edit of a node-local field, the peers' reports are in doubt for `rolloutMs`.
 */
export class EntryEdits implements Disposable {
  readonly #clock: Clock
  readonly #health: Pick<AddressHealth, 'isPending'>
  readonly #timer: Debounce
  readonly #versions = new Map<string, Version>()
  #entries: ReadonlyMap<string, Entry> | undefined
  #lists = 0
  /** The keys with a new check whose result is not in the plan, each with whether the check has answered. */
  readonly #newChecks = new Map<string, boolean>()
  /** By key, when the peers' reports count again. */
  readonly #rollouts = new Map<string, number>()
  readonly #stale = new Set<string>()

  /** @param changed called when `update` has new keys to return */
  constructor(clock: Clock, health: Pick<AddressHealth, 'isPending'>, changed: () => void) {
    this.#clock = clock
    this.#health = health
    this.#timer = new Debounce(clock, () => {
      this.#expire()
      changed()
    })
  }

  /** Returns the keys that have been edited or deleted, or whose wait has ended. */
  update({ entries, lists }: Pick<AddressList, 'entries' | 'lists'>): readonly string[] {
    for (const key of changedKeys(this.#entries, entries)) this.#record(key, entries.get(key))
    this.#entries = entries

    // Each peer's report causes an update, but only a new list can change a check.
    if (lists !== this.#lists) this.#recordChangedChecks()
    this.#lists = lists

    this.#scheduleExpiry()
    const keys = [...this.#stale]
    this.#stale.clear()
    return keys
  }

  /** Whether the plan for an address stems from another entry, or from an earlier version of this key's entry. */
  isUnplanned(key: string, address: string, plan: Plan): boolean {
    const planned = factsOf(plan, address)
    if (this.#newChecks.has(key)) return true
    return 'entry' in planned && !plansAlike(planned.entry as Entry, this.#entries?.get(key))
  }

  /** Whether a peer may still report success for an earlier version of the entry. */
  isRollingOut(key: string): boolean {
    return this.#rollouts.has(key)
  }

  #record(key: string, entry: Entry | undefined): void {
    this.#stale.add(key)
    if (!entry) {
      for (const byKey of [this.#versions, this.#newChecks, this.#rollouts]) byKey.delete(key)
      return
    }
    const before = this.#versions.get(key)
    const after = { entry, check: checkOf(entry) }
    this.#versions.set(key, after)
    if (!before) return
    if (before.check !== after.check || before.entry.isStrict !== entry.isStrict)
      this.#newChecks.set(key, false)
    if (mayExcludePeers(before, after)) this.#rollouts.set(key, this.#clock.now() + rolloutMs)
  }

  #recordChangedChecks(): void {
    for (const { entry, check } of this.#versions.values())
      if (checkOf(entry) !== check) this.#record(entry.key, entry)
  }

  #scheduleExpiry(): void {
    for (const key of this.#newChecks.keys()) {
      if (this.#health.isPending(key)) continue
      this.#newChecks.set(key, true)
      // `AddressHealth` has already set the timer that passes the result to the plan.
      this.#timer.within(1)
    }
    const now = this.#clock.now()
    for (const endsAt of this.#rollouts.values()) this.#timer.within(Math.max(0, Math.ceil(endsAt - now)))
  }

  #expire(): void {
    for (const [key, hasAnswered] of this.#newChecks) {
      if (!hasAnswered) continue
      this.#newChecks.delete(key)
      this.#stale.add(key)
    }
    for (const [key, endsAt] of this.#rollouts) {
      if (this.#clock.now() < endsAt) continue
      this.#rollouts.delete(key)
      this.#stale.add(key)
    }
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }
}
