import { protocolVersions } from '@carillon/model/unstable'
import { MemoryMembership } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ElectionConfigWriter } from './election-config/election-config-writer.ts'
import { Peers } from './peers.ts'

const empty = new ElectionConfigWriter().write({ config: { pools: [] }, ignoreExcludeLb: false }).digest

it.each([
  [protocolVersions.passiveWitness, ['b']],
  [protocolVersions.passiveWitness - 1, ['b', 'w']],
])('with a peer of protocol version %i and an old witness, the electors are %j', (version, names) => {
  const documents = { b: { carillon: version, knows: '1' }, w: { carillon: 3, knows: empty } }
  const members = Object.entries(documents).map(([name, document]) => ({
    name,
    address: '',
    liveness: 'alive' as const,
    meta: new TextEncoder().encode(JSON.stringify(document)),
  }))
  const peers = new Peers('a', Object.assign(new MemoryMembership('a'), { members: () => members }))
  expect(peers.electors().map(({ name }) => name)).toEqual(names)
})
