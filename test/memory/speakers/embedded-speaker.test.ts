import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { AnnouncerFactory } from '@carillon/core'
import { silentLogger } from '@carillon/core'
import { join } from '@carillon/group'
import { arp, bgp, createSpeaker, defineAnnouncer, holdAddress } from '@carillon/speaker'
import { Registry } from 'prom-client'
import { describe, expect, it, vi } from 'vitest'
import { controllers, routerAddress } from '../../support/memory/controllers.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

const web = { key: 'web', address: '10.9.1.1', preferredNodes: ['a', 'b'] }
const peers = [{ address: routerAddress, asn: routerAs }]
const routed = () => ({ announcers: [arp(), bgp({ asn: 65001, peers })] })
const operatorTerms =
  /default\/|address-10|host-addresses|Advertisement\b(?!")|BGPPeer|\bmanifests?\b|\bService\b| pool| --[a-z]/

describe('the state of a key', () => {
  it('follows the claim of the owner on every node', async () => {
    let claim = (): unknown =>
      new Promise((_, reject) => site.clock.after(1500, () => reject(new Error('quota'))))
    const announcers = [defineAnnouncer({ name: 'provider', claim: () => claim() })]
    const { site, set, speaker, states } = await controllers([], () => ({ announcers }))
    await set([web])
    expect(states('web')).toEqual(['Announcing a'])
    const [state] = await site.during(1000, once(speaker('c'), 'stateChanged'))
    expect(state).toMatchObject({
      key: 'web',
      state: 'failed',
      message: 'a: provider cannot claim 10.9.1.1: quota',
    })
    expect([speaker('a').held, speaker('c').explain('web')?.nodes[0]?.announces]).toEqual([
      [{ key: 'web', address: web.address }],
      false,
    ])
    claim = () => {}
    await site.run(10_000)
    expect([states('web'), speaker('a').held.length]).toEqual([['Announced a'], 1])
    site.crash('a')
    await site.run(1000)
    expect(states('web')).toEqual(['Announced b'])
  })

  it('recovers on another node with failOverAfterMs', async () => {
    const provider = defineAnnouncer({
      name: 'provider',
      claim: (_, { node }) => node === 'a' && Promise.reject('denied'),
    })
    const { site, states } = await controllers([web], () => ({
      announcers: [arp(), provider],
      failOverAfterMs: 8000,
    }))
    expect(states('web')).toEqual(['AnnouncementFailed a'])
    await site.run(5000)
    expect(states('web')).toEqual(['Announced b'])
  })

  it.each([
    [{ address: '10.9.0.3' }, 'Invalid', 'node a'],
    [{ nodeSelector: { zone: 'x' } }, 'NoEligibleNode', 'the nodeSelector does not match'],
    [{ layer2: { interfaces: ['eth7'] }, bgp: false }, 'NoEligibleNode', 'eth7'],
    [{ layer2: false, bgp: { peers: ['tor'] } }, 'NoEligibleNode', 'bgp.peers'],
  ] as const)('has the cause for %j, in the terms of the program', async (fields, reason, cause) => {
    const { site, speaker, log } = await controllers([{ ...web, ...fields }], routed)
    await site.run(30_000)
    const state = speaker('b').state('web')
    expect(state).toMatchObject({ state: 'failed', reason, message: expect.stringContaining(cause) })
    const texts = JSON.stringify(
      [
        state,
        speaker('b').status(),
        speaker('b').explain('web'),
        log.lines.filter(({ level }) => level !== 'debug'),
      ],
      null,
      1,
    )
    expect(texts.split('\n').filter(line => operatorTerms.test(line))).toEqual([])
  })
})

it('a custom announcer gets the key and the data, and releases what it has claimed', async () => {
  const calls: string[] = []
  const dns = defineAnnouncer<{ ttl: number }>({
    name: 'dns',
    refreshMs: false,
    claim: (_, { key, data }) => calls.push(`claim ${key} ${data?.ttl}`),
    release: (_, { key, data }) => calls.push(`release ${key} ${data?.ttl}`),
  })
  const { set } = await controllers([], () => ({ announcers: [dns] }))
  for (const ttl of [1, 1, 2]) await set([{ ...web, data: { ttl } }])
  await set([{ ...web, key: 'www', data: { ttl: 3 } }])
  await set([])
  expect(calls).toEqual(['claim web 1', 'claim web 2', 'release web 2', 'claim www 3', 'release www 3'])
})

it('new data repeats the claim, although the old value was changed to match', async () => {
  const claims: string[] = []
  const dns = defineAnnouncer<{ names: string[] }>({
    name: 'dns',
    refreshMs: false,
    claim: (_, { data }) => claims.push(data.names.join()),
  })
  const { set } = await controllers([], () => ({ announcers: [dns] }))
  const names = ['web']
  await set([{ ...web, data: { names } }])
  names.push('shop')
  await set([{ ...web, data: { names } }])
  await set([{ ...web, data: { names: ['web', 'shop'] } }])
  expect(claims).toEqual(['web', 'web,shop'])
})

it('setPeers opens and closes sessions, and an invalid peer changes nothing', async () => {
  const { site, speaker, router, states } = await controllers([{ ...web, layer2: false }], () => ({
    announcers: [bgp({ asn: 65001 })],
  }))
  speaker('a').setPeers(peers)
  expect(() => speaker('a').setPeers([{ address: 'tor', asn: 1 }])).toThrow('peers[0].address')
  await site.run(3000)
  expect([router.routes(web.address, site.node('a').address), states('web')]).toEqual([
    true,
    ['Announced undefined'],
  ])
  speaker('a').setPeers([])
  await site.run(3000)
  expect([router.routes(web.address, site.node('a').address), states('web')]).toEqual([
    false,
    ['NoEligibleNode undefined'],
  ])
})

it('drain resolves when the node has handed everything over, and undrain reverses it', async () => {
  const { site, speaker, router, responders } = await controllers([web], routed)
  let isDrained = false
  void speaker('a')
    .drain()
    .then(() => {
      isDrained = true
    })
  await site.until('the node is drained', 5000, () => isDrained)
  expect([await responders(web.address), router.routes(web.address, site.node('a').address)]).toEqual([
    ['b'],
    false,
  ])
  speaker('a').undrain()
  await site.run(2000)
  expect([await responders(web.address), router.routes(web.address, site.node('a').address)]).toEqual([
    ['a'],
    true,
  ])
})

it('only nodes with the same key in memory form a cluster', async () => {
  const keys: Record<string, string | Uint8Array> = {
    a: 'x'.repeat(44),
    b: Buffer.from('x'.repeat(44)),
    c: 'y'.repeat(44),
  }
  const { speaker } = await controllers([], name => ({ key: keys[name] }))
  expect(
    speaker('a')
      .status()
      .members.map(({ name }) => name)
      .sort(),
  ).toEqual(['a', 'b'])
})

it('httpHandler serves probes and the status of a key', async () => {
  const { site, speaker } = await controllers([{ key: 'pair', addresses: ['10.9.1.2', 'fd09::1:2'] }, web])
  await using server = createServer(speaker('a').httpHandler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const request = (path: string, method = 'GET') =>
    fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, { method })
  const codes = () =>
    Promise.all(['/healthz', '/readyz', '//'].map(async path => (await request(path)).status))
  expect([await codes(), (await request('/readyz', 'POST')).status]).toEqual([[200, 200, 404], 405])
  expect(await (await request('/api/v1/status?of=pair')).json()).toMatchObject({
    services: [{ name: 'pair', addresses: ['10.9.1.2', 'fd09::1:2'] }],
  })
  await site.stop('a')
  expect(await codes()).toEqual([503, 503, 404])
})

describe('as a guest', () => {
  it('keeps its VIP on lo while the main thread is blocked, and loses it within ten seconds of a kill', async () => {
    const { site } = await controllers([web])
    const node = site.node('a')
    node.process?.mainThread.pause()
    await site.run(30_000, () => expect(node.machine.accepts(web.address)).toBe(true), 500)
    node.kill()
    await site.run(9000)
    expect(node.machine.accepts(web.address)).toBe(false)
  })

  it.each([
    { blockedMs: 0, acceptedMs: 200, goneMs: 600 },
    { blockedMs: 2000, acceptedMs: 2000, goneMs: 2600 },
    { blockedMs: 5000, acceptedMs: 2900, goneMs: 3300 },
  ])(
    'accepts a VIP that it hands over until the next owner, blocked for $blockedMs ms, has announced',
    async times => {
      const { site, speaker } = await controllers([web])
      const resume = site.node('b').process?.mainThread.pause()
      site.clock.after(times.blockedMs, () => resume?.())
      const isAccepted = () => site.node('a').machine.accepts(web.address)
      void speaker('a').drain()
      await site.run(times.acceptedMs, () => expect(isAccepted()).toBe(true), 100)
      await site.run(times.goneMs - times.acceptedMs)
      expect(isAccepted()).toBe(false)
    },
  )

  it('gives up ARP, lo and BGP after stallTimeoutMs, and resumes', async () => {
    const { site, router, responders } = await controllers([web], () => ({
      ...routed(),
      stallTimeoutMs: 2000,
    }))
    const { machine, process, address } = site.node('a')
    const wire = async () => [
      await responders(web.address),
      machine.accepts(web.address),
      router.routes(web.address, address),
    ]
    const resume = process?.mainThread.pause()
    await site.run(1500)
    expect(await wire()).toEqual([['a'], true, true])
    await site.run(1700)
    // The host accepts the VIP until the routers have converged.
    expect(await wire()).toEqual([['b'], true, false])
    for (const ms of [5000, 60_000]) {
      await site.run(ms)
      expect(await wire()).toEqual([['b'], false, false])
    }
    resume?.()
    await site.run(10_000)
    expect(await wire()).toEqual([['a'], true, true])
  })

  it('labels metrics with the key, and leaves no gauge after close', async () => {
    const metrics = new Registry()
    const { site } = await controllers([web], name => (name === 'a' ? { ...routed(), metrics } : {}))
    expect(await metrics.metrics()).toContain('metallb_speaker_announced{service="web"')
    await site.stop('a')
    const gauges = (await metrics.getMetricsAsJSON()).filter(({ type }) => String(type) === 'gauge')
    expect(gauges.flatMap(({ values }) => values).filter(({ value }) => value !== 0)).toEqual([])
  })

  it('leaves nothing on lo if an announcer cannot be created', async () => {
    const { site } = await controllers([])
    const machine = site.addMachine('d')
    const announcers = [() => expect.unreachable('no credentials')]
    await expect(
      createSpeaker({ ...machine.spawn().options, announcers, log: silentLogger }),
    ).rejects.toThrow('no credentials')
    expect([site.node('a').machine, machine].map(host => host.accepts('127.74.72.1'))).toEqual([true, false])
  })
})

describe('holdAddress', () => {
  it('shares a BGP session, which lasts until the last holder closes', async () => {
    const { site, router } = await controllers([])
    const machine = site.addMachine('d')
    const { options } = machine.spawn()
    const hold = (address: string) =>
      site.during(3000, holdAddress(address, { ...options, announcers: [bgp({ asn: 65001, peers })] }))
    const routes = () =>
      ['192.0.2.1', '192.0.2.2'].map(address => router.routes(address, machine.host.addresses[0] ?? ''))
    const [first, second] = [await hold('192.0.2.1'), await hold('192.0.2.2')]
    expect(routes()).toEqual([true, true])
    await site.during(3000, first.close())
    expect([routes(), first.isAnnounced, second.isAnnounced]).toEqual([[false, true], false, true])
    await Promise.all([second.close(), hold('192.0.2.1')])
    expect(routes()).toEqual([true, false])
  })

  it('closes the earlier announcers if a later announcer cannot be created', async () => {
    const { site } = await controllers([])
    const { options } = site.addMachine('d').spawn()
    const dispose = vi.fn(async () => {})
    const working: AnnouncerFactory = context =>
      Object.assign(bgp({ asn: 65001, peers })(context), { [Symbol.asyncDispose]: dispose })
    const broken = () => {
      throw new Error('no API token')
    }
    await Promise.all([
      expect(holdAddress('192.0.2.1', { ...options, announcers: [working, broken] })).rejects.toThrow(
        'no API token',
      ),
      site.run(3000),
    ])
    expect(dispose).toHaveBeenCalledOnce()
  })

  it('keeps the shortest stall timeout of the holders that share a session', async () => {
    const { site, router } = await controllers([])
    const machine = site.addMachine('d')
    const { options, mainThread } = machine.spawn()
    const announcers = [bgp({ asn: 65001, peers })]
    const hasRoute = () => router.routes('192.0.2.1', machine.host.addresses[0] ?? '')
    await site.during(3000, holdAddress('192.0.2.1', { ...options, announcers, stallTimeoutMs: 3000 }))
    await Promise.all([
      holdAddress('192.0.2.2', { ...options, announcers }),
      site.run(3000, () => expect(hasRoute()).toBe(true)),
    ])
    mainThread.pause()
    await site.run(3100)
    expect(hasRoute()).toBe(false)
  })

  it('ends the BGP route of a leased address without the main thread', async () => {
    const { site, router } = await controllers([])
    const machine = site.addMachine('d')
    const { options, mainThread } = machine.spawn()
    const group = await site.during(
      3000,
      join({ ...options, name: 'd', quorum: ['d'], quorumLeaseMs: 500, log: silentLogger }),
    )
    group.lead('primary', async term => {
      await holdAddress('192.0.2.1', { ...options, announcers: [bgp({ asn: 65001, peers })], term })
      await new Promise(resolve => term.signal.addEventListener('abort', resolve))
    })
    const state = () => [
      machine.accepts('192.0.2.1'),
      router.routes('192.0.2.1', machine.host.addresses[0] ?? ''),
    ]
    await site.run(5000)
    expect(state()).toEqual([true, true])
    mainThread.pause()
    await site.run(500)
    expect(state()[0]).toBe(false)
    await site.run(2600)
    expect(state()).toEqual([false, false])
  })

  it('gives up its address during a stall', async () => {
    const { site, responders } = await controllers([])
    const machine = site.addMachine('d')
    const { options, mainThread } = machine.spawn()
    await site.during(10_000, holdAddress(web.address, { ...options, stallTimeoutMs: 1000 }))
    const resume = mainThread.pause()
    await site.run(1500)
    expect([await responders(web.address), machine.accepts(web.address)]).toEqual([[], false])
    resume()
    await site.run(500)
    expect([await responders(web.address), machine.accepts(web.address)]).toEqual([['d'], true])
  })
})
