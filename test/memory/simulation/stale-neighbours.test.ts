import { expect, it } from 'vitest'
import { controllers } from '../../support/memory/sites.ts'

it.each([2, 3, 5])(
  'clients return to the owner within 2 s of its brief outage, among %i nodes',
  async count => {
    let failovers = 0
    for (let outageMs = 100; outageMs <= 500; outageMs += 20) {
      const cluster = await controllers([...'abcde'].slice(0, count))
      cluster.network.partition(['a'])
      await cluster.run(outageMs)
      if (cluster.clientCache().includes('b')) failovers++
      cluster.network.heal()
      await cluster.run(2000)
      expect([cluster.owners(), cluster.clientCache()], `${outageMs} ms`).toEqual([['a'], ['a', 'a']])
    }
    expect(failovers).toBeGreaterThan(0)
  },
)

it.each(['fast', 'lan'] as const)(
  '%s: clients return from a standby that started while the owner was cut off',
  async profile => {
    const cluster = await controllers(['a', 'b'], { profile })
    await cluster.stop('b')
    cluster.network.partition(['a'])
    void cluster.start('b')
    await cluster.run(8000)
    expect(cluster.clientCache()).toEqual(['b', 'b'])
    cluster.network.heal()
    await cluster.run(15_000)
    expect([cluster.owners(), cluster.clientCache()]).toEqual([['a'], ['a', 'a']])
  },
)
