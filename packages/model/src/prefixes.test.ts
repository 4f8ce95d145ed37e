import type { Link, LinkAddress } from '@carillon/runtime'
import { defaultLink } from '@carillon/runtime/unstable'
import { expect, it } from 'vitest'
import { LocalPrefixTracker, mergePrefixes, prefixOf } from './prefixes.ts'

const link = (name: string, ...addresses: readonly string[]): Link => ({
  ...defaultLink('node-a', name, 1),
  addresses: addresses.map((text): LinkAddress => {
    const [address = '', transient] = text.split(' ')
    return { address, prefixLength: 64, scope: 'global', usable: true, ...(transient && { transient: true }) }
  }),
})

const [first, second, third] = ['2001:db8:1::', '2001:db8:2::', '2001:db8:3::'] as const

it('treats only global addresses as having a dynamic prefix', () => {
  const addresses = ['2001:db8:1:0:5054::7', 'fd00:1::7', 'fe80::1', '192.0.2.1', '::1:5', 'eth0']
  expect(addresses.map(prefixOf)).toEqual([first, undefined, undefined, undefined, undefined, undefined])
})

it('orders prefixes newest first, then deprecated prefixes until their last address is removed', () => {
  const own = new LocalPrefixTracker()
  const after = (...addresses: readonly string[]) => own.update([link('eth0', ...addresses)]).get('eth0')
  expect(after(`${first}7`)).toEqual([first])
  expect(after(`${first}7`, `${second}7`)).toEqual([second, first])
  expect(after(`${first}7`, `${second}7 old`)).toEqual([first, second])
  expect(after(`${first}7`, `${second}7 old`, `${second}8`, `${third}7`)).toEqual([third, second, first])
  expect(after(`${third}7`)).toEqual([third])
  expect(after('192.0.2.1')).toBeUndefined()
})

it('a deprecated prefix is expired, and is the first again when it becomes preferred', () => {
  const own = new LocalPrefixTracker()
  const after = (...addresses: readonly string[]) => own.update([link('eth0', ...addresses)]).get('eth0')
  after(`${first}7`)
  expect(after(`${first}7 old`, `${second}7`)).toEqual([second, first])
  expect([...own.states]).toEqual([[first, 'expired']])
  expect(after(`${first}7`, `${second}7`)).toEqual([first, second])
  expect([...own.states]).toEqual([])
})

it('ignores address changes within a prefix', () => {
  const own = new LocalPrefixTracker()
  const before = own.update([link('eth0', `${first}7`), link('eth1', '192.0.2.1')])
  expect(own.update([link('eth0', `${first}7`, `${first}8`, 'fd00:1::7')])).toBe(before)
})

it('merges the prefixes of several hosts into the same order, regardless of report order', () => {
  const of = (...prefixes: readonly string[]) => new Map([['eth0', prefixes]])
  const all = [of(third, first), of(third, second, first), of(first)]
  const merged = mergePrefixes(all)
  expect(merged.get('eth0')).toEqual([third, second, first])
  expect(mergePrefixes(all.toReversed(), merged)).toBe(merged)
})
