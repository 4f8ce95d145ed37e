import { env } from 'node:process'
import { formatMac } from '@carillon/core'
import { RecordingLogger } from '@carillon/core/testing'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { type DaemonOptions, type Hosts, runs, runWithRequests } from '../../support/memory/sites.ts'
import { Site } from '../../support/simulator/site/site.ts'

const addresses = Array.from({ length: 8 }, (_, i) => `10.0.0.${i + 1}`)
const first = '10.0.0.1'
const seeds = env.CARILLON_SEED === undefined ? [1] : [Number(env.CARILLON_SEED)]

const minute = 60_000

/** Returns false to drop a frame that the host `from` sends. */
type FrameFilter = (frame: Uint8Array, from: string) => boolean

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

/** A node named `metallb` publishes no metadata and sends no messages, like a MetalLB speaker. */
const withoutMetadata: DaemonOptions = {
  opened: ({ cluster }) =>
    Object.assign(cluster ?? {}, { publish: undefined, send: undefined, takePart: undefined }),
}

/** Hosts whose ARP frames can be dropped without affecting gossip. */
async function form(names: readonly string[], { seed = 1, vips = addresses, sticky = false } = {}) {
  const manifests = [
    resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['10.0.0.0/24'] }),
    resource('metallb.io/v1beta1', 'L2Advertisement', 'web', {}),
    ...vips.map(address => service(address)),
  ]
  const log = new RecordingLogger()
  const hosts: Hosts = new Site(seed, environment =>
    runs(manifests, { sticky, log, ...(environment.name === 'metallb' && withoutMetadata) })(environment),
  )
  const macOf = (name: string): string =>
    formatMac(hosts.node(name).machine.host.interfaces()[0]?.mac ?? new Uint8Array())
  const reports = () => hosts.running.flatMap(name => hosts.on(name).speaker.faults.all())
  const segment = Object.assign(await hosts.form(names, 3000), {
    log,
    reports,
    passes: (() => true) as FrameFilter,
    owner(address: string) {
      const [name = '', ...others] = hosts.holders(address)
      expect([name !== '', others]).toEqual([true, []])
      return { name, mac: macOf(name) }
    },
    /** The failures that any node reports, as `address code node`. */
    faults: () =>
      [...new Set(reports().map(({ address, code, node }) => `${address} ${code} ${node}`))].sort(),
  })
  hosts.network.impair(
    { cut: true },
    ({ frame, from }) => frame !== undefined && !segment.passes(frame, from),
  )
  return segment
}

async function cluster(...names: readonly string[]) {
  const segment = await form(names)
  await segment.run(2 * minute)
  expect(segment.faults()).toEqual([])
  return segment
}

const ownersOf = (hosts: Hosts): readonly string[] => addresses.map(address => hosts.holders(address).join())

/** Whether each address has one owner, which is not this node. */
const haveLeft = (hosts: Hosts, name: string, vips = addresses): boolean =>
  vips.map(address => hosts.holders(address)).every(holders => holders.length === 1 && holders[0] !== name)

describe('an owner that is alive but whose ARP replies are lost', () => {
  it('reports the owner within seconds and fails its IPs over', async () => {
    const segment = await cluster('a', 'b', 'c')
    const { name } = segment.owner(first)
    segment.passes = withoutAnswers([name])
    // The first report moves all IPs of the owner, possibly before their own standby has probed them.
    await segment.until('the failure is reported', 6000, () =>
      segment.faults().some(fault => fault.endsWith(` silent ${name}`)),
    )
    await segment.until('the IPs fail over', 3000, () => haveLeft(segment, name))
    const client = segment.addClient(addresses)
    await runWithRequests(segment, client, 40)
    for (const address of addresses) expect(client.claimants(address)).toEqual([segment.owner(address).name])
    await segment.run(1000)
    expect(segment.faults()).toEqual([])
    const member = segment
      .on(name)
      .speaker.overview()
      .members.find(one => one.name === name)
    expect(member?.obstacles?.[0]?.message).toContain('its replies do not arrive')
  })

  it('fails sticky IPs over too, and the new owners keep them', async () => {
    const segment = await form(['a', 'b', 'c'], { sticky: true })
    await segment.run(2 * minute)
    const { name } = segment.owner(first)
    segment.passes = withoutAnswers([name])
    await segment.until('the IPs fail over', 10_000, () => haveLeft(segment, name))
    const owners = ownersOf(segment)
    segment.passes = () => true
    await segment.run(30 * minute)
    expect(ownersOf(segment)).toEqual(owners)
  })

  it('fails over even if the cluster has only one IP', async () => {
    const segment = await form(['a', 'b', 'c', 'd'], { vips: [first] })
    await segment.run(minute)
    const { name } = segment.owner(first)
    segment.passes = withoutAnswers([name])
    await segment.until('the IP fails over', 10_000, () => haveLeft(segment, name, [first]))
  })

  it('moves only the IP whose replies are lost', async () => {
    const segment = await cluster('a', 'b', 'c')
    const before = ownersOf(segment)
    const { name } = segment.owner(first)
    expect(before.filter(one => one === name).length).toBeGreaterThan(1)
    segment.passes = withoutAnswers([name], first)
    await segment.until('the IP fails over', 30_000, () => haveLeft(segment, name, [first]))
    await segment.run(minute)
    expect(ownersOf(segment).slice(1)).toEqual(before.slice(1))
    expect(segment.faults()).toEqual([])
  })

  it('reports the owner but does not fail over without a second monitoring node', async () => {
    const segment = await cluster('a', 'b')
    const before = ownersOf(segment)
    const { name } = segment.owner(first)
    segment.passes = withoutAnswers([name])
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
    const segment = await cluster('a', 'b', 'c')
    const before = ownersOf(segment)
    const { name } = segment.owner(first)
    segment.passes = withoutAnswers([name])
    await segment.until('the IP fails over', 10_000, () => haveLeft(segment, name, [first]))
    const returnMs = await segment.until(
      'the IP returns to the original owner',
      11 * minute,
      () => ownersOf(segment)[0] === name,
    )
    expect(returnMs).toBeGreaterThan(9 * minute)
    await segment.until('the IP fails over again', 8000, () => haveLeft(segment, name, [first]))
    segment.passes = () => true
    await segment.run(15 * minute)
    expect(segment.owner(first).name).not.toBe(name)
    await segment.run(10 * minute)
    expect(ownersOf(segment)).toEqual(before)
    expect(segment.faults()).toEqual([])
  })

  it('ownership stays stable if the replies of all nodes are lost', async () => {
    const segment = await cluster('a', 'b', 'c')
    segment.passes = withoutAnswers(segment.running)
    await segment.run(5 * minute)
    const owners = ownersOf(segment)
    expect(segment.faults().length).toBeGreaterThan(0)
    await segment.run(4 * minute)
    expect(ownersOf(segment)).toEqual(owners)
  })
})

it('unreachable owners, including MetalLB speakers, are reported but not replaced in a mixed cluster', async () => {
  const segment = await cluster('a', 'b', 'c', 'metallb')
  const before = ownersOf(segment)
  expect(new Set(before).size).toBe(segment.running.length)
  for (const name of ['a', 'metallb']) {
    const silent = addresses.filter((_, i) => before[i] === name).map(address => `${address} silent ${name}`)
    segment.passes = withoutAnswers([name])
    await segment.until(`${name} is reported`, 30_000, () => segment.faults().length === silent.length)
    expect(segment.faults()).toEqual(silent)
    await segment.run(2 * minute)
    expect(ownersOf(segment)).toEqual(before)
    segment.passes = () => true
    await segment.until('no failure is reported', 15_000, () => segment.faults().length === 0)
  }
})

it('a foreign device that answers for an IP is reported with its MAC address', async () => {
  const segment = await cluster('a', 'b', 'c')
  const { name } = segment.owner(first)
  const device = segment.network.machine('device')
  const mac = formatMac(device.connect('eth0', 'lan', first).mac)
  await segment.until('the failure is reported', 2 * minute, () => segment.faults().length > 0)
  expect(segment.faults()).toEqual([`${first} conflict ${name}`])
  await segment.run(1000)
  expect(segment.on('a').speaker.faults.all()[0]?.message).toContain(mac)
  device.crash()
  await segment.until('no failure is reported', minute, () => segment.faults().length === 0)
})

it('misdirected frames for an owner are reported until the problem ends', async () => {
  const segment = await cluster('a', 'b', 'c')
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
  const segment = await cluster('a', 'b')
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
  const segment = await cluster('a', 'b', 'c')
  const { mac, name } = segment.owner(first)
  const isDropped = withoutFramesTo(mac)
  let isLearned = false
  segment.passes = (frame, from) => {
    isLearned ||= from === name && frame[0] === 0xff
    return isLearned || isDropped(frame, from)
  }
  await segment.until('the owner broadcasts', 10_000, () => isLearned)
  await segment.run(minute)
  expect(segment.faults()).toEqual([])
})

it.each(seeds)(
  'an hour of node starts, stops and failures causes no false reports (CARILLON_SEED=%i)',

  async seed => {
    const segment = await form(['a', 'b', 'c', 'd'], { seed })
    const { random } = segment
    const found = new Set<string>()
    const collectReports = async (ms: number): Promise<void> => {
      for (const end = segment.clock.now() + ms; segment.clock.now() < end; await segment.run(500))
        for (const { foundBy, message } of segment.reports()) found.add(`${foundBy}: ${message}`)
    }
    for (let i = 0; i < 60; i++) {
      const name = segment.running[Math.floor(random() * 4)] ?? 'a'
      if (random() < 0.5) segment.crash(name)
      else await segment.stop(name)
      await collectReports(random() * 20_000)
      await segment.during(3000, segment.start(name))
      await collectReports(random() * 80_000)
    }
    expect([...found]).toEqual([])
    expect(
      segment.log.lines.filter(({ message }) => /answer|hear|isolated|announces no/.test(message)),
    ).toEqual([])
  },
)

it('an hour with 10 % frame loss causes no false reports', async () => {
  const segment = await cluster('a', 'b', 'c')
  const before = ownersOf(segment)
  segment.network.impair({ loss: 0.1 }, ({ frame }) => frame !== undefined)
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
  const segment = await form(['a', 'b', 'c'], { vips: many })
  const requests = new Map<Uint8Array, string>()
  segment.passes = (frame, from) => {
    const isGratuitous = String(frame.subarray(28, 32)) === String(frame.subarray(38, 42))
    if (frame[21] === 1 && !isGratuitous) requests.set(frame, from)
    return true
  }
  for (const perSecond of [2, 1.1]) {
    requests.clear()
    await segment.run(10 * minute)
    for (const name of segment.running)
      expect([...requests.values()].filter(from => from === name).length / (10 * 60)).toBeLessThan(perSecond)
    await segment.run(minute)
  }
})
