import { expect, it } from 'vitest'
import { type Mesh, marksOf, meshOf } from '../tunnels.ts'
import { detourElements } from './detour-rules.ts'
import { type Action, actionOf } from './syntax.ts'

const addresses = new Map([...'abcd'].map((name, i) => [name, `192.168.1.${i + 1}`]))
const marks = marksOf(addresses.keys())
const names = new Map([
  [actionOf('end'), 'end'],
  ...(['detour', 'detourUnlessSender', 'last'] satisfies Action[]).flatMap(action =>
    [...marks].map(([node, mark]) => [actionOf(action, mark), `${action} ${node}`] as const),
  ),
])

/** The actions of the nodes a to d in a map, for a single bucket. `-` stands for no element. */
function actions(
  map: 'first-hop' | 'next-hop',
  chosen: string | undefined,
  claimants: string,
  { isUdp = false, withdrawn = 0n } = {},
) {
  const table = chosen === undefined ? undefined : { key: '', owned: new Map([[chosen, 1n]]) }
  const claims = new Map([...claimants].map(node => [node, 1n]))
  return [...addresses.keys()].map(node => {
    const mesh = meshOf(addresses, node) as Mesh
    const elements = detourElements({ table, claims, kept: 0n, withdrawn, isUdp, relay: 'd' }, mesh)
    return [...elements[map].keys()].map(value => names.get(value)).join() || '-'
  })
}

it('has no detour for a bucket that only the chosen node claims', () => {
  expect(actions('first-hop', 'b', 'b')).toEqual(['-', '-', '-', '-'])
  expect(actions('next-hop', 'b', 'b')).toEqual(['-', '-', '-', '-'])
})

it('visits the claimants and the chosen node in the order of their names', () => {
  expect(actions('first-hop', 'b', 'da')).toEqual(['detour b', 'detour a', 'detour a', 'detour a'])
  expect(actions('next-hop', 'b', 'da')).toEqual(['detour b', 'detour d', '-', 'end'])
})

it('does not return a TCP packet to the chosen node that has sent it, if that node is the last one', () => {
  expect(actions('next-hop', 'c', 'a')).toEqual(['detourUnlessSender c', '-', 'end', '-'])
})

it('starts an unknown UDP flow on the chosen node, or on the announcing node if the port has no table', () => {
  expect(actions('next-hop', 'a', 'c', { isUdp: true })).toEqual(['detour c', '-', 'last a', '-'])
  expect(actions('next-hop', 'c', 'a', { isUdp: true })).toEqual(['detour c', '-', 'end', '-'])
  expect(actions('next-hop', undefined, 'ab', { isUdp: true })).toEqual(['detour b', 'last d', '-', '-'])
})

it('continues a detour from a node that has just withdrawn its claim', () => {
  expect(actions('next-hop', 'b', 'd', { isUdp: true })).toEqual(['-', 'detour d', '-', 'last b'])
  expect(actions('next-hop', 'b', 'd', { isUdp: true, withdrawn: 1n })).toEqual([
    'detour b',
    'detour d',
    'detour d',
    'last b',
  ])
  expect(actions('next-hop', 'b', 'b', { isUdp: true, withdrawn: 1n })).toEqual(['-', '-', '-', '-'])
})
