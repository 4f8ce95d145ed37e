import { encodeMessage, encodePacket, encodeStream, type PacketMessage } from '@carillon/gossip/wire'
import type { Endpoint } from '@carillon/runtime'
import { expect } from 'vitest'
import { type Cluster, clusterTest, type Node } from '../../support/memory/cluster.ts'

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0)
const none = new Uint8Array()
const target = ({ address }: Node): Endpoint => ({ address, port: 7946 })

const ghost = (i: number): PacketMessage => ({
  type: 'alive',
  incarnation: 1,
  node: `ghost-${i}`,
  addr: Uint8Array.of(10, 8, i >> 8, i & 255),
  port: 7946,
  meta: none,
  vsn,
})
const ping = (i: number, node: string): PacketMessage => ({
  type: 'ping',
  seqNo: i,
  node,
  sourceAddr: none,
  sourcePort: 0,
  sourceNode: '',
})

/** Opens a socket on a host that is not a member. */
const nonMemberSocket = (cluster: Cluster, address = '10.9.0.1') =>
  cluster.network.host(`stranger ${address}`, address).datagrams({ address, port: 7946 })

/** Sends 100,000 packets in two seconds. Returns how many the rate limit dropped. */
async function flood(cluster: Cluster, victim: Node, packet: (i: number) => Uint8Array): Promise<number> {
  const socket = await nonMemberSocket(cluster)
  for (let tick = 0; tick < 400; tick++) {
    for (let i = 0; i < 250; i++) socket.send(target(victim), packet(250 * tick + i))
    await cluster.run(5)
  }
  await cluster.run(1000)
  return victim.gossip.stats().dropped.tooManyPackets ?? 0
}

clusterTest(
  'a flood of 100,000 pings from a non-member is rate-limited and does not affect membership',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(5)
    await cluster.run(1000)
    cluster.clearEvents()
    const victim = cluster.node('node-2')
    const before = victim.gossip.stats().packetsSent
    const packets = Array.from({ length: 64 }, (_, i) => encodePacket([encodeMessage(ping(i, victim.name))]))
    const refused = await flood(cluster, victim, i => packets[i % 64] as Uint8Array)
    expect(refused).toBeGreaterThan(75_000)
    expect(victim.gossip.stats().packetsSent - before).toBeLessThan(25_000)
    expect(nodes.flatMap(({ events }) => events)).toEqual([])
  },
)

clusterTest(
  'a flood of 100,000 gossip packets from a non-member is mostly dropped, and no member is suspected',
  { profile: 'fast' },
  async cluster => {
    const nodes = await cluster.form(5)
    await cluster.run(1000)
    cluster.clearEvents()
    const victim = cluster.node('node-2')
    // Each message names an unknown member, so it costs a lookup and has no effect.
    const deadMessage = (i: number): PacketMessage => ({
      type: 'dead',
      incarnation: 1,
      node: `x${i}`,
      from: 'y',
    })
    const packet = encodePacket(Array.from({ length: 40 }, (_, i) => encodeMessage(deadMessage(i))))
    const refused = await flood(cluster, victim, () => packet)
    const { dropped, waiting } = victim.gossip.stats()
    expect(refused).toBeGreaterThan(75_000)
    expect(dropped.queueFull).toBeGreaterThan(100_000)
    expect(waiting).toBe(0)
    expect(nodes.flatMap(({ events }) => events)).toEqual([])
  },
)

clusterTest(
  'excess gossip messages wait in a bounded queue, and pings are answered first',
  { profile: 'fast' },
  async cluster => {
    cluster.network.setDefaultPath({ jitterMs: 0 })
    const node = await cluster.add('node-0', { join: [] })
    const socket = await nonMemberSocket(cluster)
    const answered: number[] = []
    socket.receive(() => answered.push(node.events.length))
    for (let i = 0; i < 1000; i++) {
      const ghosts = Array.from({ length: 10 }, (_, k) => encodeMessage(ghost(10 * i + k)))
      socket.send(target(node), encodePacket(ghosts))
    }
    socket.send(target(node), encodePacket([encodeMessage(ping(7, 'node-0'))]))
    await cluster.run(1)
    expect(answered).toHaveLength(1)
    expect(node.gossip.stats().waiting).toBe(4096)
    expect(node.gossip.stats().dropped).toEqual({ queueFull: 10_000 - 1024 - 4096 })
    await cluster.run(100)
    expect(node.gossip.stats().waiting).toBe(0)
    expect(node.gossip.alive().size).toBe(1 + 1024 + 4096)
  },
)

clusterTest(
  "a node flooded from a member's address still detects a failure within 600 ms",
  { profile: 'fast' },
  async cluster => {
    await cluster.form(6)
    await cluster.run(1000)
    cluster.clearEvents()
    const [victim, hostile, failing] = ['node-1', 'node-2', 'node-3'].map(name => cluster.node(name))
    if (!victim || !hostile || !failing) return
    await hostile.gossip[Symbol.asyncDispose]()
    cluster.nodes.delete(hostile.name)
    const socket = await cluster.network.host('hostile').datagrams({ address: hostile.address, port: 7946 })
    const packet = encodePacket(
      Array.from({ length: 40 }, (_, i) =>
        encodeMessage({ type: 'dead', incarnation: 1, node: `x${i}`, from: 'y' }),
      ),
    )
    const storm = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 5) {
        for (let i = 0; i < 250; i++) socket.send(target(victim), packet)
        await cluster.run(5)
      }
    }
    await storm(200)
    const since = cluster.clock.now()
    await cluster.kill(failing)
    await storm(800)
    expect(cluster.timeUntilAllSaw('dead', failing.name, since, [victim])).toBeLessThanOrEqual(600)
    expect(cluster.deaths([victim]).every(death => /node-[23]$/.test(death))).toBe(true)
  },
)

clusterTest(
  'idle streams are limited to 32 served and 1,024 waiting per host, time out, and do not block joins',
  { profile: 'fast' },
  async cluster => {
    const node = await cluster.add('node-0', { join: [] })
    const idler = cluster.network.host('idler', '10.9.0.1')
    const opened = Array.from({ length: 1200 }, () => idler.connect(target(node)))
    await cluster.run(10)
    const streams = await Promise.all(opened)
    const closed = (): number => streams.filter(({ destroyed }) => destroyed).length
    await cluster.run(100)
    expect(closed()).toBe(1200 - 1056)
    expect(node.gossip.stats().dropped).toEqual({ tooManyStreams: 1200 - 1056 })
    await cluster.add('node-1')
    await cluster.until('node-1 has joined', 1000, () => cluster.hasConverged())
    await cluster.run(10_000)
    expect(closed()).toBeGreaterThanOrEqual(1200 - 32)
    await cluster.run(10_000)
    expect(closed()).toBe(1200)
  },
)

clusterTest(
  'incomplete streams are buffered up to 64 MiB in total and do not block joins',
  { profile: 'fast' },
  async cluster => {
    const node = await cluster.add('node-0', { join: [] })
    const payload = new Uint8Array(15 * 1024 * 1024)
    const endless = encodeStream('dialer', { type: 'user', payload }, { compress: false }).subarray(0, -1)
    const hosts = Array.from({ length: 6 }, (_, i) => cluster.network.host(`hog ${i}`, `10.9.0.${i + 1}`))
    const opened = hosts.map(host => host.connect(target(node)))
    await cluster.run(10)
    const streams = await Promise.all(opened)
    for (const stream of streams) stream.write(endless)
    await cluster.run(1000)
    expect(streams.filter(({ destroyed }) => destroyed)).toHaveLength(2)
    expect(node.gossip.stats().dropped).toEqual({ streamsFull: 2 })
    await cluster.add('node-1')
    await cluster.until('node-1 has joined', 1000, () => cluster.hasConverged())
  },
)

clusterTest(
  'replies to a flood of suspicions about a dead member are rate-limited',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    await cluster.run(1000)
    await cluster.kill(cluster.node('node-4'))
    await cluster.run(2000)
    const victim = cluster.node('node-2')
    const before = victim.gossip.stats().packetsSent
    const suspect = encodeMessage({ type: 'suspect', incarnation: 1, node: 'node-4', from: 'node-1' })
    const packet = encodePacket(Array.from({ length: 20 }, () => suspect))
    await flood(cluster, victim, () => packet)
    expect(victim.gossip.stats().packetsSent - before).toBeLessThan(3000)
  },
)
