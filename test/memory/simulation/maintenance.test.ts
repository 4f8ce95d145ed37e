import { env } from 'node:process'
import { elect } from '@carillon/core'
import { RecordingLogger } from '@carillon/core/testing'
import type { Resource } from '@carillon/model'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { type DaemonOptions, daemons, type Hosts, runs, runWithRequests } from '../../support/memory/sites.ts'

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
async function start(names: readonly string[], options?: DaemonOptions): Promise<Hosts> {
  const hosts = daemons(seed, manifests, options)
  for (const name of names)
    await hosts.during(1000, hosts.start(name, name === 'w' ? runs([], { isWitness: true }) : undefined))
  return hosts
}

const announcing = (hosts: Hosts): readonly string[] => hosts.holders(address)

describe(`a sticky pair (CARILLON_SEED=${seed})`, () => {
  const sticky: DaemonOptions = { sticky: true }

  it.each([
    ['paused', false],
    ['paused and cut off', false],
    ['cut off', true],
  ])('an owner that was %s does not take the VIP back (client traffic: %s)', async (how, hasTraffic) => {
    const hosts = await start([first, second], sticky)
    const client = hosts.addClient([address])
    for (const [old, next] of [
      [first, second],
      [second, first],
    ] as const) {
      const resume = how.includes('paused') ? hosts.node(old).process?.pause() : undefined
      if (how.includes('cut')) hosts.network.partition([old])
      await (hasTraffic ? runWithRequests(hosts, client, 2000) : hosts.run(2000))
      hosts.network.heal()
      resume?.()
      await hosts.run(1500, () => expect(announcing(hosts)).toContain(next))
      expect(announcing(hosts)).toEqual([next])
    }
  })

  it('any frame shows which host was connected, and a standby that was cut off gets no VIP', async () => {
    const hosts = await start([first, second], sticky)
    const bystander = hosts.addClient(['10.9.2.2'])
    for (const _ of ['the owner is cut off', 'the same host, now the standby, is cut off']) {
      hosts.network.partition([first])
      await runWithRequests(hosts, bystander, 2000)
      hosts.network.heal()
      await runWithRequests(hosts, bystander, 3000)
      expect(announcing(hosts)).toEqual([second])
    }
  })
})

describe(`a witness (CARILLON_SEED=${seed})`, () => {
  it('does not disable --sticky', async () => {
    const hosts = await start(['w', second, first], { sticky: true })
    expect(announcing(hosts)).toEqual([second])
    expect(hosts.on(first).speaker.status().problems).toEqual([])
  })

  it('does not disable --spread', async () => {
    const hosts = await start(['w', second, first], { spread: true })
    expect(hosts.on(first).speaker.status().problems).toEqual([])
  })
})

describe(`the last member, with --when-isolated silent (CARILLON_SEED=${seed})`, () => {
  it.each([
    ['stop', 'stop', [first]],
    ['crash', 'stop', [first]],
    ['stop', 'crash', []],
  ] as const)('after %s and %s of its peers, the VIP is on %j', async (earlier, later, owners) => {
    const log = new RecordingLogger()
    const hosts = await start([first, second, 'w'], { whenIsolated: 'silent', log })
    await hosts[earlier](second)
    await hosts.run(1000)
    await hosts[later]('w')
    await hosts.run(2000)
    expect(announcing(hosts)).toEqual(owners)
    const resume = hosts.node(first).process?.pause()
    await hosts.run(2000)
    resume?.()
    await hosts.run(3000)
    expect(announcing(hosts)).toEqual(owners)
    expect(log.lines.some(({ message }) => message.includes('is isolated'))).toBe(owners.length === 0)
  })
})

describe(`a standby that receives nothing (CARILLON_SEED=${seed})`, () => {
  it.each([
    [['a', 'b'], 0, 1],
    [['a', 'b', 'c'], 0, 1],
    [['a', 'b'], 3, 0],
  ])('does not attract clients (hosts %j, %i known neighbours)', async (names, known, frames) => {
    const hosts = await start(names)
    const owner = electedAmong(...names)
    const standby = hosts.node(names.find(name => name !== owner) ?? '')
    const neighbours = Array.from({ length: known }, (_, i) => ({
      link: 1,
      address: `10.9.3.${i + 1}`,
      mac: `02:00:00:00:03:0${i}`,
      state: 'stale' as const,
    }))
    standby.machine.host.setNeighbours(neighbours)
    const client = hosts.addClient([address])
    hosts.network.impair({ cut: true }, ({ to }) => to === standby.name)
    await hosts.run(15_000)
    expect(hosts.on(standby.name).speaker.plan?.addresses.get(address)?.node).toBe(standby.name)
    expect(standby.holds(address)).toBe(frames > 0)
    const claims = client.claims.filter(({ host }) => host === standby.name)
    expect(claims).toHaveLength(frames)
    for (const { at } of claims)
      expect(client.claims.some(next => next.host === owner && next.at >= at && next.at < at + 5)).toBe(true)
  })
})
