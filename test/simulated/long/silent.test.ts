import { type ProfileName, profiles } from '@carillon/gossip'
import { describe, expect, it } from 'vitest'
import { EmbeddedSpeakers } from '../support/embedded-speakers.ts'

describe.each(Object.keys(profiles) as ProfileName[])(
  "whenIsolated: 'silent' with the %s profile",
  profile => {
    const form = (names = ['a', 'b', 'c']) =>
      EmbeddedSpeakers.form(names, { profile, whenIsolated: 'silent' })
    /** Long enough for dead members to be reaped. */
    const longMs = profiles[profile].probeIntervalMs * (profiles[profile].watch ? 45 : 120)

    it('an isolated owner releases its VIPs by the time they fail over, and takes them back after the partition', async () => {
      await using cluster = await form()
      cluster.network.partition(['a'])
      for (let ms = 0; ms < longMs; ms += 500) {
        await cluster.run(500)
        expect(cluster.holders.length, `after ${ms} ms`).toBeLessThanOrEqual(1)
      }
      expect([cluster.holders, cluster.clientCache]).toEqual([['b'], ['b', 'b']])
      cluster.network.heal()
      await cluster.run(longMs)
      expect([cluster.holders, cluster.clientCache]).toEqual([['a'], ['a', 'a']])
    })

    it.each(['sends', 'receives'])('an owner that %s nothing releases its VIPs for good', async direction => {
      await using cluster = await form()
      for (const peer of ['b', 'c'])
        if (direction === 'sends') cluster.network.path('a', peer, { cut: true })
        else cluster.network.path(peer, 'a', { cut: true })
      await cluster.run(longMs)
      expect([cluster.holders, cluster.acquired.includes('a')]).toEqual([['b'], false])
    })

    it('a node that restarts while isolated acquires nothing until it reaches a peer', async () => {
      await using cluster = await form()
      cluster.network.partition(['a'])
      await cluster.stop('a')
      await cluster.start('a')
      await cluster.run(longMs)
      expect([cluster.holders, new Set(cluster.acquired)]).toEqual([['b'], new Set(['b'])])
      cluster.network.heal()
      await cluster.run(longMs)
      expect(cluster.holders).toEqual(['a'])
    })

    it('the owner keeps its VIPs when one peer fails and the other then leaves', async () => {
      await using cluster = await form()
      let releases = 0
      cluster.speakers.get('a')?.on('released', () => releases++)
      cluster.network.partition(['b'])
      await cluster.run(longMs)
      await cluster.stop('c')
      await cluster.run(longMs)
      expect([cluster.holders, releases]).toEqual([['a'], 0])
    })

    it('the standby of a pair acquires nothing in a partition', async () => {
      await using cluster = await form(['a', 'b'])
      cluster.network.partition(['a'])
      await cluster.run(longMs)
      expect([cluster.holders, cluster.acquired.includes('b')]).toEqual([[], false])
    })

    it('a node that lists only itself as a peer is not isolated', async () => {
      await using cluster = await form(['a'])
      expect(cluster.holders).toEqual(['a'])
    })
  },
)

it.each([
  ['announce', 2],
  ['announce', 3],
  ['silent', 3],
] as const)('lan, %s: an outage of 3 s moves no VIP among %i nodes', async (whenIsolated, count) => {
  await using cluster = await EmbeddedSpeakers.form([...'abc'].slice(0, count), {
    profile: 'lan',
    whenIsolated,
  })
  for (let round = 0; round < 5; round++) {
    cluster.network.partition(['a'])
    await cluster.run(3000)
    cluster.network.heal()
    await cluster.run(20_200)
  }
  expect(cluster.acquired).not.toContain('b')
})
