import type { SpeakerEvent } from '@carillon/core'
import { expect, it } from 'vitest'
import { Timeline } from './timeline.ts'

const at = (ms: number): string => new Date(Date.UTC(2026, 0, 1) + ms).toISOString()

const move = (ms: number, n: number, fields: Partial<SpeakerEvent>): SpeakerEvent => ({
  at: at(ms),
  type: 'ownerChanged',
  message: '',
  services: [`default/s${n}`],
  address: `10.0.0.${n}`,
  ...fields,
})

it('merges the Services of a failed node into one entry, with the new owners and the longest gap', () => {
  const timeline = new Timeline()
  const dead = { from: 'node-b', because: 'notAlive' } as const
  for (let n = 1; n <= 30; n++)
    timeline.add(move(n, n, { ...dead, to: n % 3 === 0 ? 'node-c' : 'node-a', gapMs: 250 + n }))
  expect(timeline.list()).toEqual([
    {
      id: 1,
      at: at(1),
      type: 'moved',
      message: 'node-b is down',
      from: 'node-b',
      because: 'notAlive',
      gapMs: 280,
      count: 30,
      to: [
        { node: 'node-a', count: 20 },
        { node: 'node-c', count: 10 },
      ],
      addresses: Array.from({ length: 12 }, (_, i) => `10.0.0.${i + 1}`),
      searchTerms: Array.from({ length: 12 }, (_, i) => `default/s${i + 1}`),
      isSample: true,
    },
  ])
})

it('gives the reason for a move, and separates different reasons and later moves', () => {
  const timeline = new Timeline()
  timeline.add(move(0, 1, { to: 'node-a' }))
  timeline.add(move(5000, 1, { from: 'node-a', to: 'node-b', because: 'notAlive', gapMs: 0 }))
  timeline.add(move(5001, 2, { from: 'node-a', to: 'node-b', because: 'noLocalEndpoints' }))
  timeline.add(move(5002, 3, { from: 'node-a', because: 'noEndpoints' }))
  timeline.add(move(9000, 1, { from: 'node-b', to: 'node-a', because: 'notOwner' }))
  timeline.add(move(9001, 4, { from: 'node-b' }))
  timeline.add(move(9002, 5, { from: 'node-b', to: 'node-a', because: 'notAlive' }))
  expect(timeline.list().map(({ message, to, gapMs }) => [message, to, gapMs])).toEqual([
    ['node-b is down', [{ node: 'node-a', count: 1 }], undefined],
    ['removed, and released by node-b', [{ count: 1 }], undefined],
    ['another node has priority over node-b', [{ node: 'node-a', count: 1 }], undefined],
    ['node-a is ineligible: no endpoint of the Service can serve', [{ count: 1 }], undefined],
    [
      'node-a is ineligible: externalTrafficPolicy is Local and no endpoint on the node can serve',
      [{ node: 'node-b', count: 1 }],
      undefined,
    ],
    ['node-a left and handed over', [{ node: 'node-b', count: 1 }], 0],
    ['announced', [{ node: 'node-a', count: 1 }], undefined],
  ])
})

it('merges repeated events, and drops old entries', () => {
  const timeline = new Timeline(3)
  for (let ms = 0; ms < 1000; ms += 100)
    timeline.add({ at: at(ms), type: 'addressConflict', message: 'somebody has it', address: '10.0.0.1' })
  expect(timeline.list()).toEqual([
    {
      id: 1,
      at: at(0),
      type: 'addressConflict',
      message: 'somebody has it',
      addresses: ['10.0.0.1'],
      count: 10,
    },
  ])
  for (let n = 1; n <= 3; n++)
    timeline.add({
      at: at(5000),
      type: 'announcementFailed',
      message: `no way for 10.0.0.${n}`,
      address: `10.0.0.${n}`,
    })
  expect(timeline.list()[0]).toMatchObject({
    message: 'no way for 10.0.0.1',
    count: 3,
    addresses: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
  })
  for (let n = 0; n < 5; n++) timeline.add({ at: at(60_000 * n), type: 'peerUp', message: `peer ${n}` })
  expect(timeline.list().map(({ message }) => message)).toEqual(['peer 4', 'peer 3', 'peer 2'])
})

it('marks a move as unplanned if a health check, the network or an endpoint failed', () => {
  const timeline = new Timeline()
  const moved = { from: 'node-c', to: 'node-a', because: 'notOwner' } as const
  timeline.add(move(0, 1, { ...moved, failure: 'healthCheck', detail: 'port 80 is closed' }))
  timeline.add(move(1, 2, { ...moved, failure: 'network' }))
  timeline.add(move(2, 3, { ...moved, because: 'noLocalEndpoints' }))
  timeline.add(move(3, 4, moved))
  expect(timeline.list().map(({ message, unplanned }) => [message, unplanned])).toEqual([
    ['another node has priority over node-c', undefined],
    [expect.stringContaining('no endpoint'), true],
    ['node-c is unreachable for clients', true],
    ['health check failed on node-c: port 80 is closed', true],
  ])
})

it('counts the Services that move together, whatever their previous owners were', () => {
  const timeline = new Timeline()
  timeline.add(move(0, 9, { from: 'node-b', to: 'node-a', because: 'notAlive' }))
  for (const [n, from] of ['node-a', 'node-c', 'node-c'].entries())
    timeline.add(move(5000, n, { from, to: 'node-b', because: 'notOwner' }))
  // Neither a removed nor a new Service has moved.
  timeline.add(move(9000, 1, { from: 'node-b' }))
  timeline.add(move(9000, 4, { to: 'node-b' }))
  expect(timeline.lastMove).toEqual({ at: at(5000), count: 3, from: ['node-a', 'node-c'] })
})
