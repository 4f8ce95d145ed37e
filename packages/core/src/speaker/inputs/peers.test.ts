import { MemoryMembership } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ElectionConfigWriter } from './election-config/election-config-writer.ts'
import { Peers } from './peers.ts'

const empty = new ElectionConfigWriter().write({ config: { pools: [] }, ignoreExcludeLb: false }).digest

it('a witness, which has no pools, is no elector', () => {
  const documents = { b: { carillon: 11, knows: '1' }, w: { carillon: 11, knows: empty } }
  const members = Object.entries(documents).map(([name, document]) => ({
    name,
    address: '',
    liveness: 'alive' as const,
    meta: new TextEncoder().encode(JSON.stringify(document)),
  }))
  const peers = new Peers('a', Object.assign(new MemoryMembership('a'), { members: () => members }))
  expect(peers.electors().map(({ name }) => name)).toEqual(['b'])
})
