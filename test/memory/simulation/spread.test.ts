import { env } from 'node:process'
import { collect, elect } from '@carillon/core'
import { seededRandom } from '@carillon/core/testing'
import type { Resource } from '@carillon/model'
import { expect, it } from 'vitest'
import { planOf } from '../../../packages/cli/src/commands/plan.ts'
import { endpoints, resource, service } from '../../support/memory/resource.ts'
import { type DaemonOptions, daemons, type Hosts, publish, runs } from '../../support/memory/sites.ts'

const metallb = 'metallb.io/v1beta1'
const lan = [
  resource(metallb, 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/16'] }),
  resource(metallb, 'L2Advertisement', 'lan', {}),
]
const manifestsOf = (addresses: readonly string[]): readonly Resource[] => [
  ...lan,
  ...addresses.map(one => service(one)),
]
const some = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `10.0.0.${i + 1}`)
const names = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `node-${i}`)

/** Returns the owner of each address, and asserts that there is exactly one. */
function ownersOf(hosts: Hosts, addresses: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    addresses.map(address => {
      const answering = hosts.holders(address)
      expect(answering, address).toHaveLength(1)
      return [address, answering[0] as string]
    }),
  )
}

const countsOf = (hosts: Hosts): readonly number[] =>
  hosts.running.map(name => hosts.on(name).speaker.announcements('layer2').length)

function expectEven(hosts: Hosts): void {
  const counts = countsOf(hosts)
  expect(Math.max(...counts) - Math.min(...counts), `addresses per host: ${counts}`).toBeLessThanOrEqual(2)
}

/** Runs the clock and returns the total milliseconds in which any address had no owner, or several. */
async function watch(hosts: Hosts, ms: number, addresses: readonly string[]) {
  const found = { none: 0, several: 0 }
  await hosts.run(ms, () => {
    const numbers = addresses.map(address => hosts.holders(address)).map(({ length }) => length)
    if (numbers.some(number => number === 0)) found.none += 5
    if (numbers.some(number => number > 1)) found.several += 5
  })
  return found
}

function seededTest(title: string, body: (seed: number) => Promise<void>): void {
  const seeds = env.CARILLON_SEED === undefined ? [1] : [Number(env.CARILLON_SEED)]
  it.each(seeds)(`${title} (CARILLON_SEED=%i)`, body)
}

/** The owners that `carillon plan --spread` names for these hosts. */
function plannedOwners(manifests: readonly Resource[], alive: Iterable<string>): ReadonlyMap<string, string> {
  const options = { standalone: true, ignoreExcludeLb: false, alive: [...alive], spread: true }
  const announced = planOf(collect(manifests, []), options).services.flatMap(one => one.announcements)
  return new Map(announced.flatMap(one => (one.protocol === 'layer2' ? [[one.address, one.node]] : [])))
}

const spreading = { spread: true }

seededTest('the owners match "plan --spread", regardless of earlier membership changes', async seed => {
  const addresses = some(20)
  const manifests = manifestsOf(addresses)
  const hosts = daemons(seed, manifests, spreading)
  await hosts.form(names(5))
  await hosts.run(1000)
  expectEven(hosts)
  const first = ownersOf(hosts, addresses)
  expect(first).toEqual(plannedOwners(manifests, names(5)))
  expect(await watch(hosts, 5000, addresses)).toEqual({ none: 0, several: 0 })
  hosts.crash('node-2')
  await hosts.during(3000, hosts.start('node-9'))
  await hosts.run(1000)
  expect(ownersOf(hosts, addresses)).toEqual(plannedOwners(manifests, hosts.running))
  hosts.crash('node-9')
  await hosts.during(3000, hosts.start('node-2'))
  await hosts.run(1000)
  expect(ownersOf(hosts, addresses)).toEqual(first)
})

seededTest(
  'few IPs move when Services are added and removed and hosts see the change one by one',
  async seed => {
    const [few, all] = [some(12), some(30)]
    const hosts = daemons(seed, manifestsOf(few), spreading)
    await hosts.form(names(4))
    await hosts.run(1000)
    const before = ownersOf(hosts, few)
    for (const addresses of [all, few]) {
      await publish(hosts, manifestsOf(addresses))
      expect((await watch(hosts, 1000, few)).none).toBe(0)
      expectEven(hosts)
      const after = ownersOf(hosts, addresses)
      expect(after).toEqual(plannedOwners(manifestsOf(addresses), names(4)))
      expect(few.filter(address => after.get(address) !== before.get(address)).length).toBeLessThanOrEqual(4)
    }
  },
)

seededTest('each IP has one owner, and few IPs move, while hosts have different manifests', async seed => {
  const [few, all] = [some(20), some(21)]
  const hosts = daemons(seed, manifestsOf(few), spreading)
  await hosts.form(names(5))
  await hosts.run(1000)
  const before = ownersOf(hosts, few)
  for (const name of hosts.running) {
    hosts.on(name).source.set(manifestsOf(all))
    await hosts.run(2000)
    const after = ownersOf(hosts, all)
    expect(few.filter(address => after.get(address) !== before.get(address)).length).toBeLessThanOrEqual(4)
  }
  expect(ownersOf(hosts, all)).toEqual(plannedOwners(manifestsOf(all), names(5)))
})

seededTest(
  'the IPs of a failed host fail over directly to their final owners, and few other IPs move',
  async seed => {
    const addresses = some(20)
    const hosts = daemons(seed, manifestsOf(addresses), spreading)
    await hosts.form(names(5))
    await hosts.run(1000)
    const before = ownersOf(hosts, addresses)
    const client = hosts.addClient(addresses)
    hosts.crash('node-2')
    await hosts.run(600)
    const after = ownersOf(hosts, addresses)
    for (const [address, owner] of before)
      if (owner === 'node-2') expect(client.claimants(address, 600)).toEqual([after.get(address)])
    const others = addresses.filter(one => before.get(one) !== 'node-2' && before.get(one) !== after.get(one))
    expect(others.length).toBeLessThanOrEqual(4)
    expectEven(hosts)
    expect(await watch(hosts, 5000, addresses)).toEqual({ none: 0, several: 0 })
    expect(ownersOf(hosts, addresses)).toEqual(after)
  },
)

seededTest('every IP has an owner throughout a rolling restart', async seed => {
  const addresses = some(20)
  const hosts = daemons(seed, manifestsOf(addresses), spreading)
  await hosts.form(names(4))
  await hosts.run(1000)
  const before = ownersOf(hosts, addresses)
  for (const name of names(4)) {
    await hosts.stop(name)
    expect((await watch(hosts, 3000, addresses)).none).toBe(0)
    const back = hosts.start(name)
    const { none, several } = await watch(hosts, 5000, addresses)
    await back
    expect({ none, several: several <= 20 }).toEqual({ none: 0, several: true })
    expect(ownersOf(hosts, addresses)).toEqual(before)
  }
})

seededTest('the original owners are restored after an isolated host rejoins', async seed => {
  const addresses = some(20)
  const hosts = daemons(seed, manifestsOf(addresses), spreading)
  await hosts.form(names(5))
  await hosts.run(1000)
  const before = ownersOf(hosts, addresses)
  hosts.network.partition(['node-1'])
  await hosts.run(10_000)
  hosts.network.heal()
  await hosts.run(3000)
  const { none, several } = await watch(hosts, 6000, addresses)
  expect({ none, several: several <= 20 }).toEqual({ none: 0, several: true })
  expect(ownersOf(hosts, addresses)).toEqual(before)
})

/** Makes a speaker publish another version of the algorithm. */
const otherVersion: DaemonOptions = {
  opened({ cluster }) {
    if (!cluster) return
    const send = cluster.publish.bind(cluster)
    cluster.publish = meta =>
      send(Buffer.from(JSON.stringify({ ...JSON.parse(Buffer.from(meta).toString()), spread: true })))
  },
}

seededTest(
  "falls back to MetalLB's election while a speaker lacks --spread or has another algorithm",
  async seed => {
    const addresses = some(20)
    const hosts = daemons(seed, manifestsOf(addresses), spreading)
    await hosts.form(names(4))
    await hosts.run(1000)
    await hosts.during(2000, hosts.start('old', runs(manifestsOf(addresses), seed === 1 ? {} : otherVersion)))
    const candidates = [...names(4), 'old'].map(node => ({ node }))
    expect(ownersOf(hosts, addresses)).toEqual(new Map(addresses.map(one => [one, elect(one, candidates)])))
    await hosts.run(6000)
    expect(hosts.on('node-0').speaker.status().problems).toEqual([
      {
        severity: 'warning',
        kind: 'Speaker',
        name: 'node-0',
        field: '--spread',
        message: expect.stringContaining('the speakers of old run without it'),
      },
    ])
    hosts.crash('old')
    await hosts.run(1000)
    expectEven(hosts)
    ownersOf(hosts, addresses)
    expect(hosts.on('node-0').speaker.status().problems).toEqual([])
  },
)

seededTest('spreading honours node selectors and the endpoints of Local Services', async seed => {
  const [preferring, local] = [some(9), Array.from({ length: 9 }, (_, i) => `10.1.0.${i + 1}`)]
  const only = (...names: readonly string[]) =>
    names.map(name => ({ matchLabels: { 'kubernetes.io/hostname': name } }))
  const pools = [
    resource(metallb, 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/16'] }),
    resource(metallb, 'IPAddressPool', 'local', { addresses: ['10.1.0.0/16'] }),
    resource(metallb, 'L2Advertisement', 'lan', {
      ipAddressPools: ['lan'],
      nodeSelectors: only('node-0', 'node-1', 'node-2'),
    }),
    resource(metallb, 'L2Advertisement', 'local', { ipAddressPools: ['local'] }),
  ]
  const slices = local.map(address => endpoints(address, ['node-2', 'node-3', 'node-4']))
  const services = [
    ...preferring.map(one => service(one)),
    ...local.map(one => service(one, { externalTrafficPolicy: 'Local' })),
  ]
  const hosts = daemons(seed, [...pools, ...services, ...slices], spreading)
  await hosts.form(names(5))
  await hosts.run(5000)
  const owners = ownersOf(hosts, [...preferring, ...local])
  for (const address of preferring) expect(['node-0', 'node-1', 'node-2']).toContain(owners.get(address))
  for (const address of local) expect(['node-2', 'node-3', 'node-4']).toContain(owners.get(address))
  // 18 addresses on 5 hosts.
  expect(Math.max(...countsOf(hosts))).toBeLessThanOrEqual(5)
})

seededTest('IPs rebalance, with one owner each, after random failures on a lossy network', async seed => {
  const random = seededRandom(seed)
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)] as T
  const addresses = some(30)
  const hosts = daemons(seed, manifestsOf(addresses), spreading)
  hosts.network.setDefaultPath({ loss: 0.03 })
  await hosts.form(names(7))
  for (let round = 0; round < 8; round++) {
    const running = [...hosts.running]
    const gone = names(7).filter(name => !running.includes(name))
    const [one, two] = [pick(running.slice(0, 3)), pick(running.slice(3))]
    if (gone.length > 1) await hosts.during(2500, Promise.all(gone.map(name => hosts.start(name))))
    else if (random() < 0.3) {
      hosts.crash(one)
      hosts.crash(two)
    } else if (random() < 0.5) await hosts.stop(one)
    else {
      hosts.network.partition([one, two])
      await hosts.run(8000 * random())
      hosts.network.heal()
    }
    await hosts.run(5000)
    ownersOf(hosts, addresses)
    expectEven(hosts)
  }
})
