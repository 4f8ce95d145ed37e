import { expect, it } from 'vitest'
import type { Assignment } from '../../allocation/assignment.ts'
import { inputs, node, service, slice } from '../../test-support/plan-fixtures.ts'
import type { PlanInputs } from '../plan-inputs.ts'
import { Planner } from '../planner.ts'

const nodes = ['a', 'b', 'c', 'd', 'e', 'f']
const names = Array.from({ length: 20 }, (_, i) => `s${i}`)

/** Services with addresses under these prefixes. Every second Service has two pool addresses. */
function world(prefixes: readonly string[], more: Partial<PlanInputs>): PlanInputs {
  const assigned = (i: number): Assignment => {
    const held = i % 2 === 0 ? [`::1:${i}`] : [`::1:${i}`, `::2:${i}`]
    const all = held.flatMap(own => prefixes.map(prefix => [own.replace('::', prefix), own] as const))
    return {
      state: 'assigned',
      addresses: all.map(([address]) => address),
      poolAddresses: all.map(([, own]) => own),
      pool: 'first',
      publish: 'addresses',
    }
  }
  return {
    ...inputs({
      nodes: nodes.map(name => node(name)),
      services: names.map(name => service(name)),
      slices: names.map(name => slice(name, nodes)),
      assigned: Object.fromEntries(names.map((name, i) => [`default/${name}`, assigned(i)])),
      alive: nodes,
    }),
    ...more,
  }
}

it.each<readonly [string, Partial<PlanInputs>]>([
  ['by election', {}],
  ['beside MetalLB', { simple: true }],
  ['spread evenly', { spread: true }],
  ['with sticky owners', { incumbents: new Map(names.map((_, i) => [`::1:${i}`, nodes[i % 5] as string])) }],
])('keeps the owner when the prefix changes, %s, and gives it the new address too', (_, more) => {
  const planner = new Planner()
  const ownersWith = (...prefixes: readonly string[]) => {
    const { addresses } = planner.update(world(prefixes, more))
    return prefixes.map(prefix =>
      [...addresses].flatMap(([address, plan]) => (address.startsWith(prefix) ? plan.node : [])),
    )
  }
  const [before] = ownersWith('2001:db8:1::')
  expect(new Set(before).size).toBeGreaterThan(3)
  expect(ownersWith('2001:db8:2::', '2001:db8:1::')).toEqual([before, before])
  expect(ownersWith('2001:db8:2::')).toEqual([before])
})
