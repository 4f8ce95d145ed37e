import { MemorySource, type SourceEvents } from '@carillon/core'
import { Lease } from '@carillon/dhcp'
import { type DhcpServerOptions, MemoryDhcpServer } from '@carillon/dhcp/testing'
import {
  Allocator,
  type Assignment,
  ConfigParser,
  parseResource,
  type Resource,
  type Snapshot,
} from '@carillon/model'
import { parseAddress } from '@carillon/runtime'
import {
  FakeClock,
  type MemoryHost,
  MemoryNetwork,
  RecordingLogger,
  seededRandom,
} from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { DhcpAddresses } from '../controller/dhcp-addresses.ts'
import { readLeases } from '../source/dhcp-lease-reports.ts'
import { ServiceDhcpLeases } from './service-dhcp-leases.ts'

const second = 1000
const minute = 60 * second
const addresses = Array.from({ length: 20 }, (_, i) => `10.0.0.${100 + i}`)

const nothing = { services: new Map() }

const pool = {
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: {
    name: 'lan',
    namespace: 'metallb-system',
    annotations: { 'carillon.io/addresses-from': 'dhcp' },
  },
  spec: { addresses: ['10.0.0.100-10.0.0.119', 'fd00::100-fd00::1ff'] },
}

/** A speaker's connection to the API server. */
interface Speaker {
  readonly leases: ServiceDhcpLeases
  readonly events: EventEmitter<SourceEvents>
  seen: Snapshot
}

/** Speakers, a controller and a DHCP server with one-minute leases, connected by a fake API server. */
class Cluster {
  readonly clock = new FakeClock(new Date('2026-01-01'))
  readonly random = seededRandom(1)
  readonly network = new MemoryNetwork({ clock: this.clock, random: this.random })
  readonly speakers = new Map<string, Speaker>()
  readonly hosts = new Map<string, MemoryHost>()
  readonly reports = new Map<string, readonly string[]>()
  readonly warnings = new Set<string>()
  readonly #allocator = new Allocator()
  readonly #leased = new DhcpAddresses()
  readonly #parser = new ConfigParser()
  #assignments: ReadonlyMap<string, Assignment> = new Map()
  /** The annotations of each Service, by name. */
  readonly #services = new Map<string, Readonly<Record<string, string>>>()
  #writing = false
  isApiDown = false
  pool = pool
  #isIpv6 = false
  server!: MemoryDhcpServer

  static async build(
    services: readonly string[],
    options: Partial<DhcpServerOptions> = {},
  ): Promise<Cluster> {
    const cluster = new Cluster()
    cluster.network.setDefaultPath({ delayMs: 1, jitterMs: 1 })
    const { clock } = cluster
    cluster.#isIpv6 = options.pool?.[0]?.includes(':') ?? false
    const network = cluster.host('server')
    const isUsed = (address: string): boolean => Object.values(cluster.addresses()).includes(address)
    const own = { network, clock, address: '10.0.0.1', pool: addresses, leaseTime: 60 }
    cluster.server = await MemoryDhcpServer.open({ ...own, isUsed, ...options })
    for (const name of services) cluster.#services.set(name, {})
    for (const node of ['a', 'b', 'c']) cluster.start(node)
    cluster.changed()
    return cluster
  }

  add(service: string, annotations: Readonly<Record<string, string>> = {}): void {
    this.#services.set(service, annotations)
    this.changed()
  }

  host(name: string) {
    const host = this.network.host(name)
    const address = `fe80::${this.network.hostsOn('lan').length + 1}`
    host.setLink({
      name: 'eth0',
      addresses: [{ address, prefixLength: 64, scope: 'link', usable: true }],
    })
    host.setDefaultLink('eth0')
    return host
  }

  /** Adds a host that replies to every ARP probe for an address. */
  async device(name: string, address: string): Promise<void> {
    const host = this.host(name)
    const { mac = new Uint8Array() } = host.interfaces()[0] ?? {}
    const bytes = parseAddress(address)
    const frames = await host.frames(1, 0x0806)
    frames.receive(probe => {
      if (!Buffer.from(bytes).equals(probe.subarray(38))) return
      const [asker, type] = [probe.subarray(6, 12), probe.subarray(12, 21)]
      frames.send(Uint8Array.of(...asker, ...mac, ...type, 2, ...mac, ...bytes, ...asker, 0, 0, 0, 0))
    })
  }

  start(node: string): void {
    const { clock, random } = this
    const network = this.host(node)
    this.hosts.set(node, network)
    const events = new EventEmitter<SourceEvents>()
    const speaker: Speaker = {
      events,
      seen: this.#snapshot(),
      leases: new ServiceDhcpLeases({
        node,
        source: { events, current: () => speaker.seen },
        network,
        clock,
        random,
        log: new RecordingLogger(),
        links: () => [],
        report: texts => {
          if (this.reports.get(node)?.join() === texts.join()) return
          this.reports.set(node, texts)
          this.changed()
        },
        warn: (service, message) => this.warnings.add(`${service.metadata.name}: ${message}`),
      }),
    }
    this.speakers.set(node, speaker)
    speaker.leases.start()
  }

  /** Its report remains as long as its Pod exists. */
  async kill(node: string): Promise<void> {
    await this.speakers.get(node)?.leases[Symbol.asyncDispose]()
    this.speakers.delete(node)
    this.network.remove(node)
  }

  /** The speaker that currently holds the most leases. */
  leader(): string {
    const count = (node: string): number => this.speakers.get(node)?.leases.status().length ?? 0
    return [...this.speakers.keys()].toSorted((a, b) => count(b) - count(a))[0] ?? ''
  }

  #snapshot(): Snapshot {
    const services = [...this.#services].map(([name, annotations], i) => {
      const { pool, addresses = [] } = this.#assignments.get(`default/${name}`) ?? {}
      return {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          name,
          namespace: 'default',
          annotations: {
            ...annotations,
            ...(pool !== undefined && { 'metallb.io/ip-allocated-from-pool': pool }),
          },
        },
        spec: {
          type: 'LoadBalancer',
          clusterIPs: [this.#isIpv6 ? 'fd96::1' : '10.96.0.1'],
          ipFamilies: [this.#isIpv6 ? 'IPv6' : 'IPv4'],
          ports: [{ port: 80 + i }],
        },
        status: { loadBalancer: { ingress: addresses.map(ip => ({ ip })) } },
      }
    })
    const resources = [this.pool, ...services].map(object => parseResource(object)?.resource as Resource)
    const leases = [...this.reports].flatMap(([node, texts]) => readLeases(node, texts.join(', ')))
    return { ...new MemorySource(resources).current(), leases }
  }

  /** The controller allocates, and the speakers see the result a moment later. */
  changed(): void {
    if (this.#writing || this.isApiDown) return
    this.#writing = true
    this.clock.after(20, () => {
      this.#writing = false
      if (this.isApiDown) return
      const snapshot = this.#snapshot()
      const { services, namespaces } = snapshot
      const { config } = this.#parser.parse(snapshot)
      const fetchedAddresses = this.#leased.update(snapshot, config.pools, nothing)
      const allocation = this.#allocator.update({ services, namespaces, config, fetchedAddresses })
      this.#assignments = new Map(allocation.services)
      const next = this.#snapshot()
      for (const speaker of this.speakers.values()) {
        speaker.seen = next
        speaker.events.emit('snapshot:changed', next)
      }
      if (allocation.changed.length > 0) this.changed()
    })
  }

  addresses(): Readonly<Record<string, string>> {
    return Object.fromEntries(
      [...this.#services.keys()].map(name => [
        name,
        this.#assignments.get(`default/${name}`)?.addresses.join() ?? '',
      ]),
    )
  }

  reason(name: string): string {
    return this.#assignments.get(`default/${name}`)?.reason?.message ?? ''
  }

  pass(ms: number): Promise<void> {
    return this.clock.advanceAsync(ms)
  }
}

it('Services keep their IPs for an hour while speakers fail and the server goes down and loses its leases', async () => {
  const names = ['api', 'mail', 'web']
  const cluster = await Cluster.build(names)
  await cluster.pass(10 * second)
  const before = cluster.addresses()
  expect(new Set(Object.values(before)).size).toBe(3)
  expect(addresses).toEqual(expect.arrayContaining(Object.values(before)))
  const { clock, random } = cluster
  for (let i = 0; i < 60; i++) {
    const leader = cluster.leader()
    await cluster.kill(leader)
    cluster.server.isOff = i % 7 === 3
    cluster.isApiDown = i % 5 === 2
    await cluster.pass(10 * second)
    if (cluster.server.isOff) cluster.server.forget()
    cluster.server.isOff = false
    cluster.start(leader)
    // Another DHCP client on the network also requests addresses.
    const device = await Lease.open({
      identifier: `phone-${i}`,
      network: cluster.host(`phone-${i}`),
      clock,
      random,
    })
    await cluster.pass(25 * second)
    expect([i, cluster.addresses()]).toEqual([i, before])
    expect(Object.values(before)).not.toContain(device.current?.address)
    await device.close()
    cluster.network.remove(`phone-${i}`)
    cluster.isApiDown = false
    cluster.changed()
    await cluster.pass(25 * second)
    expect([i, cluster.addresses()]).toEqual([i, before])
  }
})

it('one speaker holds the lease of a Service as long as it runs', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(minute)
  const leasing = () =>
    [...cluster.speakers].flatMap(([node, { leases }]) => (leases.status().length > 0 ? node : []))
  const [first = '', ...others] = leasing()
  expect(others).toEqual([])
  await cluster.pass(10 * minute)
  expect(leasing()).toEqual([first])
})

it('a Service is warned, loses its IP when the lease expires, and gets it back later', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const { web = '' } = cluster.addresses()
  cluster.server.isOff = true
  await cluster.pass(2 * minute)
  expect(cluster.addresses()).toEqual({ web: '' })
  expect([...cluster.warnings][0]).toMatch(
    `web: no DHCP server renews the lease of ${web}: the Service loses it at 2026-01-01T00:01:`,
  )
  expect(cluster.reason('web')).toMatch(
    /waits for an IPv4 address of pool "lan" from a DHCP server: no lease was offered/,
  )
  cluster.server.isOff = false
  await cluster.pass(2 * minute)
  expect(cluster.addresses()).toEqual({ web })
})

it.each([
  ['a minute', 60],
  ['an hour', 3600],
  ['a day', 86_400],
])('Events and status warn throughout the last eighth of a lease of %s', async (_, leaseTime) => {
  const cluster = await Cluster.build(['web'], { leaseTime })
  const { clock, speakers, warnings } = cluster
  const passUntil = (fraction: number) => cluster.pass(fraction * leaseTime * second - clock.now())
  await cluster.pass(10 * second)
  const { web } = cluster.addresses()
  cluster.server.isOff = true
  await passUntil(3 / 4)
  expect([...warnings]).toEqual([])
  await passUntil(7 / 8)
  expect([...warnings]).toEqual([expect.stringContaining(`no DHCP server renews the lease of ${web}`)])
  // Speakers take the overdue lease over from each other, more often as the expiry approaches.
  for (const fraction of [0.9, 0.94, 0.96, 0.99]) {
    await passUntil(fraction)
    const holders = [...speakers.values()].flatMap(({ leases }) => leases.status()).filter(s => s.address)
    expect(holders, `at ${fraction}`).toMatchObject([{ address: web, failing: true }])
  }
})

it('a Service gets no warning when a speaker takes its lease over and the server replies', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const before = cluster.addresses()
  await cluster.kill(cluster.leader())
  await cluster.pass(2 * minute)
  expect([cluster.addresses(), [...cluster.warnings]]).toEqual([before, []])
})

it("a new Service does not get another Service's IP from a server that lost its leases", async () => {
  const cluster = await Cluster.build(['web'], { isUsed: () => false })
  await cluster.pass(10 * second)
  const { web } = cluster.addresses()
  cluster.server.forget()
  for (const name of ['a', 'b', 'c', 'd']) cluster.add(name)
  await cluster.pass(5 * minute)
  const after = cluster.addresses()
  expect(after.web).toBe(web)
  expect(new Set(Object.values(after)).size).toBe(5)
})

it.each([
  ['IPv4', { pool: addresses.slice(0, 5) }],
  [
    'IPv6',
    {
      address: '000300010200000000fe',
      pool: ['fd00::100', 'fd00::101', 'fd00::102', 'fd00::103', 'fd00::104'],
    },
  ],
])(
  'a server that lost its leases and offers the %s IP of a Service gets that lease renewed',
  async (_, options) => {
    // The server has only a few of the pool's addresses, so it cannot grant every request.
    const cluster = await Cluster.build(['web'], { isUsed: () => false, ...options })
    await cluster.pass(5 * second)
    const { web = '' } = cluster.addresses()
    expect(web).toBe(options.pool[0])
    cluster.server.forget()
    for (const name of ['a', 'b', 'c', 'd']) cluster.add(name)
    await cluster.pass(3 * second)
    expect([cluster.addresses().web, cluster.server.leased]).toEqual([web, expect.arrayContaining([web])])
    await cluster.pass(20 * second)
    const after = cluster.addresses()
    expect([after.web, ...Object.values(after).toSorted()]).toEqual([web, ...options.pool])
  },
)

it('a Service gets another IP if the server leases its IP to another client', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const { web = '' } = cluster.addresses()
  cluster.server.giveAway(web)
  await cluster.pass(minute)
  const { web: after } = cluster.addresses()
  expect([after === web, addresses.includes(after ?? '')]).toEqual([false, true])
  await cluster.pass(5 * minute)
  expect(cluster.addresses()).toEqual({ web: after })
})

it('Services that share an address share the lease', async () => {
  const cluster = await Cluster.build([])
  for (const name of ['tcp', 'udp']) cluster.add(name, { 'metallb.io/allow-shared-ip': 'dns' })
  await cluster.pass(5 * minute)
  const { tcp, udp } = cluster.addresses()
  expect([tcp, cluster.server.leased]).toEqual([udp, [tcp]])
})

it('a pool of IPv6 addresses leases by DHCPv6', async () => {
  const cluster = await Cluster.build(['mail', 'web'], {
    address: '000300010200000000fe',
    pool: ['fd00::100', 'fd00::101', 'fd00::102'],
  })
  await cluster.pass(10 * second)
  const before = cluster.addresses()
  expect(Object.values(before)).toEqual(Array(2).fill(expect.stringMatching(/^fd00::10[0-2]$/)))
  await cluster.kill(cluster.leader())
  await cluster.pass(10 * minute)
  expect(cluster.addresses()).toEqual(before)
  expect(cluster.server.leased).toHaveLength(2)
})

it('a Service with several addresses has a lease for each', async () => {
  const cluster = await Cluster.build([])
  cluster.add('web', { 'carillon.io/addresses': '3' })
  await cluster.pass(10 * second)
  const { web = '' } = cluster.addresses()
  expect(new Set(web.split(',')).size).toBe(3)
  await cluster.kill(cluster.leader())
  cluster.server.forget()
  await cluster.pass(10 * minute)
  expect(cluster.addresses()).toEqual({ web })
  expect(cluster.server.leased.toSorted()).toEqual(web.split(',').toSorted())
})

it('a Service leases its requested IP, also with the legacy annotation', async () => {
  const cluster = await Cluster.build([])
  cluster.add('new', { 'metallb.io/loadBalancerIPs': '10.0.0.117' })
  cluster.add('old', { 'metallb.universe.tf/loadBalancerIPs': '10.0.0.118' })
  await cluster.pass(10 * second)
  expect(cluster.addresses()).toEqual({ new: '10.0.0.117', old: '10.0.0.118' })
})

it('a Service never gets an IP that a device uses', async () => {
  const cluster = await Cluster.build([], { pool: addresses.slice(0, 2), isUsed: () => false })
  await cluster.device('printer', '10.0.0.100')
  cluster.add('web')
  const seen = new Set<string | undefined>()
  for (let i = 0; i < 60; i++) {
    await cluster.pass(second / 2)
    seen.add(cluster.addresses().web)
  }
  expect([...seen]).toEqual(['', '10.0.0.101'])
})

it('a speaker that takes over a lease does not decline the IP that another node announces', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const before = cluster.addresses()
  await cluster.device('announcer', before.web ?? '')
  await cluster.kill(cluster.leader())
  await cluster.pass(5 * minute)
  expect([cluster.addresses(), cluster.server.leased]).toEqual([before, [before.web]])
})

it.each([
  ['keeps its IP', false],
  ['gets another IP if a device has taken the old one', true],
])('after all speakers were down until the lease expired, a Service %s', async (_, isTaken) => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const { web = '' } = cluster.addresses()
  for (const node of ['a', 'b', 'c']) await cluster.kill(node)
  await cluster.pass(5 * minute)
  if (isTaken) await cluster.device('printer', web)
  cluster.start('a')
  await cluster.pass(minute)
  const after = cluster.addresses().web ?? ''
  expect([after !== web, addresses.includes(after)]).toEqual([isTaken, true])
})

it('a Service keeps its IP when the node that renews the lease is moved to another network', async () => {
  const cluster = await Cluster.build(['web'])
  await cluster.pass(10 * second)
  const before = cluster.addresses()
  const network = cluster.host('router')
  network.setLink({ name: 'eth0', segment: 'other' })
  await MemoryDhcpServer.open({
    network,
    clock: cluster.clock,
    address: '10.9.0.1',
    pool: ['10.9.0.50'],
    leaseTime: 60,
  })
  const own = { address: '10.9.0.11', prefixLength: 24, scope: 'global', usable: true } as const
  cluster.hosts.get(cluster.leader())?.setLink({ name: 'eth0', segment: 'other', addresses: [own] })
  await cluster.pass(5 * minute)
  expect(cluster.addresses()).toEqual(before)
})

it('Services follow a new router once the pool names its subnet, before the old lease expires', async () => {
  const cluster = await Cluster.build(['web'], { leaseTime: 86_400 })
  const renumber = (subnet: string): void => {
    for (const [i, host] of [...cluster.hosts.values()].entries())
      host.setLink({
        name: 'eth0',
        addresses: [{ address: `${subnet}.1${i}`, prefixLength: 24, scope: 'global', usable: true }],
      })
  }
  renumber('10.0.0')
  await cluster.pass(10 * second)
  cluster.server.isOff = true
  await MemoryDhcpServer.open({
    network: cluster.host('router'),
    clock: cluster.clock,
    address: '10.9.0.1',
    pool: ['10.9.0.50'],
    leaseTime: 86_400,
  })
  renumber('10.9.0')
  await cluster.pass(5 * minute)
  cluster.pool = { ...pool, spec: { addresses: ['10.9.0.50-10.9.0.59'] } }
  cluster.changed()
  await cluster.pass(3 * minute)
  expect(cluster.addresses()).toEqual({ web: '10.9.0.50' })
})

it('explains a reservation outside the pool', async () => {
  const cluster = await Cluster.build(['web'], { pool: ['10.0.0.240'] })
  await cluster.pass(10 * second)
  expect(cluster.reason('web')).toContain(
    'the server leases 10.0.0.240, outside the pool: extend spec.addresses',
  )
})
