// `singleOwner`, `impliedLayer2` and the origin of a VIP, from each front end to their effect.
import { ManifestSource } from '@carillon/core'
import { FakeClock } from '@carillon/core/testing'
import { HostHealth } from '@carillon/host'
import { defaultTiming } from '@carillon/host/unstable'
import { attachedFacts } from '@carillon/model/unstable'
import { arp, bgp } from '@carillon/speaker'
import { addressResources, routerResources } from '@carillon/speaker/unstable'
import { expect, it } from 'vitest'
import { type DaemonOptions, daemon, embedded } from '../../support/simulator/site/programs.ts'
import { Router, routerAs } from '../../support/simulator/site/router.ts'
import { Site } from '../../support/simulator/site/site.ts'

const vip = '192.0.2.53'
const names = ['a', 'b', 'c']
const asn = 65_001

const objectsWith = ({ singleOwner = false, impliedLayer2 = false }) =>
  addressResources([
    { address: vip, name: 'dns', policy: { layer2: {}, bgp: { singleOwner } }, impliedLayer2 },
  ])

/** Without a route, a VIP is down only if its layer 2 is implied. */
async function cutRouter(site: Pick<Site, 'network' | 'run'>): Promise<void> {
  site.network.impair({ cut: true }, ({ from, to }) => from === 'router' || to === 'router')
  await site.run(15_000)
}

async function hosts(objects: readonly object[], options: DaemonOptions = {}) {
  const peers = (): readonly object[] => routerResources(asn, [{ address: router.address, asn: routerAs }])
  const site = new Site(1, environment =>
    daemon(environment, [...objects, ...peers()], {
      announcers: [arp(), bgp()],
      rankRoutes: true,
      ...options,
    }),
  )
  const router: Router = new Router(site.addMachine('router'), site.clock, { holdTimeMs: 9000 })
  await site.form(names, 5000)
  const { speaker } = site.on('a')
  return {
    nextHops: () => router.nextHops(vip).length,
    displayName: () => speaker.plan?.services.get('default/address-dns')?.displayName,
    isDown: () => speaker.verdicts.get(vip)?.state === 'down',
    cutRouter: () => cutRouter(site),
    async reload(next: readonly object[]) {
      for (const name of names) site.on(name).source.set([...next, ...peers()])
      await site.run(5000)
    },
  }
}

it('applies a reload that changes only singleOwner', async () => {
  const site = await hosts(objectsWith({}))
  expect([site.nextHops(), site.displayName()]).toEqual([3, vip])
  await site.reload(objectsWith({ singleOwner: true }))
  expect(site.nextHops()).toBe(1)
  await site.reload(objectsWith({}))
  expect(site.nextHops()).toBe(3)
})

const group = [vip, '192.0.2.54']

/** Two hosts with a sync group that has a single owner. Each host fails the check of another member. */
async function crossedFailures({ isStrict = false }) {
  const objects = addressResources(
    group.map((address, i) => ({
      address,
      name: `member-${i}`,
      policy: { layer2: {}, bgp: { singleOwner: true } },
      syncGroup: vip,
    })),
  )
  const failing = new Map<string, string | undefined>()
  const site = new Site(1, environment => {
    const { name, clock } = environment
    const checks = group.map(address => ({
      ...defaultTiming(1),
      address,
      isStrict,
      ask: async () => (failing.get(name) === address ? 'refused' : undefined),
    }))
    const peers = routerResources(asn, [{ address: router.address, asn: routerAs }])
    const health = new HostHealth({ clock, checks })
    return daemon(environment, [...objects, ...peers], {
      announcers: [arp(), bgp()],
      rankRoutes: true,
      health,
    })
  })
  const router: Router = new Router(site.addMachine('router'), site.clock, { holdTimeMs: 9000 })
  await site.form(['a', 'b'], 5000)
  for (const [i, name] of ['a', 'b'].entries()) {
    failing.set(name, group[i])
    await site.run(5000)
  }
  return { site, router, failing }
}

it('routes a whole sync group to its single owner while each host fails the check of another member', async () => {
  const { site, router } = await crossedFailures({})

  const owner = site.node(site.on('a').speaker.plan?.addresses.get(vip)?.node ?? '')
  const nextHops = group.map(address => router.nextHops(address).map(({ peer }) => peer))
  expect(nextHops).toEqual([[owner.address], [owner.address]])
})

it('names the sync group as the cause when the strict check of a member fails only on the owner', async () => {
  const { site, failing } = await crossedFailures({ isStrict: true })

  const verdictOn = (name: string) => site.on(name).speaker.verdicts.get(vip)
  for (const name of ['a', 'b'])
    expect(verdictOn(name)).toMatchObject({
      state: 'down',
      message: `no node announces ${vip}: its strict health check fails on a (refused), and b cannot announce its whole sync group`,
      advice: "repair the backend on a, or the group's other VIPs on b",
    })

  failing.set('b', vip)
  await site.run(5000)
  expect(verdictOn('a')?.message).toContain('its strict health check fails on every eligible node')
})

it('applies a reload that changes only impliedLayer2', async () => {
  const site = await hosts(objectsWith({}))
  await site.cutRouter()
  expect(site.isDown()).toBe(false)
  await site.reload(objectsWith({ impliedLayer2: true }))
  expect(site.isDown()).toBe(true)
  await site.reload(objectsWith({}))
  expect(site.isDown()).toBe(false)
})

it("keeps the facts out of manifests, and does not guess them from a user's names", async () => {
  const text = JSON.stringify(objectsWith({ singleOwner: true, impliedLayer2: true }))
  expect(text).toBe(JSON.stringify(objectsWith({})))
  const site = await hosts(JSON.parse(text))
  expect([site.nextHops(), site.displayName()]).toEqual([3, 'default/address-dns'])
})

it('passes a changed fact through the cache of a manifest source', async () => {
  const clock = new FakeClock()
  let objects = objectsWith({})
  const files = {
    read: async () => [{ path: 'addresses', text: '', objects }],
    watch: async () => async () => {},
  }
  const source = new ManifestSource({ files, clock, rereadMs: 1000 })
  await source.start()
  objects = objectsWith({ impliedLayer2: true })
  await clock.run(2000)
  const { pools, services } = source.current()
  expect([...pools, ...services].map(attachedFacts)).toMatchObject([
    { origin: 'host' },
    { impliedLayer2: true },
  ])
  await source.close()
})

it('applies an address list that changes only singleOwner or the mention of layer 2', async () => {
  const site = new Site(1, async environment => {
    const announcers = [arp(), bgp({ asn, peers: [{ address: router.address, asn: routerAs }] })]
    const instance = await embedded(environment, { announcers, rankRoutes: true })
    instance.speaker.setAddresses([{ address: vip }])
    return instance
  })
  const router: Router = new Router(site.addMachine('router'), site.clock, { holdTimeMs: 9000 })
  await site.form(names, 5000)
  const set = async (entry: object) => {
    for (const name of names) site.on(name).speaker.setAddresses([{ address: vip, ...entry }])
    await site.run(5000)
    return {
      nextHops: router.nextHops(vip).length,
      verdict: site.on('a').speaker.state(vip)?.verdict.state,
    }
  }
  expect((await set({ bgp: { singleOwner: true } })).nextHops).toBe(1)
  expect((await set({})).nextHops).toBe(3)

  await cutRouter(site)
  expect((await set({ layer2: {} })).verdict).not.toBe('down')
  expect((await set({})).verdict).toBe('down')
})
