import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { PlainPool } from '../pools/parse-pools.ts'
import { compiled } from '../selector.ts'
import { PoolIndex } from './pool-index.ts'

const key = fc.constantFrom('a', 'b', 'c')
const value = fc.constantFrom('', '1', '2')
const requirement = fc.record({
  key,
  operator: fc.constantFrom('In', 'NotIn', 'Exists', 'DoesNotExist'),
  values: fc.array(value, { maxLength: 3 }).map(values => new Set(values)),
})

it('finds each pool once that a scan with the selector would find', () => {
  fc.assert(
    fc.property(
      fc.array(fc.dictionary(key, value)),
      fc.array(requirement, { maxLength: 3 }),
      (labelSets, requirements) => {
        const pools = labelSets.map((labels, i) => ({ name: `pool-${i}`, labels }) as PlainPool)
        const selector = compiled(requirements)
        const namesOf = (found: readonly PlainPool[]) => found.map(({ name }) => name).sort()
        const scanned = pools.filter(({ labels }) => selector.matches(labels))
        expect(namesOf(new PoolIndex(pools).matching(selector))).toEqual(namesOf(scanned))
      },
    ),
  )
})
