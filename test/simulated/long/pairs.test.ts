import { env } from 'node:process'
import { arp } from '@carillon/arp'
import { elect, type Resource } from '@carillon/core'
import { HostHealth } from '@carillon/host'
import { parseChecks } from '@carillon/host/checks'
import { vrrp } from '@carillon/vrrp'
import { describe, expect, it } from 'vitest'
import { ArpClient } from '../support/arp-client.ts'
import { resource } from '../support/resource.ts'
import { type HostOptions, SpeakerHosts, service } from '../support/speakers.ts'

const seed = Number(env.CARILLON_SEED ?? 1)
const address = '10.9.1.1'
const hostAddresses = { a: '10.9.0.1', b: '10.9.0.2' } as const
type Name = keyof typeof hostAddresses

const elected = elect(
  address,
  Object.keys(hostAddresses).map(node => ({ node })),
) as Name
const other: Name = elected === 'a' ? 'b' : 'a'

const manifests: readonly Resource[] = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['10.9.1.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'web', {}),
  service(address),
]

const flags = {
  'no flag': () => ({}),
  '--sticky': gossip => ({ sticky: gossip }),
  '--hold-down': () => ({ holdDownMs: 3000 }),
  '--spread': () => ({ spread: true }),
  '--vrrp': () => ({ announcers: [vrrp(arp(), { virtualRouterIds: [50, 99] })] }),
} as const satisfies Readonly<Record<string, HostOptions>>
type Flag = keyof typeof flags | '--check'
const all = Object.keys(flags) as readonly Flag[]

/** The flags of the standby and of the owner: every pair of election flags, and a health check on either host. */
const settings: readonly { readonly own: Flag; readonly others: Flag }[] = [
  ...all.flatMap(own => all.map(others => ({ own, others }))),
  { own: '--check', others: 'no flag' },
  { own: 'no flag', others: '--check' },
]

/** Two hosts with one VIP, and a client that sends ARP requests for the VIP continuously. */
class Pair implements AsyncDisposable {
  readonly hosts = new SpeakerHosts(seed, manifests, () => ({}))
  readonly #client: ArpClient
  readonly #flags: Readonly<Record<Name, Flag>>
  readonly #health = new Map<Name, HostHealth>()

  private constructor(hosts: SpeakerHosts, client: ArpClient, own: Readonly<Record<Name, Flag>>) {
    this.hosts = hosts
    this.#client = client
    this.#flags = own
  }

  /** Starts only the host `first`, so that it holds the VIP when the second host starts. */
  static async start(first: Name, own: Readonly<Record<Name, Flag>>): Promise<Pair> {
    const hosts = new SpeakerHosts(seed, manifests, () => ({}))
    const pair = new Pair(hosts, await ArpClient.join(hosts, [address]), own)
    await pair.up(first, 7000)
    return pair
  }

  async up(name: Name, ms = 8000): Promise<void> {
    const start = (own: HostOptions): Promise<unknown> =>
      this.hosts.start(name, gossip => ({ announcers: [arp()], ...own(gossip) }), {
        address: hostAddresses[name],
        join: Object.values(hostAddresses),
      })
    const flag = this.#flags[name]
    const starting =
      flag === '--check'
        ? this.#startCheck(name).then(health => start(() => ({ health })))
        : start(flags[flag])
    await this.#client.run(ms)
    await starting
  }

  /** Starts a TCP health check that always passes. */
  async #startCheck(name: Name): Promise<HostHealth> {
    const checks = parseChecks('tcp://127.0.0.1:80', 250).map(check => ({
      ...check,
      ask: async () => undefined,
    }))
    const health = new HostHealth({ clock: this.hosts.clock, checks })
    this.#health.set(name, health)
    await health.start()
    return health
  }

  /** Stops a host gracefully (`stop`) or abruptly (`kill`), then runs for `ms`. */
  async down(name: Name, how: 'stop' | 'kill', ms: number): Promise<void> {
    const ending = this.hosts[how](name)
    await this.#client.run(ms)
    await ending
    this.#health.get(name)?.[Symbol.dispose]()
  }

  run(ms: number): Promise<void> {
    return this.#client.run(ms)
  }

  /** Returns the hosts that answered for or announced the VIP from `since` on. */
  claimants(since: number): ReadonlySet<string> {
    return new Set(this.#client.claims.filter(({ at }) => at >= since).map(({ host }) => host))
  }

  /** The number of ARP requests that got no reply. The client sends one every 20 ms. */
  unanswered(since: number): number {
    return this.#client.unanswered.filter(at => at >= since).length
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const health of this.#health.values()) health[Symbol.dispose]()
    return this.hosts[Symbol.asyncDispose]()
  }
}

describe(`the standby of two hosts (CARILLON_SEED=${seed})`, () => {
  it.each(settings)(
    'a restarting standby never announces the VIP (standby: $own, owner: $others)',
    async ({ own, others }) => {
      await using pair = await Pair.start(elected, { [elected]: others, [other]: own } as Record<Name, Flag>)
      const since = pair.hosts.clock.now()
      await pair.up(other)
      for (const [how, ms] of [
        ['stop', 50],
        ['kill', 50],
        ['kill', 500],
        ['stop', 15_000],
        ['kill', 60_000],
      ] as const) {
        const downAt = pair.hosts.clock.now()
        await pair.down(other, how, ms)
        await pair.up(other)
        expect([how, ms, ...pair.claimants(since)]).toEqual([how, ms, elected])
        // The owner may pause for up to 100 ms when it loses its only peer. Clients keep their neighbour entries meanwhile.
        expect(pair.unanswered(downAt), `${how} for ${ms} ms`).toBeLessThanOrEqual(5)
      }
    },
  )

  it('a restarting sticky standby never announces the VIP, even if it would win the election', async () => {
    await using pair = await Pair.start(other, { a: '--sticky', b: '--sticky' })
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
      await using pair = await Pair.start(elected, { a: flag, b: flag })
      await pair.up(other)
      const { network, clock } = pair.hosts
      for (const ms of [150, 1000, 20_000]) {
        network.partition([pair.hosts.host(other).networkName])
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
    await using pair = await Pair.start(elected, { a: flag, b: flag })
    await pair.up(other)
    await pair.down(elected, 'kill', 5000)
    const since = pair.hosts.clock.now() - 4000
    expect([...pair.claimants(since)]).toEqual([other])
  })

  it.each([elected, other])(
    'the VIP keeps its owner and both hosts stay members when DHCP changes the address of %s',
    async name => {
      await using pair = await Pair.start(elected, { a: 'no flag', b: 'no flag' })
      await pair.up(other)
      const { hosts } = pair
      const since = hosts.clock.now()
      hosts.readdress(name, '10.9.0.77')
      await pair.run(5000)
      expect([...pair.claimants(since)]).toEqual([elected])
      for (const { gossip } of hosts.hosts.values()) {
        expect([...gossip.alive()].sort()).toEqual(['a', 'b'])
        expect(gossip.members().find(one => one.name === name)?.address).toBe('10.9.0.77:7946')
      }
    },
  )

  it('hosts that start together split the IPs, and no IP changes owner', async () => {
    const addresses = Array.from({ length: 8 }, (_, i) => `10.9.1.${i + 1}`)
    const services = addresses.map(one => service(one))
    await using hosts = new SpeakerHosts(seed, [...manifests.slice(0, 2), ...services], () => ({}))
    const client = await ArpClient.join(hosts, addresses)
    const starting = Object.entries(hostAddresses).map(([name, at]) =>
      hosts.start(name, () => ({ announcers: [arp()] }), { address: at, join: Object.values(hostAddresses) }),
    )
    await client.run(8000)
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
      await using pair = await Pair.start(first, { [first]: 'no flag', [second]: '--sticky' } as Record<
        Name,
        Flag
      >)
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
