import { arp, ndp } from '@carillon/arp'
import { layer2RecipeOf, withLayer2Recipe } from '@carillon/runtime/unstable'
import { expect, it, vi } from 'vitest'
import { withOwnLayer2 } from './own-layer2.ts'

it.each([
  ['arp', arp],
  ['ndp', ndp],
] as const)('recreates %s of another copy with its options, and keeps that of this copy', (name, builder) => {
  const options = { rounds: 2 }
  const foreign = withLayer2Recipe(vi.fn(), { name, builder: vi.fn(), options })
  expect(layer2RecipeOf(withOwnLayer2(foreign))).toEqual({ name, builder, options })

  const own = builder(options)
  expect(withOwnLayer2(own)).toBe(own)
})
