import { decodePacket, messageTypes } from '@carillon/gossip/wire'
import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'
import { ScriptedPeer, scriptedTest } from '../../support/memory/scripted-peer.ts'

for (const [profile, delegateMax] of [
  ['lan', 6],
  ['fast', 7],
] as const)
  clusterTest(
    `${profile}: a node announces memberlist's protocol versions and its delegate versions`,
    { profile, delegateVersions: [2, 6, 4] },
    async cluster => {
      await cluster.add('node')
      const peer = await ScriptedPeer.open(cluster, 1)
      peer.send(peer.alive(1))
      await cluster.run(1000)
      expect(peer.received('alive', 'node')[0]?.vsn).toEqual(Uint8Array.of(1, 5, 2, 2, delegateMax, 4))
    },
  )

for (const [title, vsn, expected] of [
  ['merges a table with protocol version 1', [1, 2, 1, 0, 0, 0], ['join peer-4']],
  ['merges a table with protocol version 5', [1, 5, 5, 0, 0, 0], ['join peer-4']],
  ['rejects a table with an unsupported protocol version', [1, 6, 6, 0, 0, 0], []],
  ['rejects a table that requires a newer protocol version', [3, 5, 3, 0, 0, 0], []],
  ['rejects a table with an unsupported delegate version', [1, 5, 2, 0, 2, 2], []],
] as const)
  scriptedTest(`a node ${title}`, {}, async ({ cluster, events }) => {
    const peer = await ScriptedPeer.open(cluster, 4)
    await peer.pushPull(peer.entry('alive', 1, vsn))
    await cluster.run(5000, 100)
    expect(events()).toEqual(expected)
  })

scriptedTest('an alive message with an invalid version range is ignored', {}, async ({ cluster, events }) => {
  const peer = await ScriptedPeer.open(cluster, 4)
  peer.send(peer.alive(1, [0, 0, 0, 0, 0, 0]), peer.alive(2, [5, 1, 2, 0, 0, 0]))
  await cluster.run(100)
  expect(events()).toEqual([])
})

scriptedTest(
  'only peers that support protocol version 5 receive checksums',
  {},
  async ({ cluster, node, peers: [current, old] }) => {
    old.send(old.alive(2, [1, 4, 2, 0, 0, 0]))
    await cluster.run(5)
    node.gossip.broadcast(Uint8Array.of(1))
    await cluster.run(5)
    const outerType = ({ packets }: ScriptedPeer): number | undefined =>
      packets.find(packet => decodePacket(packet).messages[0]?.type === 'user')?.[0]
    expect([current, old].map(outerType)).toEqual([messageTypes.crc, messageTypes.user])
  },
)
