import { decodePacket, NO_BYTES } from '@carillon/gossip/wire'
import { expect } from 'vitest'
import { type ScriptedCluster, type ScriptedPeer, scriptedTest } from '../../support/memory/scripted-peer.ts'

const seqNo = 900_000
const ackNumbers = (peer: ScriptedPeer): number[] => peer.received('ack').map(ack => ack.seqNo)
const tcpPings = (peer: ScriptedPeer): number =>
  peer.streamRequests.filter(({ type }) => type === 'ping').length

async function expectSuspicion({ cluster, events }: ScriptedCluster, peer: ScriptedPeer): Promise<void> {
  await cluster.until('the node suspects a peer', 10_000, () => events().length > 0)
  expect(events()[0]).toBe(`suspect ${peer.name}`)
}

scriptedTest(
  'each ping of a compound message is acknowledged, unless it names another node',
  {},
  async ({ cluster, peers: [peer] }) => {
    peer.send(peer.ping('node', seqNo), peer.ping('other', seqNo + 1), peer.ping('', seqNo + 2))
    await cluster.run(100)
    expect(ackNumbers(peer).sort()).toEqual([seqNo, seqNo + 2])
  },
)

scriptedTest(
  "a relay forwards the target's ack, and sends a nack for a failed target",
  {},
  async ({ cluster, peers: [peer, healthy, failed] }) => {
    failed.fail()
    for (const [i, { name, addr }] of [healthy, failed].entries())
      peer.send({ ...peer.ping(name, seqNo + i), type: 'indirectPing', target: addr, port: 7946, nack: true })
    await cluster.run(600)
    expect(ackNumbers(peer)).toEqual([seqNo])
    expect(peer.received('nack')).toEqual([{ type: 'nack', seqNo: seqNo + 1 }])
  },
)

scriptedTest(
  'every peer is probed, and is not suspected while it responds',
  {},
  async ({ cluster, peers, events }) => {
    await cluster.run(6000, 20)
    for (const peer of peers) expect(peer.received('ping', peer.name)).not.toEqual([])
    expect(events()).toEqual([])
  },
)

scriptedTest(
  'a failed peer is probed through relays, whose nacks keep the health score at 0',
  {},
  async scripted => {
    const [peer] = scripted.peers
    peer.fail()
    await expectSuspicion(scripted, peer)
    expect(scripted.sent('indirectPing', peer.name)[0]).toMatchObject({ target: peer.addr, port: 7946 })
    expect(scripted.node.gossip.stats().healthScore).toBe(0)
  },
)

// The fast failure detector may declare the peer dead before its probe is due.
scriptedTest(
  'each missing nack raises the health score',
  { profile: 'lan' },
  async ({ cluster, node: { gossip }, peers }) => {
    peers[0].fail()
    for (const relay of peers) relay.sendsNacks = false
    await cluster.until('the health score rises', 10_000, () => gossip.stats().healthScore > 0)
    expect(gossip.stats().healthScore).toBe(2)
  },
)

scriptedTest(
  'a peer that responds only over TCP is not suspected',
  {},
  async ({ cluster, peers: [peer], events }) => {
    peer.acksOverUdp = false
    await cluster.run(7000)
    expect(tcpPings(peer)).toBeGreaterThan(0)
    expect(events()).toEqual([])
  },
)

const invalidResponses: Record<string, ScriptedPeer['tcpResponse']> = {
  'an ack with another sequence number': seqNo => ({ type: 'ack', seqNo: seqNo + 1, payload: NO_BYTES }),
  'a nack': seqNo => ({ type: 'nack', seqNo }),
}
for (const [title, response] of Object.entries(invalidResponses))
  scriptedTest(`a TCP ping fails on ${title}`, {}, async scripted => {
    const [peer] = scripted.peers
    peer.acksOverUdp = false
    peer.tcpResponse = response
    await expectSuspicion(scripted, peer)
    expect(tcpPings(peer)).toBeGreaterThan(0)
  })

scriptedTest(
  'disableTcpPings turns the TCP fallback off',
  { settings: { disableTcpPings: true } },
  async scripted => {
    const [peer] = scripted.peers
    peer.acksOverUdp = false
    await expectSuspicion(scripted, peer)
    expect(tcpPings(peer)).toBe(0)
  },
)

scriptedTest(
  'a peer below protocol version 3 is suspected although it responds over TCP',
  {},
  async scripted => {
    const [peer] = scripted.peers
    peer.send(peer.alive(2, [1, 2, 2, 0, 0, 0]))
    await scripted.cluster.run(5)
    peer.acksOverUdp = false
    await expectSuspicion(scripted, peer)
  },
)

scriptedTest(
  'the probe of a suspect carries the suspicion',
  {},
  async ({ cluster, peers: [peer, reporter] }) => {
    const suspicion = { type: 'suspect', incarnation: 1, node: peer.name } as const
    reporter.send({ ...suspicion, from: reporter.name })
    await cluster.run(6000, 20)
    expect(peer.packets.map(packet => decodePacket(packet).messages)).toContainEqual([
      expect.objectContaining({ type: 'ping' }),
      { ...suspicion, from: 'node' },
    ])
  },
)
