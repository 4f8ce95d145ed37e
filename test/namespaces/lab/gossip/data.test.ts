import { expect, it } from 'vitest'
import type { CommandPeer } from '../../../support/peers/command-peer.ts'
import { GossipLab } from '../../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../../support/peers/needs.ts'

const waitForText = (peer: CommandPeer, event: string, text: string) =>
  peer.waitForEvent(`${event} "${text}"`, entry => entry.event === event && entry.text === text)

describeInterop('application data over gossip', () => {
  for (const compress of [true, false]) {
    const how = compress ? 'compressed' : 'not compressed'
    it.concurrent(`exchanges metadata, user state and user messages with memberlist, ${how}`, async () => {
      await using lab = await GossipLab.build(`data-${Number(compress)}`, ['we', 'go', 'late'])
      const common = { compress }
      const carillon = await lab.start('embedded', 'we', {
        ...common,
        meta: 'first ours',
        state: 'state ours',
      })
      const go = await lab.start('go', 'go', {
        ...common,
        meta: 'first theirs',
        state: 'state theirs',
        join: ['we'],
      })
      await lab.waitForMembers(['go', 'we'])
      await waitForText(carillon, 'state', 'state theirs')
      await waitForText(go, 'state', 'state ours')
      expect(await go.metadata()).toEqual({ we: 'first ours', go: 'first theirs' })
      expect(await carillon.metadata()).toEqual({ we: 'first ours', go: 'first theirs' })

      await carillon.request('meta', 'second ours')
      await go.request('meta', 'second theirs')
      await go.waitForEvent('an update', entry => entry.event === 'update' && entry.meta === 'second ours')
      await carillon.waitForEvent(
        'an update',
        entry => entry.event === 'update' && entry.meta === 'second theirs',
      )

      const long = 'a long word, '.repeat(3000)
      await carillon.request('send', 'go', 'packet', 'by packet from us')
      await carillon.request('send', 'go', 'stream', long)
      await carillon.request('broadcast', 'for all from us')
      await go.request('send', 'we', 'packet', 'by packet from them')
      await go.request('send', 'we', 'stream', long)
      await go.request('broadcast', 'for all from them')
      for (const text of ['by packet from us', long, 'for all from us'])
        await waitForText(go, 'message', text)
      for (const text of ['by packet from them', long, 'for all from them'])
        await waitForText(carillon, 'message', text)

      // User state is read anew at every push/pull. This time Carillon dials.
      await carillon.request('state', 'later ours')
      await go.request('state', 'later theirs')
      await carillon.request('join', `${lab.address('go')}:7946`)
      await waitForText(carillon, 'state', 'later theirs')
      await waitForText(go, 'state', 'later ours')

      // A joining node receives the latest metadata of every member.
      const late = await lab.start('embedded', 'late', { ...common, join: ['go'] })
      await lab.waitForMembers(['go', 'late', 'we'])
      expect(await late.metadata()).toEqual({ we: 'second ours', go: 'second theirs', late: '' })
    })
  }

  it('exchanges 1,000 messages at once with memberlist, in both directions', async () => {
    await using lab = await GossipLab.build('burst', ['we', 'go'])
    const carillon = await lab.start('embedded', 'we', {})
    const go = await lab.start('go', 'go', { join: ['we'] })
    await lab.waitForMembers(['go', 'we'])
    const [results] = await Promise.all([carillon.request('burst', 'go'), go.request('burst', 'we')])
    expect(results).toEqual(Array(1000).fill(true))
    for (const peer of [carillon, go])
      for (let i = 0; i < 1000; i++) await waitForText(peer, 'message', `burst ${i}`)
  })

  it.concurrent('exchanges metadata with serf', async () => {
    await using lab = await GossipLab.build('serf-data', ['we', 'serf'])
    const carillon = await lab.start('embedded', 'we', { meta: 'watchman', besideSerf: true })
    const serf = await lab.start('serf', 'serf', { meta: 'role=bell', join: ['we'] })
    await lab.waitForMembers(['serf', 'we'])
    const { stdout } = await lab.net.exec('serf', 'serf', ['members', '-format', 'json'])
    // serf treats metadata that is not in its tag format as the role.
    expect(JSON.parse(stdout)).toMatchObject({
      members: expect.arrayContaining([
        expect.objectContaining({ name: 'we', tags: { role: 'watchman' } }),
        expect.objectContaining({ name: 'serf', tags: { role: 'bell' } }),
      ]),
    })
    expect((await carillon.metadata()).serf).toContain('bell')
    await serf.kill()
  })
})
