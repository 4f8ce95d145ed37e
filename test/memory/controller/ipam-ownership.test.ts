import { settle } from '@carillon/core/testing'
import { Controller, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { MockRecord } from '../../../packages/kubernetes/src/test-support/ipam/ipam-database.ts'
import { MockIpam } from '../../../packages/kubernetes/src/test-support/ipam/mock-ipam.ts'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'

const mark = 'carillon.io/cluster=prod'
const vrf = 'dmz'
const pools = { first: '192.0.2.0/27', second: '198.51.100.0/27' }
const names = ['a', 'b', 'c', 'd']

/** Records that resemble the cluster's own. All are in a pool unless their fields say otherwise. */
const lookAlikes: readonly ((service: string) => Partial<MockRecord>)[] = [
  service => ({ name: `${service}.ams.prod` }),
  service => ({ name: `${service}.default.eu.prod`, note: 'carillon.io/cluster=eu.prod' }),
  service => ({ name: `${service}.default.prod`, note: `${mark}2` }),
  service => ({ name: `${service}.default.prod`, isAssigned: true }),
  service => ({ name: `${service}.default.prod`, note: mark, isAssigned: true }),
  service => ({ name: `${service}.default.prod`, note: mark, vrf: 'lab' }),
  service => ({ name: `${service}.example.com`, note: mark }),
  () => ({ name: 'gone.default.prod', description: 'Carillon' }),
  () => ({ name: '' }),
]

/** Two controllers, an API server and an IPAM that has other users. */
class Site implements AsyncDisposable {
  readonly ipam: MockIpam
  /** Copies of the foreign records as they were created. */
  readonly foreign: MockRecord[] = []
  readonly #fixture: KubeFixture
  readonly #controllers: AsyncDisposable[][] = []
  #started = 0

  constructor(fixture: KubeFixture, kind: 'netbox' | 'phpipam') {
    this.#fixture = fixture
    this.ipam = new MockIpam(kind)
    for (const block of Object.values(pools))
      for (const one of [vrf, 'lab']) this.ipam.addNetwork(block, { vrf: one })
    this.ipam.addNetwork('10.20.0.0/24', { vrf })
    this.foreign.push({ ...this.ipam.add('10.20.0.5', 'a.default.prod', { vrf, note: mark }) })
  }

  /** Another user takes the next free IP of a pool's prefix. */
  addForeign(pool: keyof typeof pools, fields: Partial<MockRecord>): void {
    const network = this.ipam.networks.find(
      one => one.block === pools[pool] && one.vrf === (fields.vrf ?? vrf),
    )
    const address = network && this.ipam.firstFree(network)
    if (address) this.foreign.push({ ...this.ipam.add(address, '', { vrf, prefixLength: 27, ...fields }) })
  }

  /** Starts a controller, and stops the oldest if there are more than two. */
  async restartController(): Promise<void> {
    const { client, namespace, clock, random, log } = this.#fixture
    const common = { client, namespace, clock, random, log }
    const source = new KubernetesSource({
      ...common,
      kinds: ['services', 'namespaces', 'pools', 'nodes'],
    })
    const election = new LeaderElection({ ...common, name: 'controller', identity: `c${this.#started++}` })
    const ipam = { ipam: this.ipam.connect(clock), cluster: 'prod' }
    const controller = new Controller({ ...common, source, election, ipam, addressReuseDelayMs: 0 })
    this.#controllers.push([controller, election, source])
    await controller.start()
    if (this.#controllers.length > 2) await this.#stopOldest()
  }

  async togglePool(name: keyof typeof pools, isWanted?: boolean): Promise<void> {
    const { namespace } = this.#fixture
    const annotations = { 'carillon.io/addresses-from': 'ipam', 'carillon.io/ipam-vrf': vrf }
    const type = { apiVersion: 'metallb.io/v1beta1', kind: 'IPAddressPool' }
    await this.#toggle(type, { name, namespace, annotations }, { addresses: [pools[name]] }, isWanted)
  }

  async toggleService(name: string, loadBalancerIP: string | undefined, isWanted?: boolean): Promise<void> {
    const spec = { type: 'LoadBalancer', ports: [{ port: 80 }], loadBalancerIP }
    await this.#toggle({ apiVersion: 'v1', kind: 'Service' }, { name, namespace: 'default' }, spec, isWanted)
  }

  async services(): Promise<readonly { name: string; ip?: string; requested?: string }[]> {
    const services = await this.#fixture.server.store.list<Json>({
      apiVersion: 'v1',
      kind: 'Service',
      namespace: 'default',
    })
    return services
      .filter(({ spec }) => spec.type === 'LoadBalancer')
      .map(({ metadata, spec, status }) => ({
        name: metadata.name,
        ip: status?.loadBalancer?.ingress?.[0]?.ip,
        requested: spec.loadBalancerIP,
      }))
  }

  /** Lets time pass in steps, between which the controllers exchange requests with the API server. */
  async run(seconds: number): Promise<void> {
    for (let i = 0; i <= seconds * 2; i++) {
      this.#fixture.clock.advance(500)
      await settle()
      await this.#checkInvariants()
    }
  }

  async #checkInvariants(): Promise<void> {
    const ids = new Set(this.foreign.map(({ id }) => id))
    expect(this.ipam.records.filter(({ id }) => ids.has(id))).toEqual(this.foreign)
    const used = [
      ...(await this.services()).flatMap(({ ip }) => ip ?? []),
      ...this.foreign.flatMap(record => (record.vrf === vrf ? record.address : [])),
    ]
    expect(used.toSorted()).toEqual([...new Set(used)].sort())
  }

  /** Runs until each Service that requests no specific IP has one, and the cluster has exactly one record per IP. */
  async converge(): Promise<void> {
    const ids = new Set(this.foreign.map(({ id }) => id))
    for (let i = 0; ; i++) {
      const recorded = this.ipam.records.flatMap(({ id, address, name, note }) =>
        ids.has(id) ? [] : `${address} ${name} ${note}`,
      )
      const expected = (await this.services()).flatMap(({ name, ip, requested }) =>
        !ip && requested ? [] : `${ip} ${name}.default.prod ${mark}`,
      )
      if (i === 600) expect(recorded.sort()).toEqual(expected.sort())
      if (`${recorded.sort()}` === `${expected.sort()}`) return
      await this.run(0)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    while (this.#controllers.length > 0) await this.#stopOldest()
  }

  async #stopOldest(): Promise<void> {
    for (const part of this.#controllers.shift() ?? []) await part[Symbol.asyncDispose]()
  }

  async #toggle(
    type: { apiVersion: string; kind: string },
    metadata: { name: string; namespace: string; annotations?: Record<string, string> },
    spec: object,
    isWanted?: boolean,
  ): Promise<void> {
    const { store } = this.#fixture.server
    const { name, namespace } = metadata
    const exists = (await store.list<Json>({ ...type, namespace })).some(one => one.metadata.name === name)
    if (exists === isWanted) return
    if (exists) await store.delete({ ...type, namespace, name })
    else await store.create({ ...type, metadata, spec })
  }
}

const anyPool = fc.constantFrom('first' as const, 'second' as const)
const anyName = fc.constantFrom(...names)
const anyForeign = fc.record({ pool: anyPool, name: anyName, lookAlike: fc.nat(lookAlikes.length - 1) })
const anyStep = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ service: anyName, host: fc.option(fc.integer({ min: 1, max: 9 }), { freq: 2 }) }),
  },
  fc.record({ togglePool: anyPool }),
  fc.record({ foreign: anyForeign }),
  fc.record({ network: fc.constantFrom('up', 'up', 'down', 'losesResponses') }),
  fc.constant({ restart: true }),
)

it.each(['netbox', 'phpipam'] as const)(
  'never changes a foreign %s record or double-assigns an IP, under random changes to Services, pools and controllers',
  kind =>
    fc.assert(
      fc.asyncProperty(
        fc.array(anyForeign, { minLength: 6, maxLength: 10 }),
        fc.array(fc.tuple(anyStep, fc.constantFrom(0, 1, 12)), { minLength: 12, maxLength: 20 }),
        async (initial, steps) => {
          await using fixture = await KubeFixture.begin()
          await using site = new Site(fixture, kind)
          const addForeign = ({ pool, name, lookAlike }: (typeof initial)[number]): void =>
            site.addForeign(pool, lookAlikes[lookAlike]?.(name) ?? {})
          const setNetwork = (state: string): void => {
            site.ipam.proxy = (_, forward) => {
              const reply = state === 'down' ? undefined : forward()
              return state === 'up' && reply ? reply : [504]
            }
          }
          for (const record of initial) addForeign(record)
          await site.togglePool('first')
          await site.toggleService('a', undefined)
          for (let i = 0; i < 2; i++) await site.restartController()
          await site.converge()
          for (const [step, seconds] of steps) {
            if ('service' in step)
              await site.toggleService(step.service, step.host ? `192.0.2.${step.host}` : undefined)
            else if ('togglePool' in step) await site.togglePool(step.togglePool)
            else if ('foreign' in step) addForeign(step.foreign)
            else if ('network' in step) setNetwork(step.network)
            else await site.restartController()
            await site.run(seconds)
          }
          setNetwork('up')
          for (const pool of ['first', 'second'] as const) await site.togglePool(pool, true)
          await site.converge()
        },
      ),
      { endOnFailure: true, numRuns: Number(process.env.CARILLON_IPAM_RUNS ?? 4) },
    ),
)
