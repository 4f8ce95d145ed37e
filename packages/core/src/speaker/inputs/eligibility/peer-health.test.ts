import type { NodeMetadata } from '@carillon/model'
import type { Member } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { PeerHealth } from './peer-health.ts'

const range = '10.0.0.1-10.0.0.1'
const works: NodeMetadata = { knows: '', unable: {}, without: {} }
const fails: NodeMetadata = { ...works, lost: new Set([range]), unserved: new Map([[range, 'is slow']]) }

it('peers are steady after one was healthy for a minute, and failing after none was for ten seconds', () => {
  const clock = new FakeClock()
  const published = new Map([
    ['b', works],
    ['c', works],
  ])
  let changes = 0
  const peers = {
    others: (): readonly Member[] => [...published.keys()].map(name => ({ name }) as Member),
    metadataOf: ({ name }: Member): NodeMetadata | undefined => published.get(name),
  }
  const health = new PeerHealth(clock, peers, () => changes++)
  expect(health.update()).toBe('steady')
  published.set('b', fails)
  expect(health.update()).toBe('steady')
  published.set('c', fails)
  expect(health.update()).toBe('unsteady')
  clock.advance(9999)
  expect([changes, health.update()]).toEqual([0, 'unsteady'])
  clock.advance(1)
  expect([changes, health.update()]).toEqual([1, 'failing'])
  published.set('c', works)
  expect(health.update()).toBe('unsteady')
  clock.advance(60_000)
  expect(health.update()).toBe('steady')
  health[Symbol.dispose]()
})

it('a peer is steady a minute after its recovery, however long its health check was failing', () => {
  const clock = new FakeClock()
  let published = fails
  const peers = { others: () => [{ name: 'b' } as Member], metadataOf: () => published }
  using health = new PeerHealth(clock, peers, () => {})
  health.update()
  clock.advance(300_000)
  published = works
  expect(health.update()).toBe('unsteady')
  clock.advance(59_999)
  expect(health.update()).toBe('unsteady')
  clock.advance(1)
  expect(health.update()).toBe('steady')
})
