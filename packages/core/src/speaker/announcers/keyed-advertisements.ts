import type { Advertisement } from '@carillon/model'
import { sameList } from '@carillon/runtime/unstable'
import type { SourceList } from '../../source/source.ts'

/** Adds the program's key and data to advertisements. Unchanged advertisements and lists keep their identity. */
export class KeyedAdvertisements {
  readonly #list: SourceList | undefined
  readonly #keyed = new WeakMap<Advertisement, Advertisement>()
  readonly #lists = new WeakMap<
    readonly Advertisement[],
    { readonly entries: SourceList['entries']; readonly keyed: readonly Advertisement[] }
  >()

  constructor(list: SourceList | undefined) {
    this.#list = list
  }

  of(advertisements: readonly Advertisement[]): readonly Advertisement[] {
    const entries = this.#list?.entries
    if (!entries) return advertisements
    const before = this.#lists.get(advertisements)
    if (before?.entries === entries) return before.keyed
    const all = advertisements.map(advertisement => {
      const entry = entries.get(advertisement.services[0] ?? '')
      const known = this.#keyed.get(advertisement) ?? advertisement
      if (!entry || (known.key === entry.key && known.data === entry.data)) return known
      const { address, services, options } = advertisement
      const next = { address, services, options, key: entry.key, data: entry.data }
      this.#keyed.set(advertisement, next)
      return next
    })
    const keyed = before && sameList(before.keyed, all) ? before.keyed : all
    this.#lists.set(advertisements, { entries, keyed })
    return keyed
  }
}
