import { env } from 'node:process'
import { arp } from '@carillon/arp'
import { elect, MemorySource, type Resource } from '@carillon/core'
import { describe, expect, it } from 'vitest'
import { ArpClient } from '../support/arp-client.ts'
import { resource } from '../support/resource.ts'
import { type HostOptions, SpeakerHosts, service } from '../support/speakers.ts'

const seed = Number(env.CARILLON_SEED ?? 1)
const address = '10.9.1.1'
const manifests: readonly Resource[] = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['10.9.1.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'web', {}),
  service(address),
]
const electedAmong = (...names: readonly string[]): string =>
  elect(
    address,
    names.map(node => ({ node })),
  ) as string
const first = electedAmong('a', 'b')
const second = first === 'a' ? 'b' : 'a'

/** Starts the hosts in turn. The host `w` is a witness without flags. */
async function start(names: readonly string[], options: HostOptions = () => ({})): Promise<SpeakerHosts> {
  const hosts = new SpeakerHosts(seed, manifests, gossip => ({ announcers: [arp()], ...options(gossip) }))
  for (const name of names) {
    const witness = name === 'w' ? () => ({ source: new MemorySource([]) }) : undefined
    await hosts.during(1000, hosts.start(name, witness, { canPause: true }))
  }
  return hosts
}

const announcing = ({ hosts }: SpeakerHosts): readonly string[] =>
  [...hosts.values()]
    .filter(({ speaker }) => speaker.announcements('layer2').length > 0)
    .map(({ name }) => name)

describe(`a sticky pair (CARILLON_SEED=${seed})`, () => {
  const sticky: HostOptions = gossip => ({ sticky: gossip })

  it.each([
    ['paused', false],
    ['paused and cut off', false],
    ['cut off', true],
  ])('an owner that was %s does not take the VIP back (client traffic: %s)', async (how, hasTraffic) => {
    await using hosts = await start([first, second], sticky)
    const client = await ArpClient.join(hosts, [address])
    for (const [old, next] of [
      [first, second],
      [second, first],
    ] as const) {
      const { freezer, networkName } = hosts.host(old)
      if (how.includes('paused')) freezer?.freeze()
      if (how.includes('cut')) hosts.network.partition([networkName])
      await (hasTraffic ? client : hosts).run(2000)
      hosts.network.heal()
      freezer?.thaw()
      await hosts.run(1500, () => expect(announcing(hosts)).toContain(next))
      expect(announcing(hosts)).toEqual([next])
    }
  })

  it('any frame shows which host was connected, and a standby that was cut off gets no VIP', async () => {
    await using hosts = await start([first, second], sticky)
    const bystander = await ArpClient.join(hosts, ['10.9.2.2'])
    for (const _ of ['the owner is cut off', 'the same host, now the standby, is cut off']) {
      hosts.network.partition([hosts.host(first).networkName])
      await bystander.run(2000)
      hosts.network.heal()
      await bystander.run(3000)
      expect(announcing(hosts)).toEqual([second])
    }
  })
})

describe(`a witness (CARILLON_SEED=${seed})`, () => {
  it('does not disable --sticky', async () => {
    await using hosts = await start(['w', second, first], gossip => ({ sticky: gossip }))
    expect(announcing(hosts)).toEqual([second])
    expect(hosts.host(first).speaker.status().problems).toEqual([])
  })

  it('does not disable --spread', async () => {
    await using hosts = await start(['w', second, first], () => ({ spread: true }))
    expect(hosts.host(first).speaker.status().problems).toEqual([])
  })
})

describe(`the last member, with --when-isolated silent (CARILLON_SEED=${seed})`, () => {
  it.each([
    ['stop', 'stop', [first]],
    ['kill', 'stop', [first]],
    ['stop', 'kill', []],
  ] as const)('after %s and %s of its peers, the VIP is on %j', async (earlier, later, owners) => {
    await using hosts = await start([first, second, 'w'], () => ({ whenIsolated: 'silent' }))
    await hosts[earlier](second)
    await hosts.run(1000)
    await hosts[later]('w')
    await hosts.run(2000)
    expect(announcing(hosts)).toEqual(owners)
    const { freezer, log } = hosts.host(first)
    freezer?.freeze()
    await hosts.run(2000)
    freezer?.thaw()
    await hosts.run(3000)
    expect(announcing(hosts)).toEqual(owners)
    expect(log.lines.some(({ message }) => message.includes('is isolated'))).toBe(owners.length === 0)
  })
})

describe(`a standby that receives nothing (CARILLON_SEED=${seed})`, () => {
  it.each([
    [['a', 'b'], 0, 2],
    [['a', 'b', 'c'], 0, 2],
    [['a', 'b'], 3, 0],
  ])('does not attract clients (hosts %j, %i known neighbours)', async (names, known, frames) => {
    await using hosts = await start(names)
    const owner = electedAmong(...names)
    const standby = hosts.host(names.find(name => name !== owner) ?? '')
    const neighbours = Array.from({ length: known }, (_, i) => ({
      link: standby.speaker.links.find(({ name }) => name === 'eth0')?.index ?? 0,
      address: `10.9.3.${i + 1}`,
      mac: `02:00:00:00:03:0${i}`,
      state: 'stale' as const,
    }))
    Object.assign(hosts.network.hostAt(standby.address) ?? {}, { neighbours: async () => neighbours })
    const client = await ArpClient.join(hosts, [address])
    for (const { networkName } of [...hosts.hosts.values(), { networkName: 'client' }])
      hosts.network.path(networkName, standby.networkName, { cut: true })
    await hosts.run(15_000)
    expect(announcing(hosts)).toContain(standby.name)
    const claims = client.claims.filter(({ host }) => host === standby.name)
    expect(claims).toHaveLength(frames)
    for (const { at } of claims)
      expect(client.claims.some(next => next.host === owner && next.at >= at && next.at < at + 5)).toBe(true)
  })
})
