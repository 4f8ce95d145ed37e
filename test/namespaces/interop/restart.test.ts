import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { GossipLab, type PeerKind } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'

const hosts = ['we', 'go', 'back', 'elsewhere']

/** Builds a cluster of two stable members and the node `back`, which the tests restart. */
async function buildCluster(name: string, kind: PeerKind, reclaimSeconds?: number): Promise<GossipLab> {
  const lab = await GossipLab.build(name, hosts)
  const staying = { profile: 'lan', ...(reclaimSeconds !== undefined && { reclaimSeconds }) }
  const carillon = await lab.start('embedded', 'we', staying)
  const go = await lab.start('go', 'go', { ...staying, join: ['we'] })
  await lab.start(kind, 'back', { profile: 'lan', join: ['we'] })
  await lab.waitForMembers(['back', 'go', 'we'], [carillon, go])
  return lab
}

describeInterop('rejoin after a restart', () => {
  for (const kind of ['go', 'embedded'] as const) {
    it.concurrent(`a node that restarts at once with the same name and address is never declared dead: ${kind}`, async () => {
      await using lab = await buildCluster(`soon-${kind}`, kind)
      const from = performance.now()
      await lab.peers.get('back')?.kill()
      const again = await lab.start(kind, 'back', { profile: 'lan', meta: 'again', join: ['go'] })
      for (const name of ['we', 'go']) {
        const peer = lab.peers.get(name)
        await peer?.waitForEvent(
          'its new metadata',
          entry => entry.name === 'back' && entry.meta === 'again',
          from,
        )
        expect(peer?.departures(0)).toEqual([])
      }
      await lab.waitForMembers(['back', 'go', 'we'])
      expect(again.departures(0)).toEqual([])
    })

    it.concurrent(`a node rejoins after it was declared dead: ${kind}`, async () => {
      await using lab = await buildCluster(`later-${kind}`, kind)
      const from = performance.now()
      await lab.peers.get('back')?.kill()
      await lab.waitForDeparture('back', from, lab.running)
      await lab.start(kind, 'back', { profile: 'lan', join: ['we'] })
      await lab.waitForMembers(['back', 'go', 'we'])
    })

    it.concurrent(`a node rejoins with a new address after a graceful leave: ${kind}`, async () => {
      await using lab = await buildCluster(`left-${kind}`, kind)
      const from = performance.now()
      await lab.peers.get('back')?.stop()
      await lab.waitForDeparture('back', from, lab.running)
      await lab.start(kind, 'back', {
        profile: 'lan',
        host: 'elsewhere',
        join: ['we'],
        address: lab.address('elsewhere'),
      })
      await lab.waitForMembers(['back', 'go', 'we'])
      const address = `${lab.address('elsewhere')}:7946`
      for (const name of ['we', 'go'])
        expect(
          lab.peers
            .get(name)
            ?.events.filter(entry => entry.event === 'join' && entry.name === 'back')
            .at(-1),
        ).toMatchObject({ address })
    })

    it.concurrent(`a dead node rejoins with a new address after the reclaim time: ${kind}`, async () => {
      await using lab = await buildCluster(`reclaim-${kind}`, kind, 1)
      const from = performance.now()
      await lab.peers.get('back')?.kill()
      await lab.waitForDeparture('back', from, lab.running)
      // Wait out the reclaim time of 1 s.
      await pause(1500)
      const at = { host: 'elsewhere', address: lab.address('elsewhere') }
      await lab.start(kind, 'back', { profile: 'lan', ...at, join: ['we'] })
      await lab.waitForMembers(['back', 'go', 'we'])
    })
  }

  it.concurrent('a second node with the name of a live member causes a conflict event and no membership change', async () => {
    await using lab = await buildCluster('conflict', 'go')
    const rightful = lab.peers.get('back')
    const at = { host: 'elsewhere', address: lab.address('elsewhere') }
    await lab.start('embedded', 'back', { profile: 'lan', ...at, join: ['we'] })
    for (const name of ['we', 'go'])
      await lab.peers
        .get(name)
        ?.waitForEvent('a conflict', entry => entry.event === 'conflict' && entry.name === 'back')
    const staying = ['we', 'go'].flatMap(name => lab.peers.get(name) ?? [])
    await lab.waitForMembers(['back', 'go', 'we'], staying)
    for (const peer of staying) expect(peer.departures(0)).toEqual([])
    expect(rightful?.running).toBe(true)
  })
})
