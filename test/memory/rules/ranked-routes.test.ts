// `rankRoutes`, judged by the forwarding table of a router with a hold time of 90 s and no BFD.
import { describe, expect, it } from 'vitest'
import { names, rack, vip } from '../../support/memory/ranked-rack.ts'

describe('an anycast VIP', () => {
  it.each([
    ['a paused speaker', (site: Awaited<ReturnType<typeof rack>>) => site.node('a').process?.pause()],
    ['blocked gossip', site => site.network.impair({ cut: true }, ({ port }) => port === 7946)],
    ['2 % loss', site => site.network.impair({ loss: 0.02 }, () => true)],
  ])('keeps its rank with %s', async (_, inject) => {
    const site = await rack()
    inject(site)
    await site.run(30_000, () => expect([site.nextHops(), site.meds()]).toEqual([names, [1e9]]), 100)
  })

  it('keeps its rank if the host of a paused speaker later answers after 60 ms', async () => {
    const site = await rack()
    site.node('a').process?.pause()
    await site.run(3000)
    site.network.impair({ delayMs: 60 }, ({ from }) => from === 'a')
    await site.run(10_000, () => expect(site.meds()).toEqual([1e9]), 100)
  })

  it('never goes only to a host that returns', async () => {
    const site = await rack()
    const heal = site.cut('a')
    await site.run(10_000)
    heal()
    await site.run(30_000, () => expect(site.nextHops()).toEqual(expect.arrayContaining(['b', 'c'])), 10)
    expect(site.nextHops()).toEqual(names)
  })

  it('goes to the sole survivor of three hosts within a second', async () => {
    const site = await rack()
    for (const name of ['a', 'b']) site.crash(name)
    await site.run(1000)
    expect(site.nextHops()).toEqual(['c'])
  })

  it.each(['drained', 'unhealthy', 'killed'])('keeps its rank if a host dies that is %s', async state => {
    const site = await rack()
    if (state === 'drained') void site.on('c').speaker.drain()
    if (state === 'unhealthy') site.sick.add('c')
    if (state === 'killed') site.node('c').kill()
    await site.run(6000)
    site.cut('c')
    await site.run(5000)
    expect([site.nextHops(), site.meds()]).toEqual([['a', 'b'], [1e9]])
  })

  it('does not go to a host that reaches the router 4 s before its peers', async () => {
    const site = await rack()
    const heal = site.cut('a')
    await site.run(6000)
    site.network.impair(
      { cut: true },
      ({ from, to }) => [from, to].includes('a') && ![from, to].includes('router'),
    )
    heal()
    await site.run(4000, () => expect(site.nextHops()).toEqual(['b', 'c']), 10)
  })

  it('avoids a host that dies while the other speakers restart', async () => {
    const site = await rack()
    site.crash('a')
    for (const name of ['b', 'c']) site.node(name).kill()
    for (const name of ['b', 'c']) void site.start(name)
    await site.run(4000)
    expect(site.nextHops()).toEqual(['b', 'c'])
  })

  it('has a MED only while every member has the option, also after such a member has crashed', async () => {
    const site = await rack(undefined, { without: ['a'] })
    const restart = async () => {
      await site.stop('a')
      void site.start('a')
      await site.run(10_000)
    }
    expect([site.nextHops(), site.meds()]).toEqual([names, [undefined]])
    expect(site.on('b').speaker.status().problems).toMatchObject([
      { message: expect.stringContaining('of a run without it') },
    ])
    site.unranked.clear()
    await restart()
    expect([site.nextHops(), site.meds()]).toEqual([names, [1e9]])
    site.unranked.add('a')
    await restart()
    expect([site.nextHops(), site.meds()]).toEqual([names, [undefined]])
    site.crash('a')
    await site.run(5000)
    expect(site.nextHops()).toEqual(names)
  })
})

describe('a VIP with a single owner', () => {
  const entry = { bgp: { singleOwner: true }, preferredNodes: ['a', 'b'] }

  it('keeps its route during the graceful restart of the last speaker', async () => {
    const site = await rack(entry, { names: ['a', 'b'], gracefulRestart: true })
    await site.stop('b')
    site.node('a').kill()
    void site.start('a')
    await site.run(5000, () => expect(site.nextHops()).toEqual(['a']), 5)
  })

  it('leaves an owner without a session after 10 s, and stays during a restart of the router', async () => {
    const site = await rack(entry)
    const shutDown = (name: string) => site.router.shutDown(site.node(name).address)
    site.acquired.length = 0
    shutDown('a')
    await site.run(9000)
    expect([site.acquired, site.on('c').speaker.state(vip)?.verdict?.state]).toEqual([[], 'down'])
    await site.run(2000)
    expect(site.nextHops()).toEqual(['b'])

    const enables = ['c', 'b'].map(shutDown)
    await site.run(30_000)
    for (const enable of enables) {
      enable()
      await site.run(5000)
    }
    await site.run(15_000)
    expect([site.acquired, site.nextHops()]).toEqual([['b'], ['b']])
  })

  it.each([2, 3].flatMap(size => ['link', 'gossip'].map(loss => ({ size, loss }))))(
    'is not taken by a standby of $size hosts that loses its $loss',
    async ({ size, loss }) => {
      const site = await rack(entry, { names: names.slice(0, size) })
      const isUndisturbed = () => expect(site.nextHops()).toEqual(['a'])
      site.acquired.length = 0
      const heal = site.network.impair(
        { cut: true },
        ({ from, to, port }) => [from, to].includes('b') && (loss === 'link' || port === 7946),
      )
      await site.run(8000, isUndisturbed, 5)
      expect(site.accepting()).toEqual(['a'])
      heal()
      await site.run(20_000, isUndisturbed, 5)
      expect(site.acquired).not.toContain('b')
    },
  )

  it('leaves an owner whose check fails while gossip is blocked', async () => {
    const site = await rack(entry, { names: ['a', 'b'] })
    site.network.impair({ cut: true }, ({ port }) => port === 7946)
    await site.run(3000)
    site.sick.add('a')
    await site.run(6000)
    expect(site.nextHops()).toEqual(['b'])
  })

  it('moves to the survivor of a pair if the check fails on both hosts', async () => {
    const site = await rack(entry, { names: ['a', 'b'] })
    site.sick.add('b').add('a')
    await site.run(10_000)
    expect(site.nextHops()).toEqual(['a'])
    site.crash('a')
    await site.run(2000)
    expect([site.nextHops(), site.accepting().includes('b')]).toEqual([['b'], true])
  })

  it('is refused without the option, or without an election', async () => {
    const site = await rack(undefined, { without: ['a'] })
    const problemOn = (name: string, more: object) =>
      JSON.stringify(site.on(name).speaker.setAddresses([{ address: vip, ...entry, ...more }]))
    expect(problemOn('a', {})).toContain('needs the option rankRoutes')
    expect(problemOn('b', { layer2: false })).toContain('needs the election')
  })

  it('stays on its owner in a partition between the hosts, and after the standby has crashed in it', async () => {
    const site = await rack(entry, { names: ['a', 'b'] })
    site.network.impair({ cut: true }, ({ from, to }) => ![from, to].includes('router'))
    await site.run(3000)
    expect(site.nextHops()).toEqual(['a'])
    site.crash('b')
    await site.run(2000)
    expect(site.nextHops()).toEqual(['a'])
  })

  it('goes to the third host if two owners crash within a second', async () => {
    const site = await rack(entry)
    site.crash('a')
    await site.run(600)
    expect(site.nextHops()).toEqual(['b'])
    site.crash('b')
    await site.run(2000)
    expect(site.nextHops()).toEqual(['c'])
  })

  it('stays on its owner beyond the handover until a blocked successor announces it, and no longer', async () => {
    const site = await rack(entry, { names: ['a', 'b'] })
    const preferB = (name: string) =>
      site.on(name).speaker.setAddresses([{ address: vip, ...entry, preferredNodes: ['b'] }])
    const resume = site.node('b').process?.mainThread.pause()
    preferB('a')
    await site.run(5000, () => expect(site.nextHops()).toEqual(['a']), 50)
    expect(site.on('a').speaker.state(vip)?.owner).toBe('b')
    resume?.()
    preferB('b')
    await site.run(5000)
    expect([site.nextHops(), site.accepting()]).toEqual([['b'], ['b']])
  })

  it('keeps its route beyond a short drain until the successor announces it', async () => {
    const site = await rack(entry, { names: ['a', 'b'], bgpDrainTimeMs: 50 })
    const resume = site.node('b').process?.mainThread.pause()
    site.clock.after(150, () => resume?.())
    void site.node('a').stop()
    await site.run(2000, () => expect(site.nextHops()).toHaveLength(1), 5)
    expect(site.nextHops()).toEqual(['b'])
  })

  it('keeps its route after a failed check until the successor announces it', async () => {
    const site = await rack(entry, { names: ['a', 'b'] })
    const resume = site.node('b').process?.mainThread.pause()
    site.sick.add('a')
    await site.until('b is elected', 5000, () => site.on('a').speaker.state(vip)?.owner === 'b')
    site.clock.after(500, () => resume?.())
    await site.run(2000, () => expect(site.nextHops()).toHaveLength(1), 20)
    expect(site.nextHops()).toEqual(['b'])
  })

  it('skips a standby that has just lost its session', async () => {
    const site = await rack(entry)
    site.router.shutDown(site.node('b').address)
    await site.run(1000)
    site.crash('a')
    await site.run(2000)
    expect(site.nextHops()).toEqual(['c'])
  })

  it('is not taken by a standby in another subnet that loses its gossip', async () => {
    const site = await rack(entry, { names: ['a', 'b'], routedPorts: true })
    site.network.impair({ cut: true }, ({ port }) => port === 7946)
    await site.run(4000, () => expect(site.nextHops()).toEqual(['a']), 20)
    expect(site.accepting()).toEqual(['a'])
  })
})
