import { formatMac } from '@carillon/runtime'
import { describe, expect, it } from 'vitest'
import type { Lease } from './lease.ts'
import { ipv6, Lab, leaseTime, minute, pool } from './test-support/lab.ts'

/** Every address that a lease has from now on. */
function history(lease: Lease): Set<string | undefined> {
  const seen = new Set<string | undefined>()
  lease.events.on('lease:changed', () => seen.add(lease.current?.address))
  return seen
}

describe.each([
  ['IPv4', { pool }],
  ['IPv6', ipv6],
])('with %s', (_, family) => {
  const [first = '', second = ''] = family.pool
  /** The server does not ping, like Kea. */
  const build = (seed?: number): Promise<Lab> => Lab.build({ ...family, isUsed: () => false }, seed)

  it('declines an offered address that a device uses, warns, and waits ten seconds', async () => {
    const lab = await build()
    const messages = await lab.capture()
    const mac = await lab.respond(lab.host('printer'), () => first)
    const seen = history(await lab.peer('a'))
    await lab.pass(minute)
    expect([...seen]).toEqual([second])
    const at = messages.findIndex(({ type }) => type === 'decline')
    const [decline, next] = messages.slice(at)
    expect(decline).toMatchObject({ requestedAddress: first, server: lab.leases.get('a')?.current?.server })
    expect((next?.at ?? 0) - (decline?.at ?? 0)).toBeGreaterThan(9990)
    expect(lab.log.lines.filter(({ level }) => level === 'warn')).toMatchObject([
      { fields: { address: first, mac } },
    ])
  })

  it('no host of a group that starts together uses an address that a device uses', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const lab = await build(seed)
      await lab.respond(lab.host('printer'), () => first)
      const seen = []
      for (const name of ['a', 'b', 'c']) seen.push(history(await lab.peer(name)))
      await lab.pass(minute)
      expect([seed, ...seen.map(one => [...one])]).toEqual([seed, [second], [second], [second]])
    }
  })

  it.each([
    ['has expired', 2000 * leaseTime],
    ['is still valid', 0],
  ])('gives up a stored lease that %s if a device has taken the address', async (_, downMs) => {
    const lab = await build()
    const before = await lab.peer('a')
    await lab.pass(minute)
    const last = before.current
    await lab.kill('a')
    await lab.pass(downMs)
    await lab.respond(lab.host('printer'), () => first)
    const seen = history(await lab.peer('a', { ...(last && { last }) }))
    await lab.pass(15_000)
    expect([last?.address, ...seen]).toEqual([first, second])
  })

  it('keeps the address that peers announce when a host joins or restarts', async () => {
    const lab = await build()
    const messages = await lab.capture()
    await lab.peer('a')
    await lab.pass(minute)
    await lab.peer('b')
    await lab.pass(3000)
    const last = lab.leases.get('a')?.current
    await lab.kill('a')
    await lab.peer('a', { ...(last && { last }) })
    await lab.pass(500)
    expect(lab.each()).toEqual([first, first])
    expect(messages.filter(({ type }) => type === 'decline')).toEqual([])
  })

  it('uses an address whose previous announcer withdraws it during the probe', async () => {
    const lab = await build()
    await lab.respond(lab.host('leaving'), () => (lab.clock.now() < started + 3000 ? first : undefined))
    const started = lab.clock.now()
    await lab.peer('a')
    await lab.pass(minute)
    expect(lab.each()).toEqual([first])
  })

  it.each([
    ['alone', false, first],
    ['alongside a foreign device', true, second],
  ])('recognises a peer by `isPeer` that replies %s', async (_, hasConflict, expected) => {
    const lab = await build()
    const peerMac = await lab.respond(lab.host('announcer'), () => first)
    if (hasConflict) await lab.respond(lab.host('printer'), () => first)
    await lab.open('a', { isPeer: mac => mac === peerMac })
    await lab.pass(minute)
    expect(lab.each()).toEqual([expected])
  })

  it('does not probe an address for which `isAnnounced` is true', async () => {
    const lab = await build()
    await lab.respond(lab.host('announcer'), () => first)
    await lab.open('a', { wanted: first, isAnnounced: address => address === first })
    await lab.pass(20)
    expect(lab.each()).toEqual([first])
  })
})

it("declines the host's own address, for which its kernel sends no reply", async () => {
  const lab = await Lab.build()
  const network = lab.host('a')
  const addresses = [{ address: '10.0.0.50', prefixLength: 24, scope: 'global', usable: true }] as const
  const { mac } = network.setLink({ name: 'eth0', addresses })
  await lab.open('a', { network })
  await lab.pass(minute)
  expect(lab.each()).toEqual(['10.0.0.51'])
  expect(lab.log.lines[0]?.fields).toMatchObject({ address: '10.0.0.50', mac: formatMac(mac) })
})

it('a lease that is closed during the probe neither binds nor declines', async () => {
  const lab = await Lab.build()
  const messages = await lab.capture()
  await lab.respond(lab.host('printer'), () => pool[0])
  const lease = await lab.open('a', { wanted: '10.0.0.50' })
  await lab.pass(100)
  await lease.close()
  await lab.pass(minute)
  expect([lease.current, messages.map(({ type }) => type)]).toEqual([
    undefined,
    ['discover', 'offer', 'request', 'ack'],
  ])
})
