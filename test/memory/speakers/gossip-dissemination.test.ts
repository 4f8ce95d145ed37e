import { expect } from 'vitest'
import { ScriptedPeer, scriptedTest } from '../../support/memory/scripted-peer.ts'

scriptedTest(
  'a join is gossiped, and counts as a queued broadcast until then',
  {},
  async ({ cluster, node, events, sent }) => {
    const joining = await ScriptedPeer.open(cluster, 4)
    joining.send(joining.alive(7))
    await cluster.run(1)
    expect(node.gossip.stats().queuedBroadcasts).toBe(1)
    await cluster.run(3000, 20)
    expect(events()).toEqual(['join peer-4'])
    expect(sent('alive', joining.name)).toContainEqual(joining.alive(7))
    expect(node.gossip.stats().queuedBroadcasts).toBe(0)
  },
)

scriptedTest(
  'a new incarnation causes no event, and older failure reports are not gossiped',
  {},
  async ({ cluster, node, peers: [peer, reporter], events, sent }) => {
    peer.send(peer.alive(2))
    await cluster.run(5)
    const stale = { incarnation: 1, node: peer.name, from: reporter.name }
    reporter.send({ type: 'suspect', ...stale }, { type: 'dead', ...stale })
    await cluster.run(500)
    expect(node.gossip.members()[1]).toMatchObject({ name: peer.name, liveness: 'alive', incarnation: 2 })
    expect([events(), sent('suspect', peer.name), sent('dead', peer.name)]).toEqual([[], [], []])
  },
)

for (const type of ['suspect', 'dead'] as const) {
  scriptedTest(
    `a repeated ${type} message causes one event, and is gossiped`,
    {},
    async ({ cluster, peers: [peer, reporter], events, sent }) => {
      const report = { type, incarnation: 1, node: peer.name, from: reporter.name }
      reporter.send(report, report)
      await cluster.run(500)
      expect(events()).toEqual([`${type} peer-1`])
      expect(sent(type, peer.name)).toContainEqual(report)
    },
  )

  scriptedTest(
    `a node refutes a ${type} message, and its health score rises until a probe succeeds`,
    {},
    async ({ cluster, node, peers: [peer], sent }) => {
      await cluster.run(100)
      peer.send({ type, incarnation: 20, node: 'node', from: peer.name })
      await cluster.run(5)
      expect(node.gossip.stats().healthScore).toBe(1)
      await cluster.run(3000, 20)
      expect(sent('alive', 'node')[0]).toMatchObject({ incarnation: 21 })
      expect(node.gossip.stats().healthScore).toBe(0)
    },
  )
}

scriptedTest(
  'a node refutes stale metadata with its current metadata',
  { meta: Uint8Array.of(2) },
  async ({ cluster, peers: [peer], sent }) => {
    peer.send({ ...peer.alive(20), node: 'node', addr: Uint8Array.of(10, 0, 0, 1), meta: Uint8Array.of(1) })
    await cluster.run(500)
    expect(sent('alive', 'node')[0]).toMatchObject({ incarnation: 21, meta: Uint8Array.of(2) })
  },
)

for (const [confirmations, timeoutMs] of [24_000, 11_381, 4000].entries())
  scriptedTest(
    `a suspect with ${confirmations} of 2 confirmations is declared dead after ${timeoutMs} ms`,
    {},
    async ({ cluster, peers: [peer, ...others], events, sent }) => {
      const fourth = await ScriptedPeer.open(cluster, 4)
      fourth.send(fourth.alive(1))
      await cluster.run(5)
      cluster.clearEvents()
      for (const reporter of [fourth, ...others.slice(0, confirmations)])
        reporter.send({ type: 'suspect', incarnation: 1, node: peer.name, from: reporter.name })
      await cluster.run(timeoutMs - 10, 100)
      expect(events()).toEqual(['suspect peer-1'])
      await cluster.run(20)
      expect(events()).toEqual(['suspect peer-1', 'dead peer-1'])
      await cluster.run(500)
      expect(sent('dead', peer.name)[0]).toMatchObject({ incarnation: 1, from: 'node' })
    },
  )

scriptedTest(
  'a dead member is listed and receives gossip for 30 s, and is then reaped',
  {},
  async ({ cluster, node: { gossip }, peers: [peer, reporter] }) => {
    const afterUpdate = async (meta: number): Promise<{ isListed: boolean; isNotified: boolean }> => {
      gossip.publish(Uint8Array.of(meta))
      await cluster.run(2000, 100)
      return {
        isListed: gossip.members().some(({ name }) => name === peer.name),
        isNotified: peer.received('alive', 'node').some(alive => alive.meta[0] === meta),
      }
    }
    peer.fail()
    reporter.send({ type: 'dead', incarnation: 1, node: peer.name, from: reporter.name })
    await cluster.run(27_000, 100)
    expect(await afterUpdate(1)).toEqual({ isListed: true, isNotified: true })
    await cluster.run(10_000, 100)
    expect(await afterUpdate(2)).toEqual({ isListed: false, isNotified: false })
  },
)

scriptedTest(
  "a push/pull returns the node's previous table, and merges a dead entry as a suspicion",
  {},
  async ({ cluster, node, peers: [a, b, c] }) => {
    const d = await ScriptedPeer.open(cluster, 4)
    b.send({ type: 'suspect', incarnation: 1, node: a.name, from: b.name })
    const response = await a.pushPull(
      a.entry('alive', 2),
      b.entry('suspect', 1),
      c.entry('dead', 1),
      d.entry('alive', 1),
    )
    const table = response?.type === 'pushPull' ? response.nodes : []
    expect(table.map(({ name, state }) => `${name} ${state}`).sort()).toEqual([
      'node 0',
      'peer-1 1',
      'peer-2 0',
      'peer-3 0',
    ])
    expect(node.gossip.members().map(({ liveness }) => liveness)).toEqual([
      'alive',
      'alive',
      'suspect',
      'suspect',
      'alive',
    ])
    expect(node.gossip.alive().size).toBe(5)
  },
)
