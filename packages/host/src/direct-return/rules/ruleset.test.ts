import { expect, it } from 'vitest'
import { Ruleset } from './ruleset.ts'
import type { RulesPart } from './syntax.ts'
import type { VipRules } from './vip-rules.ts'

const node = (rule: string): RulesPart => ({
  chains: [{ table: 'ip', name: 'guard', rules: [rule] }],
  elements: [],
})
const vips = (rule: string): ReadonlyMap<string, VipRules> =>
  new Map([
    ['vip', { chains: [{ table: 'ip', name: 'vip', rules: [rule] }], elements: [], tables: [], detours: [] }],
  ])

it('changes the chains of the node after those of the VIPs', async () => {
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
    'flush chain vip',
    'add rule vip after',
    'flush chain guard',
    'add rule guard new',
  ])
})

it('stops between two transactions if it is interrupted, and a later update writes only the rest', async () => {
  const inputs: string[] = []
  const ruleset = new Ruleset(
    async input => {
      inputs.push(input)
      return ''
    },
    () => false,
  )
  // Each VIP fills a transaction.
  const large = (rule: string): ReadonlyMap<string, VipRules> =>
    new Map(
      ['a', 'b', 'c'].map(name => [
        name,
        {
          chains: [{ table: 'ip', name, rules: Array(600).fill(rule) }],
          elements: [],
          tables: [],
          detours: [],
        },
      ]),
    )
  const written = (): readonly string[] =>
    inputs
      .splice(0)
      .flatMap(input =>
        [...input.matchAll(/^flush chain ip carillon-direct (\w)$/gm)].map(([, name = '']) => name),
      )
  const [before, after] = [large('before'), large('after')]
  await ruleset.update(node('old'), before)
  written()
  expect(await ruleset.update(node('old'), after, { isInterrupted: () => inputs.length > 0 })).toBe(false)
  expect(written()).toEqual(['a'])
  expect([...ruleset.loadedVips].map(([name, rules]) => rules === after.get(name))).toEqual([
    true,
    false,
    false,
  ])
  expect(await ruleset.update(node('old'), after)).toBe(true)
  expect(written()).toEqual(['b', 'c'])
})
