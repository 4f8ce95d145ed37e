import { env } from 'node:process'
import {
  decodeNodeMetadata,
  encodeNodeMetadata,
  MemorySource,
  type NodeConditions,
  Speaker,
} from '@carillon/core'
import {
  FakeClock,
  MemoryNetwork,
  RecordingLogger,
  RecordingMetrics,
  seededRandom,
  settle,
} from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { detectionMs, FakeGossip, type FakeMember } from '../support/fake-gossip.ts'
import { resource } from '../support/resource.ts'

const count = Number(env.CARILLON_NODES ?? 1000)
const seeds = env.CARILLON_SEED === undefined ? [1] : [Number(env.CARILLON_SEED)]

/** Number of rounds, and of nodes that fail in each round. Half of those nodes are picked from the current owners. */
const rounds = 10
const victims = 30

/** Time from failure detection until another node announces the IP, in milliseconds. */
const failoverMs = 40

/** Ten IPs per family in each of two pools: `wide` is announced on all interfaces, `narrow` only on `eth1`. */
const addresses = Array.from({ length: 10 }, (_, i) => [
  `10.0.0.${i + 1}`,
  `10.0.1.${i + 1}`,
  `fd00::${i + 1}`,
  `fd01::${i + 1}`,
]).flat()
const isNarrow = (address: string): boolean => /^(10\.0\.1|fd01)/.test(address)

const services = addresses.map((address, i) =>
  resource(
    'v1',
    'Service',
    `web-${i}`,
    {
      type: 'LoadBalancer',
      ports: [{ port: 80 }],
      ipFamilies: [address.includes(':') ? 'IPv6' : 'IPv4'],
    },
    { 'metallb.io/loadBalancerIPs': address },
  ),
)
const metallb = 'metallb.io/v1beta1'
const pools = [
  resource(metallb, 'IPAddressPool', 'wide', { addresses: ['10.0.0.0/24', 'fd00::/64'] }),
  resource(metallb, 'IPAddressPool', 'narrow', { addresses: ['10.0.1.0/24', 'fd01::/64'] }),
  resource(metallb, 'L2Advertisement', 'wide', { ipAddressPools: ['wide'] }),
  resource(metallb, 'L2Advertisement', 'narrow', { ipAddressPools: ['narrow'], interfaces: ['eth1'] }),
]

/** Manifest versions. A host that missed the last rollout has only half of the Services. */
const versions = { newest: services, older: services.slice(0, services.length / 2) }
type Version = keyof typeof versions

/** The capabilities that a node can lose, with the conditions that it then publishes. */
const faults = {
  ipv4: { unable: { ipv4: 'no CAP_NET_RAW' }, without: {} },
  ipv6: { unable: { ipv6: 'no CAP_NET_RAW' }, without: {} },
  eth1: { unable: {}, without: { ipv4: new Set(['eth1']), ipv6: new Set(['eth1']) } },
  manifests: { unable: {}, without: {} },
  link: { unable: {}, without: {} },
} satisfies Record<string, NodeConditions>
type Fault = keyof typeof faults
const kinds = Object.keys(faults) as Fault[]
const healthy: NodeConditions = { unable: {}, without: {} }

interface Host {
  readonly member: FakeMember
  version: Version
  lost: Fault | undefined
}

/** Whether the host, in its current state, knows the address and is able to announce it. */
function canAnnounce({ lost, version }: Host, address: string): boolean {
  if (lost === 'link' || lost === (address.includes(':') ? 'ipv6' : 'ipv4')) return false
  if (lost === 'eth1' && isNarrow(address)) return false
  return versions[version].some((_, i) => addresses[i] === address)
}

/**
 * A large cluster in which only four hosts run a real speaker, two per manifest version. Their plans stand in
 * for every host with the same version. The remaining hosts only publish node metadata, as their speakers
 * would.
 */
class Simulation implements AsyncDisposable {
  readonly clock = new FakeClock()
  readonly random: () => number
  readonly hosts: Host[] = []
  readonly #gossip: FakeGossip
  readonly #network: MemoryNetwork
  readonly #speakers: Record<Version, Speaker[]> = { newest: [], older: [] }
  readonly #speakerMembers: Record<Version, FakeMember[]> = { newest: [], older: [] }

  constructor(seed: number) {
    this.random = seededRandom(seed)
    this.#gossip = new FakeGossip(this.clock, this.random)
    this.#network = new MemoryNetwork({ clock: this.clock, random: this.random })
  }

  async start(): Promise<void> {
    const started: Promise<void>[] = []
    for (const version of ['newest', 'older', 'newest', 'older'] as const)
      started.push(this.#startSpeaker(version))
    await this.run(1100)
    await Promise.all(started)
    while (this.hosts.length < count) {
      const member = this.#gossip.join(`node-${this.hosts.length}`)
      const host: Host = { member, version: 'newest', lost: undefined }
      this.hosts.push(host)
      this.#publish(host, healthy)
    }
    await this.run(failoverMs)
  }

  #startSpeaker(version: Version): Promise<void> {
    const { clock, random, hosts } = this
    const node = `node-${hosts.length}`
    const member = this.#gossip.join(node)
    hosts.push({ member, version, lost: undefined })
    const speaker = new Speaker({
      node,
      source: new MemorySource([...pools, ...versions[version]]),
      membership: member,
      announcers: [],
      clock,
      network: this.#network.host(node, `10.9.0.${hosts.length}`),
      log: new RecordingLogger(),
      metrics: new RecordingMetrics(),
      random,
      version: '0.0.0',
      standalone: true,
    })
    this.#speakers[version].push(speaker)
    this.#speakerMembers[version].push(member)
    return speaker.start()
  }

  /** The hosts that can fail. The four hosts with real speakers never do. */
  get fallible(): readonly Host[] {
    return this.hosts.slice(4)
  }

  #publish({ member, version }: Host, conditions: NodeConditions): void {
    const [speakerMember] = this.#speakerMembers[version]
    const knows = decodeNodeMetadata(speakerMember?.record.meta)?.knows
    if (!speakerMember || knows === undefined)
      throw new TypeError(`no speaker has published the hash of the ${version} manifests`)
    member.publish(encodeNodeMetadata({ ...conditions, knows }))
    // A real speaker with the same manifests answers requests for this host's election config.
    member.delegate = speakerMember
  }

  inject(host: Host, fault: Fault): void {
    host.lost = fault
    if (fault === 'manifests') host.version = 'older'
    if (fault === 'link') this.#gossip.cut(host.member)
    else this.#publish(host, faults[fault])
  }

  recover(host: Host): void {
    const { lost } = host
    host.lost = undefined
    host.version = 'newest'
    if (lost !== 'link') {
      this.#publish(host, healthy)
      return
    }
    // A rejoining node has the lowest priority until it has rediscovered its peers.
    this.#publish(host, { ...healthy, last: true })
    this.#gossip.heal(host.member)
    this.clock.after(20, () => {
      if (host.lost === undefined) this.#publish(host, healthy)
    })
  }

  /** Returns the reachable hosts that announce each address, and asserts that speakers with the same manifests agree. */
  answering(): ReadonlyMap<string, readonly Host[]> {
    const found = new Map<string, Host[]>(addresses.map(address => [address, []]))
    for (const host of this.hosts) {
      if (host.lost === 'link') continue
      const { name } = host.member
      const [own = [], ...others] = this.#speakers[host.version].map(({ plan }) =>
        (plan?.advertisementsFor(name, 'one') ?? []).map(({ address }) => address),
      )
      for (const other of others) expect(other).toEqual(own)
      for (const address of own) found.get(address)?.push(host)
    }
    return found
  }

  async run(ms: number): Promise<void> {
    for (const end = this.clock.now() + ms; this.clock.now() < end; this.clock.advance(1)) await settle()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const speaker of [...this.#speakers.newest, ...this.#speakers.older])
      await speaker[Symbol.asyncDispose]()
  }
}

it.each(seeds)(
  `exactly one capable node of ${count} announces each IP, whichever capabilities nodes lose (CARILLON_SEED=%i)`,
  async seed => {
    await using simulation = new Simulation(seed)
    await simulation.start()
    const { random, fallible } = simulation
    const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T
    const injected = new Set<Fault>()
    for (let round = 0; round < rounds; round++) {
      const owners = [...simulation.answering().values()].flat().filter(host => fallible.includes(host))
      for (const host of fallible) if (host.lost !== undefined && random() < 0.5) simulation.recover(host)
      for (let i = 0; i < victims; i++) {
        const host = pick(i % 2 === 0 && owners.length > 0 ? owners : fallible)
        if (host.lost !== undefined) continue
        const fault = pick(kinds)
        if (owners.includes(host)) injected.add(fault)
        simulation.inject(host, fault)
      }
      await simulation.run(detectionMs + failoverMs)
      for (const [address, hosts] of simulation.answering()) {
        const seen = `round ${round}, ${address}: ${hosts.map(({ member, lost }) => `${member.name} without ${lost}`)}`
        expect(hosts, seen).toHaveLength(1)
        expect(
          hosts.every(host => canAnnounce(host, address)),
          seen,
        ).toBe(true)
      }
    }
    expect([...injected].sort()).toEqual([...kinds].sort())
  },
)
