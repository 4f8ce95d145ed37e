import type { Network } from '@carillon/core'
import { Keyring } from '@carillon/gossip'
import { decodePacket } from '@carillon/gossip/wire'
import type { Endpoint } from '@carillon/runtime'
import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

/** A captured packet. */
interface CapturedPacket {
  readonly to: Endpoint
  readonly bytes: Uint8Array
}

/** Wraps a network so that every datagram sent is also recorded. */
const tapped = (network: Network, captured: CapturedPacket[]): Network => ({
  datagrams: async (at, options) => {
    const socket = await network.datagrams(at, options)
    return {
      local: socket.local,
      send(to, bytes) {
        captured.push({ to, bytes: bytes.slice() })
        socket.send(to, bytes)
      },
      receive: handle => socket.receive(handle),
      [Symbol.asyncDispose]: () => socket[Symbol.asyncDispose](),
    }
  },
  listen: (at, options) => network.listen(at, options),
  connect: (to, options) => network.connect(to, options),
  frames: (link, type, filter) => network.frames(link, type, filter),
  icmp6: (link, types) => network.icmp6(link, types),
  links: () => network.links(),
})

const keyring = (): Keyring => new Keyring([new Uint8Array(32).fill(5)])

clusterTest(
  'replayed encrypted packets cannot declare a restarted member dead again',
  { profile: 'fast', seeds: [1, 2] },
  async cluster => {
    const captured: CapturedPacket[] = []
    for (const name of ['node-0', 'node-1', 'node-2']) await cluster.add(name, { keyring: keyring() })
    const bind = { address: '10.0.1.1', port: 7946 }
    const network = tapped(cluster.network.host('tapped', bind.address), captured)
    await cluster.add('node-3', { keyring: keyring(), bind, network })
    await cluster.until('membership converges', 20_000, () => cluster.hasConverged())
    await cluster.run(1000)
    const victim = cluster.node('node-2')
    await cluster.kill(victim)
    await cluster.until('node-2 is declared dead', 20_000, () => cluster.hasConverged())
    await cluster.run(1000)
    await cluster.add('node-2', { keyring: keyring(), address: victim.address })
    await cluster.until('node-2 has rejoined', 20_000, () => cluster.hasConverged())
    await cluster.run(1000)

    const old = captured.splice(0)
    const messages = old.flatMap(({ bytes }) => decodePacket(bytes, { keys: keyring() }).messages)
    expect(messages).toContainEqual(expect.objectContaining({ type: 'dead', node: 'node-2' }))
    cluster.clearEvents()
    const replayer = await cluster.network
      .host('stranger', '10.9.0.1')
      .datagrams({ address: '10.9.0.1', port: 7946 })
    for (const [i, { bytes }] of old.entries()) {
      for (const node of cluster.all) replayer.send({ address: node.address, port: 7946 }, bytes)
      // Stay below the rate limit; floods have their own tests.
      if (i % 20 === 19) await cluster.run(100)
    }
    await cluster.run(5000)
    expect(cluster.deaths()).toEqual([])
    expect(cluster.hasConverged()).toBe(true)
  },
)

for (const [profile, count] of [
  ['fast', 2],
  ['fast', 3],
  ['fast', 8],
  ['fastest', 3],
] as const)
  for (const type of ['ack', 'ping'] as const)
    clusterTest(
      `${profile}: a failed member of ${count} is declared dead within 10 s despite copies of its ${type === 'ack' ? 'heartbeat' : type}`,
      { profile, seeds: [1, 2] },
      async cluster => {
        const peers = await cluster.form(count - 1, { keyring: keyring() })
        const captured: CapturedPacket[] = []
        const bind = { address: '10.0.1.1', port: 7946 }
        const host = cluster.network.host('tapped', bind.address)
        const victim = await cluster.add('victim', {
          keyring: keyring(),
          bind,
          network: tapped(host, captured),
        })
        await cluster.run(10_000 + 5000 * cluster.random())
        const { bytes } =
          captured.findLast(packet => {
            const [message] = decodePacket(packet.bytes, { keys: keyring() }).messages
            return message?.type === type && (type === 'ping' || message.seqNo === 0)
          }) ?? expect.unreachable('no such packet was sent')
        await cluster.kill(victim)
        const replayer = await host.datagrams(bind)
        for (let ms = 0; ms < 12_000; ms += 10) {
          for (const { address } of peers) replayer.send({ address, port: 7946 }, bytes)
          await cluster.run(10)
          if (ms >= 10_000) expect(cluster.hasConverged(peers)).toBe(true)
        }
        expect(cluster.deaths().toSorted()).toEqual(peers.map(({ name }) => `${name}: victim`))
      },
    )

clusterTest(
  'a node that cannot send is isolated before it declares a peer dead, and stays isolated',
  { profile: 'fast' },
  async cluster => {
    const [, ...peers] = await cluster.form(3)
    const mute = cluster.node('node-0')
    await cluster.run(2000)
    for (const { host } of peers) cluster.network.path(mute.host, host, { cut: true })
    await cluster.until('the node is isolated', 1500, () => mute.gossip.standing() === 'isolated')
    expect(cluster.deaths([mute])).toEqual([])
    for (let ms = 0; ms < 25_000; ms += 50) {
      await cluster.run(50)
      expect(mute.gossip.standing()).toBe('isolated')
    }
  },
)
