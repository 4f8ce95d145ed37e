import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { CommandPeer } from '../../support/peers/command-peer.ts'
import { GossipLab } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'

const five = ['fast-1', 'fast-2', 'fast-3', 'go-1', 'go-2']

/** Starts three Carillon nodes with the `fast` profile and two memberlist nodes, and waits for convergence. */
async function startCluster(lab: GossipLab): Promise<void> {
  await lab.start('carillon', 'fast-1', { profile: 'fast' })
  const join = ['fast-1']
  for (const name of ['fast-2', 'fast-3']) await lab.start('carillon', name, { profile: 'fast', join })
  for (const name of ['go-1', 'go-2']) await lab.start('go', name, { join })
  await lab.waitForMembers(five)
}

describeInterop('the fast profile alongside memberlist with default timing', () => {
  it('all members detect a killed node of either kind within 2 s, without flapping', async () => {
    const hosts = ['fast-1', 'fast-2', 'fast-3', 'go-1', 'go-2', 'go-3', 'serf']
    await using lab = await GossipLab.build('fast-dead', hosts)
    const beside = { besideSerf: true }
    await lab.start('carillon', 'fast-1', { ...beside, profile: 'fast' })
    const join = ['fast-1']
    await Promise.all([
      lab.start('carillon', 'fast-2', { ...beside, profile: 'fast', join }),
      lab.start('carillon', 'fast-3', { ...beside, profile: 'fast', join }),
      lab.start('go', 'go-1', { ...beside, join }),
      lab.start('go', 'go-2', { ...beside, join }),
      lab.start('go', 'go-3', { ...beside, join }),
      lab.start('serf', 'serf', { join }),
    ])
    await lab.waitForMembers(hosts)
    const victims = ['go-3', 'fast-3']
    for (const victim of victims) {
      const from = performance.now()
      await lab.peers.get(victim)?.kill()
      const seen = await lab.waitForDeparture(victim, from, lab.running)
      // memberlist alone suspects a node for 4 s after a failed probe. It accepts Carillon's verdict much
      // earlier.
      for (const { seconds } of seen.values()) expect(seconds).toBeLessThan(2)
    }
    await lab.expectStable(15)
    for (const peer of lab.running) {
      expect(peer.departures(0).map(entry => entry.name)).toEqual(victims)
      for (const victim of victims)
        expect(peer.events.filter(entry => entry.event === 'join' && entry.name === victim)).toHaveLength(1)
    }
  })

  it('removes a disconnected or paused node and readmits it when it recovers', async () => {
    await using lab = await GossipLab.build('fast-back', five)
    await startCluster(lab)
    for (const name of ['go-2', 'fast-3']) {
      const others = lab.running.filter(peer => peer.name !== name)
      // Disconnect the node until all members have declared it dead, then reconnect it.
      let from = performance.now()
      await lab.disconnect(name)
      for (const { seconds } of (await lab.waitForDeparture(name, from, others)).values())
        expect(seconds).toBeLessThan(2)
      await lab.reconnect(name)
      await lab.waitForMembers(five)
      // Pause and resume the process.
      from = performance.now()
      lab.peers.get(name)?.signal('SIGSTOP')
      await lab.waitForDeparture(name, from, others)
      lab.peers.get(name)?.signal('SIGCONT')
      await lab.waitForMembers(five)
    }
    await lab.expectStable(8)
    await lab.waitForMembers(five)
  })

  it('propagates the rejoin of a paused memberlist node to all members', async () => {
    await using lab = await GossipLab.build('fast-thaw', five)
    await startCluster(lab)
    const frozen = lab.peers.get('go-2')
    const others = lab.running.filter(peer => peer !== frozen)
    // Repeat, because slow propagation of a rejoin is rare.
    for (let i = 0; i < 4; i++) {
      const from = performance.now()
      frozen?.signal('SIGSTOP')
      await lab.waitForDeparture('go-2', from, others)
      frozen?.signal('SIGCONT')
      await lab.waitForMembers(five)
    }
  })

  it('relays the metadata updates of memberlist nodes', async () => {
    const fast = ['fast-1', 'fast-2']
    const go = ['go-1', 'go-2', 'go-3', 'go-4', 'go-5', 'go-6', 'go-7']
    await using lab = await GossipLab.build('fast-news', [...fast, ...go])
    await lab.start('carillon', 'fast-1', { profile: 'fast' })
    await lab.start('carillon', 'fast-2', { profile: 'fast', join: ['fast-1'] })
    for (const name of go) await lab.start('go', name, { join: ['fast-1'] })
    await lab.waitForMembers([...fast, ...go])
    for (const name of go) {
      const sender = lab.peers.get(name)
      if (sender instanceof CommandPeer) await sender.request('meta', `news of ${name}`)
    }
    // Even a pure memberlist cluster misses about 1% of updates until the next push/pull.
    const pairs = lab.running.flatMap(peer =>
      go.filter(name => name !== peer.name).map(name => ({ peer, name })),
    )
    const delivered = () =>
      pairs.filter(({ peer, name }) =>
        peer.events.some(entry => entry.event === 'update' && entry.name === name),
      )
    await eventually(
      '90% of the updates to arrive',
      () => delivered().length >= 0.9 * pairs.length || undefined,
    )
  })
})
