import { expect, it } from 'vitest'
import { Ruleset } from './ruleset.ts'
import type { RulesPart } from './syntax.ts'
import type { VipRules } from './vip-rules.ts'

const node = (rule: string): RulesPart => ({
  chains: [{ table: 'ip', name: 'guard', rules: [rule], overlaps: true }],
  elements: [],
})
const vips = (rule: string): ReadonlyMap<string, VipRules> =>
  new Map([
    ['vip', { chains: [{ table: 'ip', name: 'vip', rules: [rule] }], elements: [], tables: [], detours: [] }],
  ])

it('an overlapping chain has its old and its new rules while the VIPs change', async () => {
  let loaded = ''
  const ruleset = new Ruleset(
    async input => {
      loaded += input
      return ''
    },
    () => false,
  )
  await ruleset.update(node('old'), vips('before'))
  loaded = ''
  await ruleset.update(node('new'), vips('after'))
  expect(loaded.replaceAll(' ip carillon-direct', '').match(/^(flush chain|add rule) .*/gm)).toEqual([
    'flush chain guard',
    'add rule guard new',
    'add rule guard old',
    'flush chain vip',
    'add rule vip after',
    'flush chain guard',
    'add rule guard new',
  ])
})
