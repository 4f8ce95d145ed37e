import { env } from 'node:process'
import { describe, expect, it } from 'vitest'
import { type FrameFilter, Segment } from '../support/segment.ts'

const addresses = Array.from({ length: 8 }, (_, i) => `10.0.0.${i + 1}`)
const first = '10.0.0.1'
const seeds = env.CARILLON_SEED === undefined ? [1] : [Number(env.CARILLON_SEED)]

const minute = 60_000

/** Drops the ARP replies of these hosts, for one address or for all. */
const withoutAnswers =
  (hosts: readonly string[], address?: string): FrameFilter =>
  (frame, from) =>
    !hosts.includes(from) ||
    frame[21] !== 2 ||
    (address !== undefined && frame.subarray(28, 32).join('.') !== address)

/** Drops frames to a MAC address, like a switch that has learned the address on the wrong port. */
const withoutFramesTo =
  (mac: string): FrameFilter =>
  frame =>
    Buffer.from(frame.subarray(0, 6)).toString('hex') !== mac.replaceAll(':', '')

async function cluster(...names: readonly string[]): Promise<Segment> {
  const segment = new Segment(1, addresses)
  await segment.start(...names)
  await segment.run(2 * minute)
  expect(segment.faults()).toEqual([])
  return segment
}

const ownersOf = (segment: Segment): readonly string[] => addresses.map(one => segment.owner(one).name)

describe('an owner that is alive but whose ARP replies are lost', () => {
  it('reports the owner within seconds and fails its IPs over', async () => {
    await using segment = await cluster('a', 'b', 'c')
    const { name, host } = segment.owner(first)
    segment.passes = withoutAnswers([host])
    // The first report moves all IPs of the owner, possibly before their own standby has probed them.
    await segment.until('the failure is reported', 6000, () =>
      segment.faults().some(fault => fault.endsWith(` silent ${name}`)),
    )
    await segment.until('the IPs fail over', 3000, () => !ownersOf(segment).includes(name))
    for (const address of addresses)
      expect(await segment.responders(address)).toEqual([segment.owner(address).name])
    await segment.run(1000)
    expect(segment.faults()).toEqual([])
    const member = segment
      .node(name)
      .speaker.overview()
      .members.find(one => one.name === name)
    expect(member?.obstacles?.[0]?.message).toContain('its replies do not arrive')
  })

  it('fails sticky IPs over too, and the new owners keep them', async () => {
    await using segment = new Segment(1, addresses, { sticky: true })
    await segment.start('a', 'b', 'c')
    await segment.run(2 * minute)
    const { name, host } = segment.owner(first)
    segment.passes = withoutAnswers([host])
    await segment.until('the IPs fail over', 10_000, () => !ownersOf(segment).includes(name))
    const owners = ownersOf(segment)
    segment.passes = () => true
    await segment.run(30 * minute)
    expect(ownersOf(segment)).toEqual(owners)
  })

  it('fails over even if the cluster has only one IP', async () => {
    await using segment = new Segment(1, [first])
    await segment.start('a', 'b', 'c', 'd')
    await segment.run(minute)
    const { name, host } = segment.owner(first)
    segment.passes = withoutAnswers([host])
    await segment.until('the IP fails over', 10_000, () => segment.owner(first).name !== name)
  })

  it('moves only the IP whose replies are lost', async () => {
    await using segment = await cluster('a', 'b', 'c')
    const before = ownersOf(segment)
    const { name, host } = segment.owner(first)
    expect(before.filter(one => one === name).length).toBeGreaterThan(1)
    segment.passes = withoutAnswers([host], first)
    await segment.until('the IP fails over', 30_000, () => segment.owner(first).name !== name)
    await segment.run(minute)
    expect(ownersOf(segment).slice(1)).toEqual(before.slice(1))
    expect(segment.faults()).toEqual([])
  })

  it('reports the owner but does not fail over without a second monitoring node', async () => {
    await using segment = await cluster('a', 'b')
    const before = ownersOf(segment)
    const { name, host } = segment.owner(first)
    segment.passes = withoutAnswers([host])
    const silent = addresses.filter((_, i) => before[i] === name).map(address => `${address} silent ${name}`)
    await segment.until(
      'all IPs of the owner are reported',
      10_000,
      () => segment.faults().length === silent.length,
    )
    expect(segment.faults()).toEqual(silent)
    await segment.run(10 * minute)
    expect(segment.faults()).toEqual(silent)
    expect(ownersOf(segment)).toEqual(before)
    segment.passes = () => true
    await segment.until('no failure is reported', 15_000, () => segment.faults().length === 0)
  })

  it('retries the owner after a back-off, probes it immediately, and restores its IPs once replies arrive', async () => {
    await using segment = await cluster('a', 'b', 'c')
    const before = ownersOf(segment)
    const { name, host } = segment.owner(first)
    segment.passes = withoutAnswers([host])
    await segment.until('the IP fails over', 10_000, () => segment.owner(first).name !== name)
    const returnMs = await segment.until(
      'the IP returns to the original owner',
      11 * minute,
      () => segment.owner(first).name === name,
    )
    expect(returnMs).toBeGreaterThan(9 * minute)
    await segment.until('the IP fails over again', 8000, () => segment.owner(first).name !== name)
    segment.passes = () => true
    await segment.run(15 * minute)
    expect(segment.owner(first).name).not.toBe(name)
    await segment.run(10 * minute)
    expect(ownersOf(segment)).toEqual(before)
    expect(segment.faults()).toEqual([])
  })

  it('ownership stays stable if the replies of all nodes are lost', async () => {
    await using segment = await cluster('a', 'b', 'c')
    segment.passes = withoutAnswers(segment.all.map(({ host }) => host))
    await segment.run(5 * minute)
    const owners = ownersOf(segment)
    expect(segment.faults().length).toBeGreaterThan(0)
    await segment.run(4 * minute)
    expect(ownersOf(segment)).toEqual(owners)
  })
})

it('unreachable owners, including MetalLB speakers, are reported but not replaced in a mixed cluster', async () => {
  await using segment = await cluster('a', 'b', 'c', 'metallb')
  const before = ownersOf(segment)
  expect(new Set(before).size).toBe(segment.all.length)
  for (const name of ['a', 'metallb']) {
    const silent = addresses.filter((_, i) => before[i] === name).map(address => `${address} silent ${name}`)
    segment.passes = withoutAnswers([segment.node(name).host])
    await segment.until(`${name} is reported`, 30_000, () => segment.faults().length === silent.length)
    expect(segment.faults()).toEqual(silent)
    await segment.run(2 * minute)
    expect(ownersOf(segment)).toEqual(before)
    segment.passes = () => true
    await segment.until('no failure is reported', 15_000, () => segment.faults().length === 0)
  }
})

it('a foreign device that answers for an IP is reported with its MAC address', async () => {
  await using segment = await cluster('a', 'b', 'c')
  const { name } = segment.owner(first)
  const { mac, device } = await segment.addForeignDevice(first)
  await segment.until('the failure is reported', 2 * minute, () => segment.faults().length > 0)
  expect(segment.faults()).toEqual([`${first} conflict ${name}`])
  await segment.run(1000)
  expect(segment.node('a').speaker.faults.all()[0]?.message).toContain(mac)
  await device[Symbol.asyncDispose]()
  await segment.until('no failure is reported', minute, () => segment.faults().length === 0)
})

it('misdirected frames for an owner are reported until the problem ends', async () => {
  await using segment = await cluster('a', 'b', 'c')
  const { name, mac } = segment.owner(first)
  segment.passes = withoutFramesTo(mac)
  await segment.until('the failure is reported', 30_000, () =>
    segment.faults().includes(`${first} misdirected ${name}`),
  )
  segment.passes = () => true
  await segment.until('no failure is reported', 15_000, () => segment.faults().length === 0)
  expect(segment.owner(first).name).toBe(name)
})

it('an owner that receives no broadcast ARP requests is reported, even though unicast works', async () => {
  await using segment = await cluster('a', 'b')
  const { name } = segment.owner(first)
  const isBroadcastRequest = (frame: Uint8Array): boolean =>
    frame[0] === 0xff && frame[21] === 1 && frame.subarray(38, 42).join('.') === first
  segment.passes = frame => !isBroadcastRequest(frame)
  const silent = `${first} silent ${name}`
  await segment.until('the failure is reported', 3 * minute, () => segment.faults().includes(silent))
  for (let i = 0; i < 100; i++) {
    await segment.run(1000)
    expect(segment.faults()).toEqual([silent])
  }
  segment.passes = () => true
  await segment.until('no failure is reported', 15_000, () => segment.faults().length === 0)
})

it('a broadcast from the owner corrects a switch that learned its MAC address on the wrong port', async () => {
  await using segment = await cluster('a', 'b', 'c')
  const { mac, host } = segment.owner(first)
  const isDropped = withoutFramesTo(mac)
  let isLearned = false
  segment.passes = (frame, from) => {
    isLearned ||= from === host && frame[0] === 0xff
    return isLearned || isDropped(frame, from)
  }
  await segment.until('the owner broadcasts', 10_000, () => isLearned)
  await segment.run(minute)
  expect(segment.faults()).toEqual([])
})

it.each(seeds)(
  'an hour of node starts, stops and failures causes no false reports (CARILLON_SEED=%i)',
  { timeout: 180_000 },
  async seed => {
    await using segment = new Segment(seed, addresses)
    const { random } = segment
    await segment.start('a', 'b', 'c', 'd')
    const found = new Set<string>()
    const collectReports = async (ms: number): Promise<void> => {
      for (const end = segment.clock.now() + ms; segment.clock.now() < end; await segment.run(500))
        for (const { speaker } of segment.all)
          for (const { foundBy, message } of speaker.faults.all()) found.add(`${foundBy}: ${message}`)
    }
    for (let i = 0; i < 60; i++) {
      const { name } = segment.all[Math.floor(random() * segment.all.length)] ?? segment.node('a')
      if (random() < 0.5) await segment.kill(name)
      else await segment.stop(name)
      await collectReports(random() * 20_000)
      await segment.start(name)
      await collectReports(random() * 80_000)
    }
    expect([...found]).toEqual([])
    for (const { log } of segment.all)
      expect(log.lines.filter(({ message }) => /answer|hear|isolated|announces no/.test(message))).toEqual([])
  },
)

it('an hour with 10 % frame loss causes no false reports', { timeout: 180_000 }, async () => {
  await using segment = await cluster('a', 'b', 'c')
  const before = ownersOf(segment)
  segment.network.setDefaultPath({ delayMs: 1, loss: 0.1 })
  const found = new Set<string>()
  for (let i = 0; i < 3600; i++) {
    await segment.run(1000)
    for (const fault of segment.faults()) found.add(fault)
  }
  expect([...found]).toEqual([])
  expect(ownersOf(segment)).toEqual(before)
})

it('each node sends fewer than two ARP probes per second, even with 200 IPs', async () => {
  const many = Array.from({ length: 200 }, (_, i) => `10.0.0.${i + 1}`)
  await using segment = new Segment(1, many)
  await segment.start('a', 'b', 'c')
  segment.arpRequests.clear()
  await segment.run(10 * minute)
  for (const { host } of segment.all) expect((segment.arpRequests.get(host) ?? 0) / (10 * 60)).toBeLessThan(2)
  await segment.run(minute)
  segment.arpRequests.clear()
  await segment.run(10 * minute)
  for (const { host } of segment.all)
    expect((segment.arpRequests.get(host) ?? 0) / (10 * 60)).toBeLessThan(1.1)
})
