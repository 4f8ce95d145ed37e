import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type PeerWithTaskClaims, TaskClaimIndex } from './task-claim-index.ts'
import { TaskClaimTable } from './task-claim-table.ts'
import {
  concatTaskClaims,
  encodeTaskClaims,
  type TaskClaim,
  type TaskClaims,
  taskKey,
} from './task-claims.ts'

const keys = ['x', 'y', 'z'].map(taskKey)
const [x, y] = keys as [string, string]
const candidate: TaskClaim = { leads: false, token: 1 }

const peerOf = (name: string, ...claims: (readonly [string, TaskClaim])[]): PeerWithTaskClaims => ({
  name,
  claims: new TaskClaimTable(encodeTaskClaims(new Map(claims))),
})

it('tracks the leaders through any series of updates, and reports exactly the changed keys', () => {
  const claim = fc.record({ leads: fc.boolean(), token: fc.nat(2) })
  const part = fc
    .tuple(fc.constantFrom(keys, keys, keys.slice(1), keys.toReversed(), []), fc.tuple(claim, claim, claim))
    .map(([some, values]): TaskClaims => new Map(some.map((key, i) => [key, values[i] as TaskClaim])))
  const update = fc.array(fc.tuple(part, part), { maxLength: 3 })
  fc.assert(
    fc.property(fc.array(update, { minLength: 10 }), updates => {
      const index = new TaskClaimIndex()
      const tables: TaskClaimTable[] = []
      const leadersOf = (key: string): string => [...index.leaders(key)].sort().join()
      for (const members of updates) {
        const peers = members.map((parts, i) => ({
          name: `n${i}`,
          claims: new TaskClaimTable(concatTaskClaims(...parts.map(encodeTaskClaims)), tables),
        }))
        tables.push(...peers.map(({ claims }) => claims))
        const before = keys.map(leadersOf)
        const changed = new Set<string>()
        index.update(peers, key => changed.add(key))
        for (const [i, key] of keys.entries()) {
          const expected = members.flatMap(([first, second], n) => {
            const latest = second.get(key) ?? first.get(key)
            return latest?.leads ? [`n${n},${latest.token}`] : []
          })
          expect(leadersOf(key)).toBe(expected.join())
          expect(changed.has(key)).toBe(leadersOf(key) !== before[i])
        }
      }
    }),
  )
})

it('reports a change of candidates, but not for the start or the end of a term', () => {
  const index = new TaskClaimIndex()
  const update = (...peers: PeerWithTaskClaims[]): boolean => index.update(peers, () => {}).candidates
  expect(update(peerOf('a', [x, candidate]))).toBe(true)
  expect(update(peerOf('a', [x, { leads: true, token: 2 }]))).toBe(false)
  expect(update(peerOf('a', [x, candidate]))).toBe(false)
  expect(update(peerOf('a', [x, candidate], [y, { leads: true, token: 5 }]))).toBe(true)
  // As for a new priority.
  expect(update(peerOf('a', [x, candidate], [y, { leads: true, token: 6 }]))).toBe(true)
  expect(update()).toBe(true)
})
