import { RecordingLogger } from '@carillon/core/testing'
import { type ProfileName, profiles } from '@carillon/gossip'
import { describe, expect, it } from 'vitest'
import { controllers } from '../../support/memory/sites.ts'

describe.each(Object.keys(profiles) as ProfileName[])(
  "whenIsolated: 'silent' with the %s profile",
  profile => {
    const form = (names = ['a', 'b', 'c']) => controllers(names, { profile, whenIsolated: 'silent' })
    /** Long enough for dead members to be reaped. */
    const longMs = profiles[profile].probeIntervalMs * (profiles[profile].watch ? 45 : 120)

    it('an isolated owner releases its VIPs by the time they fail over, and takes them back after the partition', async () => {
      const cluster = await form()
      cluster.network.partition(['a'])
      for (let ms = 0; ms < longMs; ms += 500) {
        await cluster.run(500)
        expect(cluster.owners().length, `after ${ms} ms`).toBeLessThanOrEqual(1)
      }
      expect([cluster.owners(), cluster.clientCache()]).toEqual([['b'], ['b', 'b']])
      cluster.network.heal()
      await cluster.run(longMs)
      expect([cluster.owners(), cluster.clientCache()]).toEqual([['a'], ['a', 'a']])
    })

    it.each(['sends', 'receives'])('an owner that %s nothing releases its VIPs for good', async direction => {
      const cluster = await form()
      for (const peer of ['b', 'c'])
        if (direction === 'sends') cluster.network.path('a', peer, { cut: true })
        else cluster.network.path(peer, 'a', { cut: true })
      await cluster.run(longMs)
      expect([cluster.owners(), cluster.acquired.includes('a')]).toEqual([['b'], false])
    })

    it('a node that restarts while isolated acquires nothing until it reaches a peer', async () => {
      const cluster = await form()
      cluster.network.partition(['a'])
      await cluster.stop('a')
      void cluster.start('a')
      await cluster.run(longMs)
      expect([cluster.owners(), new Set(cluster.acquired)]).toEqual([['b'], new Set(['b'])])
      cluster.network.heal()
      await cluster.run(longMs)
      expect(cluster.owners()).toEqual(['a'])
    })

    it('the owner keeps its VIPs when one peer fails and the other then leaves', async () => {
      const cluster = await form()
      let releases = 0
      cluster.on('a').speaker.on('released', () => releases++)
      cluster.network.partition(['b'])
      await cluster.run(longMs)
      await cluster.stop('c')
      await cluster.run(longMs)
      expect([cluster.owners(), releases]).toEqual([['a'], 0])
    })

    it('the standby of a pair acquires nothing in a partition', async () => {
      const cluster = await form(['a', 'b'])
      cluster.network.partition(['a'])
      await cluster.run(longMs)
      expect([cluster.owners(), cluster.acquired.includes('b')]).toEqual([[], false])
    })

    it('a node that lists only itself as a peer is not isolated', async () => {
      const cluster = await form(['a'])
      expect(cluster.owners()).toEqual(['a'])
    })
  },
)

it.each([
  ['announce', 2],
  ['announce', 3],
  ['silent', 3],
] as const)(
  'lan, %s: an outage of 2 s moves no VIP among %i nodes, and one of 3 s isolates no node',
  async (whenIsolated, count) => {
    const log = new RecordingLogger()
    const cluster = await controllers([...'abc'].slice(0, count), {
      profile: 'lan',
      whenIsolated,
      log,
    })
    const outages = async (ms: number) => {
      for (let round = 0; round < 5; round++) {
        cluster.network.partition(['a'])
        await cluster.run(ms)
        cluster.network.heal()
        await cluster.run(20_200)
      }
    }
    await outages(2000)
    expect(cluster.acquired).not.toContain('b')
    // After 3 s, SWIM's suspicion can run out before the owner learns of it, as with memberlist.
    await outages(3000)
    expect(log.lines.filter(({ message }) => message.includes('is isolated'))).toEqual([])
  },
)
