// The longer tests of `rankRoutes`. The gate runs the tests in ../rules, which catch the mutants.
import { describe, expect, it } from 'vitest'
import { names, rack, vip } from '../../support/memory/ranked-rack.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

describe('an anycast VIP', () => {
  it.each([65_001, routerAs].flatMap(asn => [1, 2, 3].map(seed => ({ asn, seed }))))(
    'loses the next hops of two crashed hosts within a second each: %j',
    async options => {
      const site = await rack(undefined, options)
      expect(site.nextHops()).toEqual(names)
      site.crash('a')
      await site.run(1000)
      expect(site.nextHops()).toEqual(['b', 'c'])
      site.crash('b')
      await site.run(1000)
      expect(site.nextHops()).toEqual(['c'])
      for (const name of ['a', 'b']) void site.start(name)
      await site.run(15_000)
      expect(site.nextHops()).toEqual(names)
    },
  )

  it('settles at one rank in a partition between the hosts', async () => {
    const site = await rack()
    const isBetweenSides = ({ from, to }: { from: string; to: string }) =>
      names.includes(from) && names.includes(to) && (from === 'a') !== (to === 'a')
    site.network.impair({ cut: true }, isBetweenSides)
    await site.run(1000)
    await site.run(60_000, () => expect(site.meds()).toEqual([1e9 - 1]), 100)
    expect(site.nextHops()).toEqual(names)
  })

  it.each([0, 30, 300, 1000, 3000])(
    'avoids a dead host after the survivors have restarted %i ms apart',
    async ms => {
      const site = await rack()
      const heal = site.cut('a')
      await site.run(2000)
      heal()
      await site.run(10_000)
      site.crash('a')
      for (const name of ['b', 'c']) site.node(name).kill()
      void site.start('b')
      await site.run(ms)
      void site.start('c')
      await site.run(4000)
      expect(site.nextHops()).toEqual(['b', 'c'])
    },
  )

  it('warns if the hosts differ in their prepending', async () => {
    const site = await rack()
    site.on('b').speaker.setAddresses([{ address: vip, layer2: false, bgp: { asPathPrepend: 2 } }])
    await site.run(1000)
    expect(JSON.stringify(site.on('a').speaker.status().problems)).toContain(
      'b and this node differ in asPathPrepend',
    )
  })
})

describe('a VIP with a single owner', () => {
  const entry = { bgp: { singleOwner: true }, preferredNodes: ['a', 'b'] }

  it('follows the election through a failed check, a pause and a crash', async () => {
    const site = await rack(entry)
    const expectOwner = async (name: string, ms: number) => {
      await site.run(ms)
      expect([site.nextHops(), site.on('c').speaker.state(vip)?.owner]).toEqual([[name], name])
    }
    await expectOwner('a', 0)
    site.sick.add('a')
    await expectOwner('b', 5000)
    site.sick.clear()
    await expectOwner('a', 10_000)
    const resume = site.node('a').process?.pause()
    await expectOwner('b', 2000)
    resume?.()
    await expectOwner('a', 30_000)
    site.crash('a')
    await expectOwner('b', 2000)
  })

  it('stays on its owner while a standby crashes', async () => {
    const site = await rack(entry)
    site.crash('c')
    await site.run(5000, () => expect(site.nextHops()).toEqual(['a']), 5)
  })

  it('is announced and accepted only by its owner, and has a route throughout a rolling restart', async () => {
    const site = await rack(entry)
    const isServed = () => {
      expect([['a'], ['b']]).toContainEqual(site.nextHops())
      expect(site.accepting()).toContain(site.nextHops()[0])
    }
    for (const name of names) {
      void site.node(name).stop()
      await site.run(5000, isServed, 5)
      void site.start(name)
      await site.run(5000, isServed, 5)
    }
    expect(names.filter(name => site.router.routes(vip, site.node(name).address))).toEqual(['a'])
    expect(site.accepting()).toEqual(['a'])
    expect(site.on('c').speaker.state(vip)?.verdict).toMatchObject({ state: 'serving', nodes: ['a'] })
  })

  it('keeps its route while a stop waits for a busy successor', async () => {
    const site = await rack(entry)
    const resume = site.node('b').process?.mainThread.pause()
    site.clock.after(2500, () => resume?.())
    void site.node('a').stop()
    await site.run(6000, () => expect(site.nextHops()).toHaveLength(1), 5)
    expect(site.nextHops()).toEqual(['b'])
  })
})
