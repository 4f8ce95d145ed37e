import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Lease, type LeaseOptions } from './lease.ts'
import { ipv6, Lab, leaseTime, minute, pool } from './test-support/lab.ts'

it.each([
  ['IPv4', {}],
  ['IPv6', ipv6],
])(
  'hosts with the same name share one %s address, whenever they start, and keep it for years',
  async (_, options) => {
    const lab = await Lab.build(options)
    await lab.open('a')
    await lab.open('b')
    await lab.pass(minute)
    await lab.open('c')
    await lab.pass(minute)
    const first = lab.addresses()
    expect(first).toHaveLength(1)
    expect([...lab.leases.values()].map(({ current }) => current?.address)).toEqual([
      ...first,
      ...first,
      ...first,
    ])
    expect(lab.server.leased).toEqual(first)
    for (const [gone, next] of [
      ['a', 'd'],
      ['b', 'e'],
      ['c', 'f'],
    ] as const) {
      await lab.kill(gone)
      await lab.pass(20 * minute)
      await lab.open(next)
      await lab.pass(minute)
      expect(lab.addresses()).toEqual(first)
    }
    const other = await lab.open('x', { identifier: 'mail' })
    await lab.pass(minute)
    expect(other.current?.address).not.toBe(first[0])
    expect(other.current).toMatchObject(
      'pool' in options
        ? { prefixLength: 128, server: ipv6.address }
        : { prefixLength: 24, server: '10.0.0.1' },
    )
  },
)

describe('a server that has lost its database', () => {
  it.each([
    ['says nothing, and offers no address that answers', { authoritative: false }],
    ['refuses', { authoritative: true }],
    ['does not look who uses an address', { isUsed: () => false }],
  ])('leases the same address again if it %s', async (_, options) => {
    const lab = await Lab.build({ ...options, pool: [...pool].reverse() })
    await lab.open('a', { wanted: '10.0.0.51' })
    await lab.open('b')
    await lab.pass(minute)
    expect(lab.addresses()).toEqual(['10.0.0.51'])
    const seen = new Set<string | undefined>()
    for (const lease of lab.leases.values())
      lease.events.on('lease:changed', () => seen.add(lease.current?.address))
    lab.server.forget()
    // A host without a stored lease sends the first request.
    await lab.open('c')
    await lab.pass(20 * minute)
    expect([lab.addresses(), lab.server.leased, [...seen]]).toEqual(Array(3).fill(['10.0.0.51']))
  })

  it('renews the lease without a gap if it recovers 20 s before the expiry', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const lab = await Lab.build({}, seed)
      const lease = await lab.peer('a')
      await lab.pass(minute)
      const seen = new Set<string | undefined>()
      lease.events.on('lease:changed', () => seen.add(lease.current?.address))
      lab.server.isOff = true
      lab.server.forget()
      await lab.pass((lease.current?.until.getTime() ?? 0) - lab.clock.date().getTime() - 20_000)
      lab.server.isOff = false
      await lab.pass(minute)
      expect([seed, ...seen]).toEqual([seed, pool[0]])
    }
  })

  it('leases the same address again if it is briefly down while a host joins', async () => {
    for (const options of [{}, ipv6])
      for (let downMs = 500; downMs <= 20_000; downMs += 1500) {
        const lab = await Lab.build(options)
        await lab.peer('a')
        await lab.pass(minute)
        const first = lab.addresses()
        lab.server.forget()
        await lab.peer('b')
        // The joining host has an offer of another address by now.
        await lab.pass(200)
        lab.server.isOff = true
        await lab.pass(downMs)
        lab.server.isOff = false
        await lab.pass(2 * minute)
        expect([downMs, lab.each(), lab.server.leased]).toEqual([downMs, [...first, ...first], first])
      }
  })
})

it.each([
  ['renews an address for anybody', { ...ipv6, isCareless: true }],
  ['does not', {}],
])('two names requested concurrently get different addresses from a server that %s', async (_, options) => {
  for (let seed = 1; seed <= 10; seed++) {
    const lab = await Lab.build({ isUsed: () => false, ...options }, seed)
    for (const host of ['a', 'b', 'c'].map(name => lab.host(name)))
      for (const identifier of ['web', 'mail'])
        await lab.open(`${host.name}-${identifier}`, { identifier, network: host })
    await lab.pass(minute)
    const of = (name: string) =>
      new Set([...lab.leases].flatMap(([key, { current }]) => (key.endsWith(name) ? current?.address : [])))
    expect([seed, of('web').size, of('mail').size, lab.addresses().length]).toEqual([seed, 1, 1, 2])
  }
})

it('keeps the address until the lease expires without a server, and emits lease:failing first', async () => {
  const lab = await Lab.build()
  const lease = await lab.open('a')
  await lab.pass(minute)
  const { address = '', until } = lease.current ?? {}
  lab.server.isOff = true
  const told: string[] = []
  lease.events.on('lease:failing', () => told.push(`failing ${lease.current?.address}`))
  lease.events.on('lease:changed', () => told.push(`changed ${lease.current?.address}`))
  const leftMs = (until?.getTime() ?? 0) - lab.clock.date().getTime()
  await lab.pass(leftMs - leaseTime * 125 - 2)
  expect([told, lease.isFailing]).toEqual([[], false])
  await lab.pass(4)
  expect([told, lease.isFailing]).toEqual([[`failing ${address}`], true])
  await lab.pass(leaseTime * 125 - 4)
  expect(told).toHaveLength(1)
  await lab.pass(4)
  expect(told.slice(1)).toEqual(['changed undefined'])
  lab.server.isOff = false
  await lab.pass(2 * minute)
  expect([told.slice(2), lease.isFailing]).toEqual([[`changed ${address}`], false])
})

it.each([
  ['reports an unanswered renewal', 0.8, ['failing 10.0.0.50', 'changed undefined']],
  ['blames no server if no renewal was sent', 0.4, ['changed undefined']],
])('%s when the process stalls until after the expiry', async (_, stallsAt, expected) => {
  const lab = await Lab.build()
  const lease = await lab.open('a')
  await lab.pass(minute)
  lab.server.isOff = true
  const events: string[] = []
  lease.events.on('lease:failing', () => events.push(`failing ${lease.current?.address}`))
  lease.events.on('lease:changed', () => events.push(`changed ${lease.current?.address}`))
  await lab.pass(stallsAt * leaseTime * 1000 - minute)
  lab.clock.freeze(leaseTime * 1000)
  expect(events).toEqual(expected)
})

it('warns and keeps retrying if no server has ever replied', async () => {
  const lab = await Lab.build()
  lab.server.isOff = true
  const lease = await lab.open('a')
  await lab.pass(10_000)
  expect([lease.current, lease.isFailing]).toEqual([undefined, true])
  expect(lab.log.lines.map(({ message }) => message)).toEqual(['no DHCP server offers an address; retrying'])
  await lab.pass(60 * minute)
  lab.server.isOff = false
  await lab.pass(2 * minute)
  expect([lease.current?.address, lease.isFailing]).toEqual([pool[0], false])
})

it('renews once per half lease, and retries about once a minute while the server is down', async () => {
  const lab = await Lab.build({ leaseTime: 86_400 })
  for (const name of ['a', 'b', 'c']) await lab.open(name)
  await lab.pass(minute)
  let questions = 0
  const [server] = lab.network.hostsOn('lan')
  await using frames = await server?.host.frames(1, 0x0800)
  frames?.receive(() => questions++)
  await lab.pass(11 * 60 * minute)
  expect(questions).toBe(0)
  await lab.pass(5 * 60 * minute)
  expect(questions).toBe(3)
  lab.server.isOff = true
  await lab.pass(14 * 60 * minute)
  questions = 0
  await lab.pass(60 * minute)
  expect(questions).toBeGreaterThan(3 * 50)
  expect(questions).toBeLessThan(3 * 70)
})

it('replaces a revoked address on all hosts at about the same time', async () => {
  const lab = await Lab.build()
  await lab.open('a')
  await lab.open('b')
  await lab.pass(minute)
  const [before = ''] = lab.addresses()
  lab.server.giveAway(before)
  const at: number[] = []
  for (const { events } of lab.leases.values()) events.on('lease:changed', () => at.push(lab.clock.now()))
  await lab.pass(10 * minute)
  expect(lab.addresses()).toHaveLength(1)
  expect(lab.addresses()).not.toEqual([before])
  expect(Math.max(...at.slice(0, 2)) - Math.min(...at)).toBeLessThan(11_000)
})

it.each([
  ['in time', 0.2],
  ['as the lease ends', 1],
  ['later', 2],
])('hosts agree on a new address when a server with a different pool appears %s', async (_, leases) => {
  for (const authoritative of [false, true])
    for (let seed = 1; seed <= 10; seed++) {
      const lab = await Lab.build({ authoritative }, seed)
      for (const name of ['a', 'b', 'c']) await lab.open(name)
      await lab.pass(minute)
      lab.network.remove('server')
      await lab.pass(1000 * leaseTime * leases)
      await lab.serve({ authoritative, pool: ['10.0.0.90', '10.0.0.91'] })
      await lab.pass(1000 * leaseTime + 2 * minute)
      expect([seed, ...lab.addresses()]).toEqual([seed, '10.0.0.90'])
    }
})

it('a restarted host uses its stored lease until it expires if no server replies', async () => {
  const lab = await Lab.build()
  await lab.open('a')
  await lab.pass(minute)
  const last = lab.leases.get('a')?.current
  const again = async (): Promise<Lease> => {
    await lab.kill('a')
    return lab.open('a', { ...(last && { last }) })
  }
  lab.server.isOff = true
  const lease = await again()
  expect(lease.current).toBeUndefined()
  await lab.pass(10_000)
  expect([lease.current, lease.isFailing]).toEqual([last, false])
  await lab.pass(1000 * leaseTime)
  expect([lease.current, lease.isFailing]).toEqual([undefined, true])
  const late = await again()
  await lab.pass(10_000)
  expect([late.current, late.isFailing]).toEqual([undefined, true])
})

it('a restarted host does not use an address that the server has reassigned', async () => {
  const lab = await Lab.build()
  await lab.open('a')
  await lab.pass(minute)
  const last = lab.leases.get('a')?.current
  await lab.kill('a')
  lab.server.giveAway(last?.address ?? '')
  const seen: unknown[] = []
  const lease = await lab.open('a', { ...(last && { last }) })
  lease.events.on('lease:changed', () => seen.push(lease.current?.address))
  await lab.pass(minute)
  expect(seen).toEqual([pool[1]])
})

it('returns the address to the server on release, but not on close', async () => {
  const lab = await Lab.build()
  const lease = await lab.open('a')
  await lab.pass(minute)
  await lab.kill('a')
  await lab.pass(10)
  expect(lab.server.leased).toEqual([lease.current?.address])
  const next = await lab.open('b')
  await lab.pass(minute)
  await next.release()
  await lab.pass(10)
  expect(lab.server.leased).toEqual([])
})

it('sends a request immediately when the interface comes up, is recreated, or can be opened', async () => {
  const lab = await Lab.build()
  const network = lab.network.host('a')
  const { clock, random } = lab
  await using lease = await Lease.open({ identifier: 'web', interface: 'eth7', network, clock, random })
  const comesBack = async (change: () => void): Promise<void> => {
    change()
    await lab.pass(4000)
    expect(lease.current?.address).toBe(pool[0])
  }
  await lab.pass(10 * minute)
  await comesBack(() => network.setLink({ name: 'eth7' }))
  network.removeLink('eth7')
  await lab.pass(15 * minute)
  expect(lease.current).toBeUndefined()
  await comesBack(() => network.setLink({ name: 'eth7' }))
  network.setLink({ name: 'eth7', carrier: false })
  await lab.pass(15 * minute)
  await comesBack(() => network.setLink({ name: 'eth7', carrier: true }))
})

it('all hosts converge on one address after any sequence of host and server failures', async () => {
  const names = ['a', 'b', 'c']
  const event = fc.record({
    what: fc.constantFrom('start', 'kill', 'off', 'on', 'forget'),
    name: fc.constantFrom(...names),
    afterMs: fc.oneof(fc.nat(3000), fc.nat(leaseTime * 500)),
  })
  const stories = fc.record({
    seed: fc.nat(),
    authoritative: fc.boolean(),
    more: fc.constantFrom({}, ipv6),
    events: fc.array(event, { maxLength: 12 }),
  })
  await fc.assert(
    fc.asyncProperty(stories, async ({ seed, authoritative, more, events }) => {
      const lab = await Lab.build({ authoritative, ...more }, seed)
      // The address stays the same for as long as any host holds it.
      await lab.peer('stays')
      await lab.pass(minute)
      const first = lab.addresses()
      const stored = new Map<string, Pick<LeaseOptions, 'last'>>()
      for (const { what, name, afterMs } of events) {
        const { current: last } = lab.leases.get(name) ?? {}
        if (last) stored.set(name, { last })
        if (what === 'start' && !lab.leases.has(name)) await lab.peer(name, stored.get(name))
        else if (what === 'kill') await lab.kill(name)
        else if (what === 'forget') lab.server.forget()
        // A server that sends a NAK and then goes silent has revoked the address.
        else lab.server.isOff = what === 'off' && !authoritative
        for (let leftMs = afterMs; leftMs > 0; leftMs -= 10_000) {
          await lab.pass(Math.min(leftMs, 10_000))
          // The server recovers before the lease expires.
          if (lab.leases.get('stays')?.isFailing) lab.server.isOff = false
        }
      }
      lab.server.isOff = false
      await lab.pass(1000 * leaseTime)
      expect([lab.addresses(), lab.server.leased]).toEqual([first, first])
      for (const name of [...lab.leases.keys()]) await lab.kill(name)
    }),
  )
})
