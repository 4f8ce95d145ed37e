import { expect, it } from 'vitest'
import { GossipLab } from '../../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../../support/peers/needs.ts'
import type { PeerEvent } from '../../../support/peers/peer.ts'

// The profile that matches the timing of memberlist and serf. test/namespaces/load/fast-profile.test.ts covers `fast`.
const lan = { profile: 'lan' }

describeInterop('membership with memberlist and serf', () => {
  it.concurrent('Carillon, serf and memberlist nodes join through each other and leave gracefully', async () => {
    await using lab = await GossipLab.build('joins', ['go-1', 'we-1', 'serf-1', 'go-2', 'we-2', 'serf-2'])
    const beside = { besideSerf: true }
    const go = await lab.start('go', 'go-1', beside)
    const carillon = await lab.start('carillon', 'we-1', { ...lan, ...beside, join: ['go-1'] })
    await lab.waitForMembers(['go-1', 'we-1'])
    const serf = await lab.start('serf', 'serf-1', { join: ['we-1'] })
    await lab.start('go', 'go-2', { ...beside, join: ['we-1'] })
    await lab.waitForMembers(['go-1', 'go-2', 'serf-1', 'we-1'])
    await lab.start('carillon', 'we-2', { ...lan, ...beside, join: ['serf-1'] })
    const leaver = await lab.start('serf', 'serf-2', { join: ['we-2'] })
    const all = ['go-1', 'go-2', 'serf-1', 'serf-2', 'we-1', 'we-2']
    await lab.waitForMembers(all)
    expect(await serf.members(lab.net)).toEqual(Object.fromEntries(all.map(name => [name, 'alive'])))
    expect(carillon.events.find(entry => entry.event === 'join' && entry.name === 'serf-2')?.address).toBe(
      '10.79.0.6:7946',
    )
    expect(go.departures(0)).toEqual([])
    expect(carillon.departures(0)).toEqual([])

    // A node of each kind leaves gracefully and is not declared dead.
    let from = performance.now()
    leaver.signal('SIGINT')
    for (const { event } of (await lab.waitForDeparture('serf-2', from, [carillon, go])).values())
      expect(event).toBe('leave')
    from = performance.now()
    const gone = lab.peers.get('we-2')?.stop()
    const seen = await lab.waitForDeparture('we-2', from, [carillon, go, serf])
    expect(seen.get('we-1')?.event).toBe('leave')
    expect(await gone).toBe(0)
    from = performance.now()
    await lab.peers.get('go-2')?.stop()
    const others = await lab.waitForDeparture('go-2', from, [carillon, go, serf])
    expect(others.get('we-1')?.event).toBe('leave')
    await lab.waitForMembers(['go-1', 'serf-1', 'we-1'], [carillon, go, serf])
  })

  it.concurrent('a passive node appears as left to its peers, still sees them join, and can rejoin', async () => {
    await using lab = await GossipLab.build('part', ['go-1', 'serf-1', 'we-1', 'go-2'])
    const beside = { besideSerf: true }
    const go = await lab.start('go', 'go-1', beside)
    const serf = await lab.start('serf', 'serf-1', { join: ['go-1'] })
    await lab.waitForMembers(['go-1', 'serf-1'])
    const carillon = await lab.start('embedded', 'we-1', { ...beside, join: ['go-1'], takePart: false })
    const others = [go, serf]
    const sees = (name: string) =>
      carillon.waitForEvent(`sees ${name}`, entry => entry.event === 'join' && entry.name === name)
    await Promise.all([sees('go-1'), sees('serf-1')])
    const eventsAboutUs = others.flatMap(({ events }) => events.filter(({ name }) => name === 'we-1'))
    expect(eventsAboutUs).toEqual([])

    await carillon.request('meta', 'ready')
    await carillon.request('part', 'yes')
    await lab.waitForMembers(['go-1', 'serf-1', 'we-1'], others)
    expect((await go.metadata())['we-1']).toBe('ready')

    const from = performance.now()
    await carillon.request('part', 'no')
    await lab.waitForDeparture('we-1', from, others)
    await lab.start('go', 'go-2', { ...beside, join: ['go-1'] })
    await sees('go-2')
    expect([...go.alive()].sort()).toEqual(['go-1', 'go-2', 'serf-1'])
    await carillon.request('part', 'yes')
    await lab.waitForMembers(['go-1', 'go-2', 'serf-1', 'we-1'])
    for (const { log } of [go, serf]) expect(log).not.toMatch(/\[ERR(OR)?\]/)
  })

  it.concurrent('a joining node detects that its name is taken, without disrupting the cluster', async () => {
    await using lab = await GossipLab.build('double', ['go-1', 'serf-1', 'we-1', 'other'])
    const beside = { besideSerf: true }
    const go = await lab.start('go', 'go-1', beside)
    const serf = await lab.start('serf', 'serf-1', { join: ['go-1'] })
    const carillon = await lab.start('embedded', 'we-1', { ...beside, join: ['go-1'] })
    await lab.waitForMembers(['go-1', 'serf-1', 'we-1'])
    const from = performance.now()
    for (const name of ['go-1', 'we-1']) {
      const { address } = lab.peers.get(name) ?? { address: '' }
      const second = await lab.start('embedded', name, { ...beside, host: 'other', join: ['serf-1'] })
      const taken = await second.waitForEvent('a name conflict', entry => entry.event === 'taken')
      expect(taken.address).toBe(`${address}:7946`)
      expect(await second.stop()).toBe(0)
    }
    await lab.expectStable(2, from)
    for (const peer of [go, serf, carillon])
      expect([...peer.alive()].sort()).toEqual(['go-1', 'serf-1', 'we-1'])
  })

  it.concurrent('a killed node that restarts at a new address rejoins before its peers detect the failure', async () => {
    await using lab = await GossipLab.build('moved', ['go-1', 'serf-1', 'we-1', 'new'])
    const beside = { besideSerf: true }
    const go = await lab.start('go', 'go-1', beside)
    const serf = await lab.start('serf', 'serf-1', { join: ['go-1'] })
    const carillon = await lab.start('embedded', 'we-1', { ...beside, ...lan, join: ['go-1'] })
    await lab.waitForMembers(['go-1', 'serf-1', 'we-1'])
    // Start the replacement first: on a loaded machine, startup takes longer than failure detection.
    const back = await lab.start('embedded', 'we-1', { ...beside, ...lan, host: 'new' })
    await carillon.kill()
    const from = performance.now()
    await back.request('join', go.address)
    const joined = (entry: PeerEvent): boolean =>
      entry.event === 'join' && entry.name === 'we-1' && entry.address?.startsWith(back.address) === true
    for (const peer of [go, serf]) await peer.waitForEvent('a join from the new address', joined, from)
    await lab.expectStable(3)
    await lab.waitForMembers(['go-1', 'serf-1', 'we-1'])
  })

  it.concurrent('ten nodes of three implementations converge, also after one of each is killed', async () => {
    const carillon = ['we-1', 'we-2', 'we-3', 'we-4']
    const go = ['go-1', 'go-2', 'go-3']
    const serf = ['serf-1', 'serf-2', 'serf-3']
    const all = [...carillon, ...go, ...serf]
    await using lab = await GossipLab.build('ten', all)
    await lab.start('carillon', 'we-1', { ...lan, besideSerf: true })
    const join = ['we-1']
    await Promise.all([
      ...carillon.slice(1).map(name => lab.start('carillon', name, { ...lan, besideSerf: true, join })),
      ...go.map(name => lab.start('go', name, { besideSerf: true, join })),
      ...serf.map(name => lab.start('serf', name, { join })),
    ])
    await lab.waitForMembers(all)

    const victims = ['we-2', 'go-2', 'serf-2']
    const from = performance.now()
    await Promise.all(victims.map(name => lab.peers.get(name)?.kill()))
    const survivors = lab.running
    expect(survivors).toHaveLength(7)
    for (const victim of victims) {
      const seen = await lab.waitForDeparture(victim, from, survivors)
      for (const [name, { event }] of seen)
        expect([name, event]).toEqual([name, name.startsWith('go') ? 'leave' : 'dead'])
    }
    await lab.waitForMembers(all.filter(name => !victims.includes(name)))
  })

  for (const victim of ['we', 'go', 'serf'] as const) {
    const title = `both sides of a partition declare each other dead and merge when it heals, isolating ${victim}`
    it.concurrent(title, async () => {
      await using lab = await GossipLab.build(`cut-${victim}`, ['we', 'go', 'serf'])
      const carillon = await lab.start('carillon', 'we', { ...lan, besideSerf: true })
      const go = await lab.start('go', 'go', { besideSerf: true, join: ['we'] })
      const serf = await lab.start('serf', 'serf', { join: ['go'] })
      const peers = { we: carillon, go, serf }
      await lab.waitForMembers(['go', 'serf', 'we'])
      const from = performance.now()
      await lab.disconnect(victim)
      const others = (['we', 'go', 'serf'] as const).filter(name => name !== victim)
      await lab.waitForDeparture(
        victim,
        from,
        others.map(name => peers[name]),
      )
      for (const other of others) await lab.waitForDeparture(other, from, [peers[victim]])
      expect([...peers[victim].alive()]).toEqual([victim])

      // memberlist never reconnects to dead members. Carillon does, which merges the two sides.
      await lab.reconnect(victim)
      await lab.waitForMembers(['go', 'serf', 'we'])
    })
  }
})
