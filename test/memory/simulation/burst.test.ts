import { encodeMessage, encodePacket, type PacketMessage } from '@carillon/gossip/wire'
import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0)
const none = new Uint8Array()

clusterTest(
  'coalesces a burst of 2,500 joins and 2,500 leaves into at most five membership changes',
  {},
  async cluster => {
    cluster.network.setDefaultPath({ jitterMs: 0 })
    const node = await cluster.add('node-0')
    const socket = await cluster.network
      .host('storm', '10.9.0.1')
      .datagrams({ address: '10.9.0.1', port: 7946 })
    const send = (messages: readonly PacketMessage[]): void => {
      const parts = messages.map(message => encodeMessage(message))
      socket.send({ address: node.address, port: 7946 }, encodePacket(parts, { checksum: false }))
    }
    const names = Array.from({ length: 2500 }, (_, i) => `ghost-${i}`)
    const groups = Array.from({ length: 250 }, (_, i) => names.slice(10 * i, 10 * i + 10))
    for (const group of groups)
      send(
        group.map((name, i) => ({
          type: 'alive',
          incarnation: 1,
          node: name,
          addr: Uint8Array.of(10, 8, 0, i),
          port: 7946,
          meta: none,
          vsn,
        })),
      )
    for (const group of groups)
      send(group.map(name => ({ type: 'dead', incarnation: 1, node: name, from: name })))
    await cluster.run(100)
    expect(node.events.filter(({ type }) => type === 'join')).toHaveLength(2500)
    expect(node.events.filter(({ type }) => type === 'leave')).toHaveLength(2500)
    expect(node.changes).toBeGreaterThan(0)
    expect(node.changes).toBeLessThanOrEqual(5)
    expect(node.gossip.alive()).toEqual(new Set(['node-0']))
  },
)

clusterTest(
  'spreads new metadata of all 100 members with less than half of the usual gossip',
  {},
  async cluster => {
    const nodes = await cluster.form(100)
    await cluster.run(30_000)
    const sentBytes = () => nodes.reduce((sum, { gossip }) => sum + gossip.stats().bytesSent, 0)
    const before = sentBytes()
    for (const { gossip } of nodes) gossip.publish(new Uint8Array(100).fill(7))
    await cluster.until('every member has all metadata', 5000, () =>
      nodes.every(({ gossip }) => gossip.members().every(({ meta }) => meta?.[0] === 7)),
    )
    await cluster.run(25_000)
    // memberlist's rule has each member send each of the 100 messages 12 times.
    const usualBytes = 100 * 100 * 12 * 150
    expect(sentBytes() - before).toBeLessThan(usualBytes / 2)
    expect(cluster.deaths()).toEqual([])
  },
)
