import fc from 'fast-check'
import { expect, it } from 'vitest'
import { withItems } from './sorted-list.ts'
import { changedKeys, VersionedMap } from './versioned-map.ts'

const anyChanges = fc
  .array(fc.tuple(fc.constantFrom(...'abcdefgh'), fc.option(fc.nat(3), { nil: undefined })))
  .map(pairs => new Map(pairs))

const applied = (before: ReadonlyMap<string, number>, changes: ReadonlyMap<string, number | undefined>) =>
  new Map([...new Map([...before, ...changes])].filter(([, value]) => value !== undefined)) as Map<
    string,
    number
  >

it('keeps the content of every version, also when an old version is changed again', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(anyChanges, fc.nat(9)), { size: 'large' }), steps => {
      const versions = [{ map: VersionedMap.empty<number>(), content: new Map<string, number>() }]
      for (const [changes, dice] of steps) {
        const base = (dice === 0 ? versions.at(-2) : undefined) ?? versions.at(-1)
        if (base) versions.push({ map: base.map.with(changes), content: applied(base.content, changes) })
      }
      const newest = versions.at(-1) as (typeof versions)[0]
      for (const { map, content } of versions) {
        expect([new Map(map), map.size]).toEqual([content, content.size])
        const differing = [...'abcdefgh'].filter(key => map.get(key) !== newest.content.get(key))
        expect([...changedKeys(map, newest.map)]).toEqual(expect.arrayContaining(differing))
      }
    }),
  )
})

it('names only the edited keys, and returns itself if nothing changes', () => {
  const first = VersionedMap.empty<number>().with(new Map(Array.from({ length: 100 }, (_, i) => [`${i}`, i])))
  const second = first.with(new Map([['7', undefined]])).with(new Map([['new', 1]]))
  expect(second.keysChangedSince(first)).toEqual(new Set(['7', 'new']))
  expect(second.with(new Map([['new', 1]]))).toBe(second)
})

it('withItems keeps a list sorted through additions, replacements and removals', () => {
  fc.assert(
    fc.property(fc.array(anyChanges), steps => {
      let list: readonly { key: string; value: number }[] = []
      let content = new Map<string, number>()
      for (const changes of steps) {
        content = applied(content, changes)
        list = withItems(
          list,
          ({ key }) => key,
          changes.keys(),
          key => {
            const value = changes.get(key)
            return value === undefined ? undefined : { key, value }
          },
        )
        expect(list.map(({ key, value }) => [key, value])).toEqual([...content].sort())
      }
    }),
  )
})
