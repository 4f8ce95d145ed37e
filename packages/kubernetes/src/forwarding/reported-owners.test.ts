import type { Speaker } from '@carillon/core'
import type { Outcome } from '@carillon/core/unstable'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import type { Advice } from './advice.ts'
import { ReportedOwners } from './reported-owners.ts'

const address = '192.0.2.1'
const usual = {
  isStale: false,
  isHeld: true,
  isStopping: false,
  doPeersReport: true,
  candidates: ['b', 'c', 'a'],
  advice: undefined as Advice | undefined,
  stateOnB: undefined as Outcome['state'] | undefined,
}

/** Node a, with two healthy peers and one layer 2 VIP. */
function speakerWith({ isHeld, isStopping, doPeersReport, candidates, stateOnB }: typeof usual): Speaker {
  const inability = { stopping: isStopping }
  const placement = { addresses: [address], standings: () => candidates.map(node => ({ node })) }
  const plan = {
    nodes: new Map(['a', 'b', 'c'].map(name => [name, { name, alive: true, inability }])),
    addresses: new Map([[address, { address, decidedBy: 'web' }]]),
    services: new Map([['web', { protocols: ['layer2'], placements: [placement] }]]),
  }
  const outcomes = {
    own: new Map(isHeld ? [[address, {}]] : []),
    hasReported: () => doPeersReport,
    of: (node: string) => (node === 'b' && stateOnB ? { state: stateOnB } : undefined),
  }
  return { node: 'a', plan, outcomes } as unknown as Speaker
}

it.each<[string, Partial<typeof usual>, string]>([
  ['keeps a VIP that no peer reports', {}, 'a, then a'],
  ['keeps a VIP that its successor fails to announce', { stateOnB: 'failed' }, 'a, then a'],
  ['yields to a peer that announces', { stateOnB: 'announced' }, 'elected, then elected'],
  ['yields to a peer that probes first', { stateOnB: 'pending' }, 'elected, then elected'],
  ['yields if its peers send no reports', { doPeersReport: false }, 'elected, then elected'],
  ['yields if it is ineligible', { candidates: ['b'] }, 'elected, then elected'],
  ['yields if it stops', { isStopping: true }, 'elected, then elected'],
  ['takes nothing', { isHeld: false }, 'elected, then elected'],
  ['takes nothing without advice', { isHeld: false, isStale: true }, 'elected, then elected'],
  ['takes a VIP on the advice of a peer', { isHeld: false, isStale: true, advice: 'announce' }, 'a, then a'],
  [
    'keeps no VIP against the advice of a peer',
    { isStale: true, advice: 'release' },
    'elected, then elected',
  ],
  ['follows a healthy peer if it is stale', { stateOnB: 'announced', isStale: true }, 'b, then b'],
])('a node that suspects itself %s', async (_, changes, expected) => {
  const facts = { ...usual, ...changes }
  const clock = new FakeClock()
  const owners = new ReportedOwners(speakerWith(facts), clock, { on: () => facts.advice, request() {} })
  const owner = (): string => owners.read(facts.isStale).get(address) ?? 'elected'

  const first = owner()
  await clock.run(2000)
  expect(`${first}, then ${owner()}`).toBe(expected)
})
