import { env } from 'node:process'
import { arp } from '@carillon/arp'
import { elect } from '@carillon/core'
import { HostHealth } from '@carillon/host'
import { parseChecks } from '@carillon/host/checks'
import type { Resource } from '@carillon/model'
import { vrrp } from '@carillon/vrrp'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { type DaemonOptions, daemons, runs, runWithRequests } from '../../support/memory/sites.ts'

const seed = Number(env.CARILLON_SEED ?? 1)
const address = '10.9.1.1'
const names = ['a', 'b'] as const
type Name = (typeof names)[number]

const elected = elect(
  address,
  names.map(node => ({ node })),
) as Name
const other: Name = elected === 'a' ? 'b' : 'a'

const manifests: readonly Resource[] = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['10.9.1.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'web', {}),
  service(address),
]

const flags = {
  'no flag': {},
  '--sticky': { sticky: true },
  '--hold-down': { holdDownMs: 3000 },
  '--spread': { spread: true },
  '--vrrp': { announcers: [vrrp(arp(), { virtualRouterIds: [50, 99] })] },
} as const satisfies Readonly<Record<string, DaemonOptions>>
type Flag = keyof typeof flags | '--check'
const all = Object.keys(flags) as readonly Flag[]

/** The flags of the standby and of the owner: every pair of election flags, and a health check on either host. */
const settings: readonly { readonly own: Flag; readonly others: Flag }[] = [
  ...all.flatMap(own => all.map(others => ({ own, others }))),
  { own: '--check', others: 'no flag' },
  { own: 'no flag', others: '--check' },
]

/** Two hosts with one VIP, and a client that sends ARP requests for the VIP continuously. */
class Pair {
  readonly hosts = daemons(seed, manifests)
  /** The number of ARP requests that got no reply. The client sends one every 20 ms. */
  unanswered = 0
  readonly #client = this.hosts.addClient([address])
  readonly #flags: Readonly<Record<Name, Flag>>

  private constructor(own: Readonly<Record<Name, Flag>>) {
    this.#flags = own
    for (const name of names) this.hosts.node(name)
  }

  /** Starts only the host `first`, so that it holds the VIP when the second host starts. */
  static async start(first: Name, own: Readonly<Record<Name, Flag>>): Promise<Pair> {
    const pair = new Pair(own)
    await pair.up(first, 7000)
    return pair
  }

  async up(name: Name, ms = 8000): Promise<void> {
    const flag = this.#flags[name]
    const checks = parseChecks('tcp://127.0.0.1:80', 250).map(check => ({
      ...check,
      ask: async () => undefined,
    }))
    const started = this.hosts.start(name, environment => {
      const options =
        flag === '--check' ? { health: new HostHealth({ ...environment, checks }) } : flags[flag]
      return runs(manifests, options)(environment)
    })
    await Promise.all([started, this.run(ms)])
  }

  /** Stops a host gracefully (`stop`) or abruptly (`kill`), then runs for `ms`. */
  async down(name: Name, how: 'stop' | 'kill', ms: number): Promise<void> {
    const node = this.hosts.node(name)
    if (how === 'kill') this.hosts.crash(name)
    else for (void node.stop(); node.process;) await this.run(20)
    await this.run(ms)
  }

  async run(ms: number): Promise<void> {
    this.unanswered += await runWithRequests(this.hosts, this.#client, ms)
  }

  /** Returns the hosts that answered for or announced the VIP from `since` on. */
  claimants(since: number): readonly string[] {
    return this.#client.claimants(address, this.hosts.clock.now() - since)
  }
}

describe(`the standby of two hosts (CARILLON_SEED=${seed})`, () => {
  it.each(settings)(
    'a restarting standby never announces the VIP (standby: $own, owner: $others)',
    async ({ own, others }) => {
      const pair = await Pair.start(elected, { [elected]: others, [other]: own } as Record<Name, Flag>)
      const since = pair.hosts.clock.now()
      await pair.up(other)
      for (const [how, ms] of [
        ['stop', 50],
        ['kill', 50],
        ['kill', 500],
        ['stop', 15_000],
        ['kill', 60_000],
      ] as const) {
        pair.unanswered = 0
        await pair.down(other, how, ms)
        await pair.up(other)
        expect([how, ms, ...pair.claimants(since)]).toEqual([how, ms, elected])
        // The owner may pause for up to 100 ms when it loses its only peer. Clients keep their neighbour entries meanwhile.
        expect(pair.unanswered, `${how} for ${ms} ms`).toBeLessThanOrEqual(5)
      }
    },
  )

  it('a restarting sticky standby never announces the VIP, even if it would win the election', async () => {
    const pair = await Pair.start(other, { a: '--sticky', b: '--sticky' })
    const since = pair.hosts.clock.now()
    await pair.up(elected)
    for (const [how, ms] of [
      ['stop', 500],
      ['kill', 15_000],
    ] as const) {
      await pair.down(elected, how, ms)
      await pair.up(elected)
      expect([how, ms, ...pair.claimants(since)]).toEqual([how, ms, other])
    }
  })

  it.each(all)(
    'a standby does not announce the VIP after a network partition heals, both hosts with %s',
    async flag => {
      const pair = await Pair.start(elected, { a: flag, b: flag })
      await pair.up(other)
      const { network, clock } = pair.hosts
      for (const ms of [150, 1000, 20_000]) {
        network.partition([other])
        await pair.run(ms)
        const since = clock.now()
        network.heal()
        await pair.run(8000)

        expect([ms, ...pair.claimants(since)]).toEqual([ms, elected])
      }
    },
  )
})

describe(`two hosts (CARILLON_SEED=${seed})`, () => {
  it.each(all)('the VIP fails over to the standby when the owner fails, both hosts with %s', async flag => {
    const pair = await Pair.start(elected, { a: flag, b: flag })
    await pair.up(other)
    await pair.down(elected, 'kill', 5000)
    const since = pair.hosts.clock.now() - 4000
    expect([...pair.claimants(since)]).toEqual([other])
  })

  it.each([elected, other])(
    'the VIP keeps its owner and both hosts stay members when DHCP changes the address of %s',
    async name => {
      const pair = await Pair.start(elected, { a: 'no flag', b: 'no flag' })
      await pair.up(other)
      const { hosts } = pair
      const since = hosts.clock.now()
      hosts.node(name).machine.connect('eth0', 'lan', '10.9.0.77/16')
      await pair.run(5000)
      expect([...pair.claimants(since)]).toEqual([elected])
      for (const { cluster } of names.map(each => hosts.on(each))) {
        expect([...(cluster?.alive() ?? [])].sort()).toEqual(['a', 'b'])
        expect(cluster?.members().find(one => one.name === name)?.address).toBe('10.9.0.77:7946')
      }
    },
  )

  it('hosts that start together split the IPs, and no IP changes owner', async () => {
    const addresses = Array.from({ length: 8 }, (_, i) => `10.9.1.${i + 1}`)
    const services = addresses.map(one => service(one))
    const hosts = daemons(seed, [...manifests.slice(0, 2), ...services])
    const client = hosts.addClient(addresses)
    for (const name of names) hosts.node(name)
    const starting = names.map(name => hosts.start(name))
    await runWithRequests(hosts, client, 8000)
    await Promise.all(starting)
    const owners = new Map(addresses.map(one => [one, new Set<string>()]))
    for (const { address: one, host } of client.claims) owners.get(one)?.add(host)
    expect([...owners.values()].map(({ size }) => size)).toEqual(addresses.map(() => 1))
    expect(new Set([...owners.values()].flatMap(names => [...names])).size).toBe(2)
  })

  it('the elected host holds the VIP if only one of the hosts is sticky', async () => {
    for (const [first, second] of [
      [elected, other],
      [other, elected],
    ] as const) {
      const pair = await Pair.start(first, { [first]: 'no flag', [second]: '--sticky' } as Record<Name, Flag>)
      await pair.up(second)
      const since = pair.hosts.clock.now()
      await pair.run(2000)
      expect([...pair.claimants(since)]).toEqual([elected])
      await pair.down(first, 'kill', 10_000)
      await pair.up(first)
      const later = pair.hosts.clock.now()
      await pair.run(2000)
      expect([...pair.claimants(later)]).toEqual([elected])
    }
  })
})
