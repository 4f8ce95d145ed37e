import type { AnnouncerFactory } from '@carillon/core'
import { RecordingMetrics } from '@carillon/runtime/testing'
import { sleep } from '@carillon/runtime/unstable'
import { arp, bgp, type CreateSpeakerOptions, defineAnnouncer, type VirtualAddress } from '@carillon/speaker'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { daemons } from '../../support/memory/sites.ts'
import { routedVip } from '../../support/simulator/scenario.ts'
import { embedded } from '../../support/simulator/site/programs.ts'
import { Router, routerAs } from '../../support/simulator/site/router.ts'
import { Site } from '../../support/simulator/site/site.ts'

const vip = '10.9.1.1'

async function siteWith(
  names: string[],
  options: CreateSpeakerOptions = {},
  entry = (_: string): Partial<VirtualAddress> => ({}),
) {
  const site = new Site(1, async environment => {
    const instance = await embedded(environment, options)
    instance.speaker.setAddresses([{ address: vip, preferredNodes: names, ...entry(environment.name) }])
    return instance
  })
  const client = site.addClient([vip])
  await site.form(names, 8000)
  /** Runs until a call has resolved, and returns its duration. */
  const time = (call: Promise<unknown>) => {
    let isDone = false
    void call.then(() => (isDone = true))
    return site.until('the call resolves', 30_000, () => isDone)
  }
  return { site, client, time, accepts: (name: string) => site.node(name).machine.accepts(vip) }
}

describe('with a custom announcer', () => {
  /** The claims of b end only when the test settles them. */
  async function withProvider(
    names = ['a', 'b'],
    entry?: (name: string) => Partial<VirtualAddress>,
    options: CreateSpeakerOptions = {},
  ) {
    const calls: string[] = []
    const claim = { succeed() {}, fail() {} }
    const provider = defineAnnouncer({
      name: 'provider',
      refreshMs: 2000,
      claim(_, { node, signal }) {
        if (node === 'a') return calls.push('claim')
        return new Promise<void>((succeed, fail) => {
          Object.assign(claim, { succeed, fail })
          signal.addEventListener('abort', fail)
        })
      },
      release: (_, { node }) => node === 'a' && calls.push('release'),
    })
    const formed = await siteWith(names, { announcers: [provider], ...options }, entry)
    calls.length = 0
    return { ...formed, calls, claim, owner: formed.site.on('a').speaker }
  }

  const withPreemption = () => withProvider(['a', 'b'], undefined, { sticky: false })

  it.each(['drain', 'close'] as const)(
    '%s serves, and calls nothing, until the successor has claimed',
    async step => {
      const { site, time, accepts, calls, claim, owner } = await withProvider()
      const done = owner[step]().then(() => void calls.push('resolved'))
      await site.run(7000)
      expect([accepts('a'), site.on('a').holds(vip), calls]).toEqual([true, true, []])
      claim.succeed()
      expect(await time(done)).toBeLessThan(1000)
      await site.run(400)
      expect([accepts('a'), site.on('a').holds(vip), calls]).toEqual([false, false, ['release', 'resolved']])
    },
  )

  it('serves while the successor is too busy to report', async () => {
    const { site, time, accepts, calls, claim, owner } = await withProvider()
    site.clock.after(5000, site.node('b').process?.mainThread.pause() ?? expect.unreachable())
    const closed = owner.close()
    await site.run(7000)
    expect([accepts('a'), calls]).toEqual([true, []])
    claim.succeed()
    expect(await time(closed)).toBeLessThan(1000)
  })

  it("releases at once when the successor's claim fails, and keeps accepting", async () => {
    const { site, accepts, calls, claim, owner } = await withProvider()
    void owner.drain()
    await site.run(4000)
    claim.fail()
    await site.run(100)
    expect([accepts('a'), calls]).toEqual([true, ['release']])
  })

  it('ends with the timeout', async () => {
    const { time, calls, owner } = await withProvider()
    expect([Math.floor((await time(owner.close())) / 1000), calls]).toEqual([10, ['release']])
  })

  it('stops promptly when the successor crashes', async () => {
    const { site, time, owner } = await withProvider()
    const closed = owner.close()
    await site.run(1000)
    site.crash('b')
    expect(await time(closed)).toBeLessThan(1000)
  })

  it('stops the last node promptly', async () => {
    const { time, owner } = await withProvider(['a'])
    expect(await time(owner.close())).toBeLessThan(400)
  })

  it('does not release a VIP that returns during its handover', async () => {
    const { site, calls, owner } = await withPreemption()
    owner.on('released', () => calls.push('released'))
    void owner.drain()
    await site.run(1000)
    owner.undrain()
    await site.run(1000)
    expect([site.on('a').holds(vip), calls]).toEqual([true, ['claim']])
  })

  it('accepts the traffic for as long as an interrupted claim may take effect', async () => {
    const { site, accepts, owner } = await withPreemption()
    void owner.drain()
    await site.run(1000)
    owner.undrain()
    await site.run(19_000)
    expect(accepts('b')).toBe(true)
    await site.run(2000)
    expect(accepts('b')).toBe(false)
  })

  it('does not wait for a successor that stops too', async () => {
    const { site, time, owner } = await withProvider()
    const first = owner.close()
    await site.run(300)
    const second = site.on('b').speaker.close()
    expect(await time(first.then(() => second))).toBeLessThan(1000)
  })

  it('releases at once when a strict check fails', async () => {
    let failing = ''
    const { site, calls } = await withProvider(['a', 'b'], name => ({
      healthCheck: () => name !== failing,
      strictHealthCheck: true,
    }))
    failing = 'a'
    await site.run(2100)
    expect(calls.at(-1)).toBe('release')
  })
})

describe('with a provider that is slow', () => {
  /** Each claim takes `claimMs`, also if it only refreshes the route. */
  function slowProvider(claimMs: (node: string) => number, timeoutMs = 10_000) {
    const route: { node?: string; claims: number } = { claims: 0 }
    const provider: AnnouncerFactory = context =>
      defineAnnouncer({
        name: 'provider',
        timeoutMs,
        refreshMs: 2000,
        async claim(_, { node }) {
          route.claims++
          await sleep(context.clock, claimMs(node))
          route.claims--
          route.node = node
        },
        release: (_, { node }) => route.node === node && delete route.node,
      })(context)
    return { provider, route }
  }

  it('a drain serves for the `timeoutMs` of the slowest announcer', async () => {
    const { provider, route } = slowProvider(node => (node === 'b' ? 12_000 : 0), 15_000)
    const dns = defineAnnouncer({ name: 'dns', timeoutMs: 2000, claim() {} })
    const { site, accepts } = await siteWith(['a', 'b'], { announcers: [dns, provider] })
    void site.on('a').speaker.drain()
    await site.run(13_000, () => expect(route.node !== undefined && accepts(route.node)).toBe(true), 100)
    expect([route.node, accepts('a')]).toEqual(['b', false])
  })

  it('a stop during a refresh ends with the claim of the successor', async () => {
    const { provider, route } = slowProvider(() => 500)
    const { site, time } = await siteWith(['a', 'b'], { announcers: [provider] })
    await site.until('the owner refreshes its claim', 3000, () => route.claims > 0)
    expect(await time(site.on('a').speaker.close())).toBeLessThan(1500)
    expect(route.node).toBe('b')
  })

  it('a stop in a cluster that is too large for reports is prompt, but outlasts a claim of 50 ms', async () => {
    const { provider, route } = slowProvider(() => 50)
    const manifests = [
      resource('metallb.io/v1beta1', 'IPAddressPool', 'pool', { addresses: [`${vip}/32`] }),
      resource('metallb.io/v1beta1', 'L2Advertisement', 'all', {}),
      service(vip),
    ]
    const hosts = daemons(1, manifests, { announcers: [provider], maxReportingMembers: 1 })
    await hosts.form(['a', 'b'], 8000)
    const owner = hosts.node(route.node ?? expect.unreachable())
    void owner.stop()
    await hosts.run(1000, () => expect(route.node).toBeDefined())
    expect([owner.hasStopped, [route.node]]).toEqual([true, hosts.running])
  })
})

describe('with a provider that locks the IP for 5 s per action', () => {
  it.each([
    ['abc', false, 'a'],
    ['cba', false, 'a'],
    ['bac', false, 'a'],
    ['abc', undefined, 'a'],
    ['cba', undefined, 'c'],
    ['bac', undefined, 'b'],
  ])(
    'a rolling restart without pauses, in the order %s, with sticky: %s, causes no downtime',
    async (order, sticky, lastOwner) => {
      let routedTo: string | undefined
      let isLocked = false
      const route = async (node?: string) => {
        if (isLocked) throw new Error('locked')
        isLocked = true
        await new Promise<void>(resolve => site.clock.after(5000, resolve))
        routedTo = node
        isLocked = false
      }
      const provider = defineAnnouncer({
        name: 'provider',
        claim: (_, { node }) => routedTo === node || route(node),
        release: (_, { node }) => routedTo === node && route(),
      })
      const site = new Site(1, async environment => {
        const instance = await embedded(environment, {
          announcers: [provider],
          whenIsolated: 'silent',
          sticky,
        })
        instance.speaker.setAddresses([{ address: vip, preferredNodes: ['a', 'b'] }])
        return instance
      })
      await site.form(['a', 'b', 'c'], 60_000)

      let failedRequests = 0
      const request = () => {
        if (!routedTo || !site.node(routedTo).machine.accepts(vip)) failedRequests++
        site.clock.after(50, request)
      }
      request()
      for (const name of order) {
        await site.stop(name)
        await site.during(50, site.start(name))
      }
      await site.run(40_000)
      expect([failedRequests, routedTo]).toEqual([0, lastOwner])
    },
  )
})

describe('with ARP', () => {
  it.each([
    [0, 450],
    [600, 950],
    [5000, 1350],
  ])('a stop beside a successor that is paused for %i ms serves for %i ms', async (pauseMs, stopMs) => {
    const { site, accepts } = await siteWith(['a', 'b'])
    site.clock.after(pauseMs, site.node('b').process?.pause() ?? expect.unreachable())
    void site.on('a').speaker.close()
    const servedMs = await site.until('the VIP has left', 5000, () => !accepts('a'))
    expect(Math.abs(servedMs - stopMs)).toBeLessThanOrEqual(100)
  })

  it('a drain serves the client, and does not resolve, until a busy successor has announced', async () => {
    const { site, client, time, accepts } = await siteWith(['a', 'b'])
    site.clock.after(2000, site.node('b').process?.mainThread.pause() ?? expect.unreachable())
    const drained = site
      .on('a')
      .speaker.drain()
      .then(() => client.cache.get(vip))
    await site.run(2500, () => expect(accepts(client.cache.get(vip) ?? expect.unreachable())).toBe(true))
    expect(await time(drained)).toBeLessThan(100)
    expect(await drained).toBe('b')
  })

  it('a stop does not wait for a peer that stops at the same time', async () => {
    const { site, time } = await siteWith(['a', 'b'])
    void site.on('b').speaker.close()
    expect(await time(site.on('a').speaker.close())).toBeLessThan(1000)
  })

  it('a stop does not wait for a VIP that no peer can take', async () => {
    const { site, time } = await siteWith(['a', 'b'], {}, () => ({ nodes: ['a'] }))
    expect(await time(site.on('a').speaker.close())).toBeLessThan(1000)
  })
})

describe('with a single owner in BGP', () => {
  it.each(['drain', 'close'] as const)(
    '%s keeps the route until a busy successor has its own',
    async step => {
      const site = new Site(1, async environment => {
        const announcers = [arp(), bgp({ asn: 65_001, peers: [{ address: router.address, asn: routerAs }] })]
        const instance = await embedded(environment, { announcers, rankRoutes: true, bgpDrainTimeMs: 100 })
        instance.speaker.setAddresses([
          { address: routedVip, preferredNodes: ['a'], bgp: { singleOwner: true } },
        ])
        return instance
      })
      const router = new Router(site.addMachine('router'), site.clock)
      await site.form(['a', 'b'], 5000)
      const serving = () =>
        [...site.nodes.values()]
          .filter(({ address }) => router.nextHops(routedVip).some(({ peer }) => peer === address))
          .filter(({ machine }) => machine.accepts(routedVip))
          .map(({ name }) => name)
      expect(serving()).toEqual(['a'])

      site.clock.after(400, site.node('b').process?.mainThread.pause() ?? expect.unreachable())
      void site.on('a').speaker[step]()
      await site.run(1500, () => expect(serving()).toHaveLength(1), 20)
      expect(serving()).toEqual(['b'])
    },
  )
})

describe.each([1, 100])('with %i VIPs that have a single owner in BGP', count => {
  const addresses = Array.from({ length: count }, (_, i) => routedVip.replace(/\d+$/, `${i + 1}`))

  /** The node a owns all VIPs. `plans` counts its plans, and `routes` the VIPs that the router has from it. */
  async function withOwner(bgpDrainTimeMs: number, custom: readonly AnnouncerFactory[] = []) {
    let plans = 0
    const metrics = Object.assign(new RecordingMetrics(), {
      histogram: (name: string) => ({ observe: () => name === 'carillon_plan_seconds' && plans++ }),
    })
    const site = new Site(1, async environment => {
      const routing = bgp({ asn: 65_001, peers: [{ address: router.address, asn: routerAs }] })
      const instance = await embedded(environment, {
        announcers: [arp(), routing, ...custom],
        rankRoutes: true,
        bgpDrainTimeMs,
        ...(environment.name === 'a' && { metrics }),
      })
      instance.speaker.setAddresses(
        addresses.map(address => ({
          address,
          preferredNodes: ['a'],
          bgp: { singleOwner: true },
          ...(custom.length > 0 && { layer2: {} }),
        })),
      )
      return instance
    })
    const router = new Router(site.addMachine('router'), site.clock)
    await site.form(['a', 'b'], 5000)
    const routes = () => addresses.filter(address => router.routes(address, site.node('a').address)).length
    expect(routes()).toBe(count)

    /** Checks that the owner computes no plan between 1 s and `endMs`, and then withdraws and finishes. */
    async function expectIdleUntil(endMs: number, step: 'drain' | 'close'): Promise<void> {
      let isDone = false
      void site
        .on('a')
        .speaker[step]()
        .then(() => (isDone = true))
      await site.run(1000)
      plans = 0
      await site.run(endMs - 1100)
      expect({ plans, routes: routes(), isDone }).toEqual({ plans: 0, routes: count, isDone: false })
      await site.run(200)
      expect(routes()).toBe(0)
      await site.until('the call resolves', 2000, () => isDone)
    }
    return { site, router, expectIdleUntil }
  }

  describe.each(['drain', 'close'] as const)('%s computes no needless plan', step => {
    it('until the drain time ends', async () => {
      const { expectIdleUntil } = await withOwner(4000)
      await expectIdleUntil(4000, step)
    })

    it('until the handover to a busy successor times out', async () => {
      const { site, expectIdleUntil } = await withOwner(100)
      site.clock.after(3200, site.node('b').process?.mainThread.pause() ?? expect.unreachable())
      await expectIdleUntil(3000, step)
    })

    it('until the handover to a successor whose claims hang times out', async () => {
      const provider = defineAnnouncer({
        name: 'provider',
        timeoutMs: 4000,
        claim: (_, { node }) => node === 'b' && new Promise(() => {}),
      })
      const { expectIdleUntil } = await withOwner(100, [provider])
      await expectIdleUntil(4000, step)
    })
  })
})
