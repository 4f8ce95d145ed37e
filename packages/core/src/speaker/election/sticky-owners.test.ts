import { plan } from '@carillon/model'
import { FakeClock, MemoryMembership } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { inputs } from '../../../../model/src/test-support/plan-fixtures.ts'
import type { ClusterChannel } from '../../cluster-channel.ts'
import type { AnnouncePolicy } from '../inputs/rejoin/policy.ts'
import { settleMs } from '../timeouts.ts'
import { StickyOwners } from './sticky-owners.ts'

it('nodes that both claimed an address during a partition agree on one owner afterwards', () => {
  const clock = new FakeClock()
  const handlers = new Map<string, (message: Uint8Array) => void>()
  const start = (node: string) => {
    const membership = new MemoryMembership('node-a', 'node-b')
    const channel: ClusterChannel = {
      broadcast: () => {},
      onMessage: handle => void handlers.set(node, handle),
      provideState: () => {},
      async send(member, message) {
        handlers.get(member)?.(message)
        return true
      },
    }
    const rejoin = { policy: { isConverged: true } as AnnouncePolicy, contestedAt: 2000, contested() {} }
    const owners = new StickyOwners({ node, clock, membership, channel, rejoin, changed: () => {} })
    const claim = (): void =>
      owners.update(plan(inputs({ alive: [node] })), { withheld: new Set(), states: () => [] })
    return { membership, owners, claim }
  }
  const both = ['node-a', 'node-b'].map(start)
  for (const { claim } of both) {
    clock.advance(1000)
    claim()
  }
  const known = () => both.map(({ owners }) => owners.byAddress.get('192.168.1.240'))
  expect(known()).toEqual(['node-a', 'node-b'])
  for (const { membership } of both) membership.become('node-a', 'node-b')
  clock.advance(4 * settleMs)
  expect(known()).toEqual(['node-a', 'node-a'])
})
