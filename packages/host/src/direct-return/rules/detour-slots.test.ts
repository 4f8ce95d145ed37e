import { expect, it } from 'vitest'
import { bucketsOf } from '../buckets/bucket.ts'
import { type Mesh, meshOf } from '../tunnels.ts'
import { type DetourRules, detourElements } from './detour-rules.ts'
import { DetourSlots } from './detour-slots.ts'
import { Ruleset } from './ruleset.ts'

const mesh = meshOf(new Map(Object.entries({ a: '192.168.1.1', b: '192.168.1.2' })), 'a') as Mesh

/** Returns a function that sets the buckets that the peer `b` claims for each port, and resolves to the changed `first-hop` keys. */
function ports() {
  const slots = new DetourSlots()
  let current: readonly DetourRules[] = []
  let loaded = ''
  const ruleset = new Ruleset(
    async input => {
      loaded += input
      return ''
    },
    () => false,
  )
  const keys = (verb: string): readonly number[] =>
    [...loaded.matchAll(new RegExp(`^${verb} element .* first-hop \\{ (.*) \\}`, 'gm'))].flatMap(
      ([, listed = '']) => listed.split(', ').map(element => Number.parseInt(element, 10)),
    )
  return async (...claimed: readonly (readonly number[])[]) => {
    current = claimed.map((buckets, i) => {
      const claims = new Map([['b', bucketsOf(buckets)]])
      const input = { table: undefined, claims, kept: 0n, withdrawn: 0n, isUdp: false, relay: undefined }
      return slots.assign(detourElements(input, mesh), current[i])
    })
    slots.retain(current)
    loaded = ''
    const empty = { chains: [], elements: [], tables: [] }
    await ruleset.update(empty, new Map(current.map((one, i) => [`${i}`, { ...empty, detours: [one] }])))
    return { slots: current.map(({ firstSlot }) => firstSlot), added: keys('add'), deleted: keys('delete') }
  }
}

it('rewrites only the buckets whose claims have changed', async () => {
  const claim = ports()
  expect(await claim([1, 2, 3])).toEqual({ slots: [1024], added: [1025, 1026, 1027], deleted: [] })
  expect(await claim([1, 3, 4])).toEqual({ slots: [1024], added: [1028], deleted: [1026] })
  expect(await claim([])).toEqual({ slots: [0], added: [], deleted: [1025, 1027, 1028] })
})

it('writes equal detours once, and moves a port to new slots when its detours diverge', async () => {
  const claim = ports()
  expect(await claim([1, 2], [1, 2])).toEqual({ slots: [1024, 1024], added: [1025, 1026], deleted: [] })
  expect(await claim([1], [1, 2])).toEqual({ slots: [2048, 1024], added: [2049], deleted: [] })
})

it('leaves slots unchanged that another port has just started to share', async () => {
  const claim = ports()
  await claim([1], [2])
  expect(await claim([2], [3])).toEqual({ slots: [2048, 3072], added: [3075], deleted: [1025] })
})

it('does not share slots whose elements another port has just rewritten', async () => {
  const claim = ports()
  await claim([1], [2])
  expect(await claim([3], [1])).toEqual({ slots: [1024, 2048], added: [1027, 2049], deleted: [1025, 2050] })
})
