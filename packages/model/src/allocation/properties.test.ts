import { tryParseAddress } from '@carillon/runtime'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import type { NodeAddresses } from '../node-addresses.ts'
import type { Namespace } from '../resources/namespace.ts'
import { addressToNumber } from '../resources/ranges.ts'
import type { Service } from '../resources/service.ts'
import { addressCountOf, addressesAnnotation } from '../resources/service.ts'
import {
  dualStack,
  namespace,
  pool,
  type ServiceSketch,
  selector,
  service,
} from '../test-support/service-fixtures.ts'
import { Allocator } from './allocator.ts'
import type { Allocation, Assignment } from './assignment.ts'
import { RecentAddresses } from './recent-addresses.ts'
import { mayShare, sharingOf } from './service-request.ts'

interface World {
  services: readonly Service[]
  namespaces: readonly Namespace[]
  pools: readonly Pool[]
  nodeAddresses: NodeAddresses
}

const reserved = new Map([
  ['10.0.0.3', 'default/c'],
  ['10.0.0.4', 'other/a'],
])

/** The addresses fetched for the externally managed pool. */
const fetchedAddresses = {
  services: new Map([
    ['10.0.0.1', 'other/c'],
    ['10.0.0.2', 'default/d'],
    ['10.0.0.5', 'default/a'],
    ['fd00::2', 'default/b'],
    ['fd00::3', 'default/a'],
  ]),
}

const poolSets: readonly (readonly Pool[])[] = [
  [pool('a', ['10.0.0.0-10.0.0.3', 'fd00::-fd00::2'])],
  [
    pool('a', ['10.0.0.0-10.0.0.3', 'fd00::-fd00::2']),
    pool('b', ['10.0.1.254-10.0.2.3'], { avoidBuggyIPs: true }),
  ],
  [
    { ...pool('a', ['10.0.0.2-10.0.0.5']), reserved },
    pool('c', ['fd00::/120', '10.0.0.0/31'], { autoAssign: false }),
  ],
  [
    pool('a', ['10.0.0.0/29'], { rules: { priority: 20, namespaces: ['default'] } }),
    pool('b', ['10.0.1.0/30', 'fd00::/126'], {
      rules: { priority: 10, namespaceSelectors: [selector({ team: 'x' })] },
    }),
    pool('d', ['fd01::/64', '10.1.0.0/31'], { rules: { serviceSelectors: [selector({ app: 'web' })] } }),
    pool('e', ['10.2.0.0/32']),
  ],
  [
    { ...pool('a', ['10.0.0.0/29', 'fd00::/126']), addressesFrom: 'ipam', reserved },
    pool('b', ['10.0.1.0/30', 'fd01::/126']),
  ],
  [],
]

const addresses = [
  '10.0.0.1',
  '10.0.0.3',
  '10.0.1.1',
  '10.0.2.1',
  '10.1.0.0',
  'fd00::1',
  'fd00::2',
  '10.9.9.9',
]

const some = <T>(...values: readonly T[]): fc.Arbitrary<T> => fc.constantFrom(...values)

const sketches: fc.Arbitrary<ServiceSketch> = fc.record(
  {
    namespace: some('default', 'other', 'a-b'),
    labels: some({}, { app: 'web' }),
    type: some('LoadBalancer', 'LoadBalancer', 'LoadBalancer', 'ClusterIP'),
    clusterIPs: some(['10.96.0.1'], ['fd00:96::1'], dualStack, dualStack, [], ['None']),
    families: some([], ['IPv4'], ['IPv6'], ['IPv4', 'IPv6']),
    policy: some('SingleStack', 'PreferDualStack', 'RequireDualStack'),
    ips: some(...addresses, '10.0.0.1,fd00::1', '10.0.0.2, fd00::2', 'nonsense'),
    pool: some('a', 'b', 'c', 'missing'),
    share: some('', 'k', 'k', 'l'),
    count: some('1', '2', '3', 'many'),
    traffic: some('Cluster', 'Local'),
    selector: some({}, { app: 'one' }),
    ports: some([80], [443], [80, 443], ['UDP/80']),
    status: some(['10.0.0.1'], ['10.0.0.3'], ['10.0.0.2', 'fd00::1'], ['fd00::1'], ['10.0.1.255'], ['junk']),
  },
  { requiredKeys: [] },
)

type Edit = (world: World) => World

const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const sameName = (a: Service, b: Service): boolean =>
  a.metadata.name === b.metadata.name && a.metadata.namespace === b.metadata.namespace

const put: fc.Arbitrary<Edit> = fc.tuple(some(...names), sketches).map(([name, sketch]) => world => {
  const made = service(name, sketch)
  const services = world.services.filter(one => !sameName(one, made))
  const at = services.findIndex(one => one.metadata.name > name)
  return { ...world, services: services.toSpliced(at < 0 ? services.length : at, 0, made) }
})
const remove: fc.Arbitrary<Edit> = fc.nat(20).map(n => world => ({
  ...world,
  services: world.services.filter((_, i) => i !== n % (world.services.length + 1)),
}))
const repool: fc.Arbitrary<Edit> = some(...poolSets).map(pools => world => ({ ...world, pools }))
const rename: fc.Arbitrary<Edit> = fc
  .tuple(some('default', 'other'), some('x', 'y'))
  .map(([name, team]) => world => ({
    ...world,
    namespaces: [...world.namespaces.filter(one => one.metadata.name !== name), namespace(name, { team })],
  }))
const renumber: fc.Arbitrary<Edit> = fc
  .subarray(['10.0.0.0', '10.0.0.1', '10.0.0.2', 'fd00::1'])
  .map(list => {
    const nodeAddresses = new Map(list.map(address => [address, 'node-a']))
    return world => ({ ...world, nodeAddresses })
  })
const edits = fc.array(
  fc.array(
    fc.oneof(
      { arbitrary: put, weight: 8 },
      { arbitrary: remove, weight: 3 },
      { arbitrary: repool, weight: 1 },
      { arbitrary: rename, weight: 1 },
      { arbitrary: renumber, weight: 1 },
    ),
    {
      minLength: 1,
      maxLength: 4,
    },
  ),
  { minLength: 1, maxLength: 14 },
)

const start: World = {
  services: [],
  namespaces: [namespace('default', { team: 'x' })],
  pools: poolSets[1] as readonly Pool[],
  nodeAddresses: new Map(),
}
const runs = { numRuns: 150 }

/** Applies all edits and checks every state. */
function live(
  history: readonly (readonly Edit[])[],
  allocator: Allocator,
  look: (world: World, now: Allocation) => void,
): void {
  let world = start
  for (const batch of history) {
    for (const edit of batch) world = edit(world)
    const { services, namespaces, pools, nodeAddresses } = world
    look(
      world,
      allocator.update({ services, namespaces, config: { pools }, nodeAddresses, fetchedAddresses }),
    )
  }
}

const holders = ({ services }: World, now: Allocation): ReadonlyMap<string, readonly Service[]> => {
  const map = new Map<string, Service[]>()
  for (const one of services) {
    const { addresses } = now.services.get(`${one.metadata.namespace}/${one.metadata.name}`) as Assignment
    for (const address of addresses) map.set(address, [...(map.get(address) ?? []), one])
  }
  return map
}

const within = (address: string, { ranges, avoidBuggyIPs }: Pool): boolean => {
  const bytes = tryParseAddress(address) as Uint8Array
  const value = addressToNumber(bytes)
  const family = bytes.length === 4 ? 4 : 6
  if (avoidBuggyIPs && family === 4 && [0n, 255n].includes(value & 255n)) return false
  return ranges.some(range => range.family === family && range.first <= value && value <= range.last)
}

/** `delayed`: released addresses are assigned to other Services last. */
function allocator(kind: 'standalone' | 'kubernetes' | 'delayed'): Allocator {
  const recentAddresses = new RecentAddresses({ delayMs: 1, now: () => 1 })
  return new Allocator({ standalone: kind === 'standalone', ...(kind === 'delayed' && { recentAddresses }) })
}

describe.each(['standalone', 'kubernetes', 'delayed'] as const)('an allocation after any edits, %s', kind => {
  it('never assigns an address to two Services that may not share it', () => {
    fc.assert(
      fc.property(edits, history => {
        live(history, allocator(kind), (world, now) => {
          for (const [, users] of holders(world, now)) {
            for (const [i, one] of users.entries()) {
              for (const other of users.slice(i + 1))
                expect(mayShare(sharingOf(one), sharingOf(other))).toBe(true)
            }
          }
        })
      }),
      runs,
    )
  })

  it('does not allocate node addresses, and names the node where a Service keeps one', () => {
    fc.assert(
      fc.property(edits, history => {
        let before = new Map<string, Assignment>()
        live(history, allocator(kind), (world, now) => {
          for (const one of world.services) {
            const key = `${one.metadata.namespace}/${one.metadata.name}`
            const { addresses: given, reason } = now.services.get(key) as Assignment
            const named = one.status.loadBalancer.ingress.map(({ ip }) => ip)
            const had = kind === 'standalone' ? named : [...named, ...(before.get(key)?.addresses ?? [])]
            const ofNodes = given.filter(address => world.nodeAddresses.has(address))
            expect(had).toEqual(expect.arrayContaining(ofNodes))
            for (const address of ofNodes)
              expect(reason?.message).toMatch(
                new RegExp(`${address} of pool .* is the address of node node-a`),
              )
          }
          before = new Map(now.services)
        })
      }),
      { numRuns: 300 },
    )
  })

  it('keeps every address inside its pool, and never exceeds the requested count', () => {
    fc.assert(
      fc.property(edits, history => {
        live(history, allocator(kind), (world, now) => {
          expect(now.services.size).toBe(world.services.length)
          for (const one of world.services) {
            const key = `${one.metadata.namespace}/${one.metadata.name}`
            const { state, addresses: given, pool: name, reason } = now.services.get(key) as Assignment
            expect(given.length > 0).toBe(state === 'assigned')
            if (state !== 'assigned') expect(reason?.message).toMatch(/\w/)
            expect(new Set(given).size).toBe(given.length)
            const v6 = given.filter(address => address.includes(':')).length
            expect(Math.max(v6, given.length - v6)).toBeLessThanOrEqual(addressCountOf(one).count)
            const home = world.pools.find(one => one.name === name)
            for (const address of given) expect(home && within(address, home)).toBe(true)
          }
        })
      }),
      runs,
    )
  })

  it('reports pool usage that matches a recount', () => {
    fc.assert(
      fc.property(edits, history => {
        live(history, allocator(kind), (world, now) => {
          const used = [...holders(world, now).keys()]
          expect(now.pools.map(({ name }) => name)).toEqual(world.pools.map(({ name }) => name))
          for (const [i, usage] of now.pools.entries()) {
            const home = world.pools[i] as Pool
            const mine = used.filter(address => within(address, home))
            expect(usage.assignedIPv4).toBe(mine.filter(address => !address.includes(':')).length)
            expect(usage.assignedIPv6).toBe(mine.filter(address => address.includes(':')).length)
            let v4 = 0
            for (const { family, first, last } of home.ranges) {
              if (family === 6) continue
              for (let n = first; n <= last; n++)
                if (!home.avoidBuggyIPs || ![0n, 255n].includes(n & 255n)) v4++
            }
            const idle = [
              ...new Set([
                ...world.nodeAddresses.keys(),
                ...(home.reserved?.keys() ?? []),
                ...(home.addressesFrom ? fetchedAddresses.services.keys() : []),
              ]),
            ].filter(address => !address.includes(':') && within(address, home) && !mine.includes(address))
            expect(usage.availableIPv4 + usage.assignedIPv4 + idle.length).toBe(v4)
          }
        })
      }),
      runs,
    )
  })

  it('reports exactly the changed assignments', () => {
    fc.assert(
      fc.property(edits, history => {
        let before = new Map<string, Assignment>()
        live(history, allocator(kind), (_world, now) => {
          const keys = new Set([...before.keys(), ...now.services.keys()])
          const differ = [...keys].filter(
            key => JSON.stringify(before.get(key)) !== JSON.stringify(now.services.get(key)),
          )
          expect([...now.changed].sort()).toEqual(differ.sort())
          before = new Map(now.services)
        })
      }),
      runs,
    )
  })

  it('is deterministic', () => {
    fc.assert(
      fc.property(edits, history => {
        const seen: string[] = []
        live(history, allocator(kind), (_world, now) => seen.push(JSON.stringify([...now.services])))
        live(history, allocator(kind), (_world, now) =>
          expect(JSON.stringify([...now.services])).toBe(seen.shift()),
        )
      }),
      { numRuns: 50 },
    )
  })
})

describe('standalone', () => {
  it('matches a fresh allocator regardless of history', () => {
    fc.assert(
      fc.property(edits, history => {
        live(
          history,
          new Allocator({ standalone: true }),
          ({ services, namespaces, pools, nodeAddresses }, now) => {
            const fresh = new Allocator({ standalone: true }).update({
              services: services.toReversed(),
              namespaces,
              config: { pools },
              nodeAddresses,
              fetchedAddresses,
            })
            expect(Object.fromEntries(now.services)).toEqual(Object.fromEntries(fresh.services))
            expect(now.pools).toEqual(fresh.pools)
          },
        )
      }),
      { numRuns: 500 },
    )
  })
})

/** The Services with the status that the allocation gives them. */
const published = (services: readonly Service[], now: Allocation): readonly Service[] =>
  services.map(one => {
    const assignment = now.services.get(`${one.metadata.namespace}/${one.metadata.name}`) as Assignment
    return { ...one, status: { loadBalancer: { ingress: assignment.addresses.map(ip => ({ ip })) } } }
  })

describe('with Kubernetes', () => {
  it('does not move a Service when other Services are added, removed or changed', () => {
    fc.assert(
      fc.property(edits, history => {
        let before = start
        const had = new Map<string, Assignment>()
        live(history, new Allocator(), (world, now) => {
          const same = before.pools === world.pools && before.namespaces === world.namespaces
          for (const one of same ? world.services : []) {
            const key = `${one.metadata.namespace}/${one.metadata.name}`
            const was = had.get(key)
            const is = now.services.get(key) as Assignment
            if (!before.services.includes(one) || was?.state !== 'assigned') continue
            // A pending request may succeed later; otherwise a Service keeps its addresses, or gains one.
            if (was.reason) expect(is.state).toBe('assigned')
            else expect(is.addresses.slice(0, was.addresses.length)).toEqual(was.addresses)
          }
          before = world
          had.clear()
          for (const [key, assignment] of now.services) had.set(key, assignment)
        })
      }),
      runs,
    )
  })

  it('never releases an address because of a refused request', () => {
    fc.assert(
      fc.property(
        edits,
        some(...addresses, 'nonsense', '10.0.0.1,fd00::1'),
        some('a', 'b', 'c', 'missing', undefined),
        (history, ips, wish) => {
          const allocator = new Allocator()
          let world = start
          live(history, allocator, last => {
            world = last
          })
          const { namespaces, pools, nodeAddresses } = world
          // A multi-address Service may get fewer addresses when its request succeeds.
          const services = world.services.map(one => {
            const { [addressesAnnotation]: _, ...annotations } = one.metadata.annotations
            return { ...one, metadata: { ...one.metadata, annotations } }
          })
          const rest = { namespaces, config: { pools }, nodeAddresses, fetchedAddresses }
          const before = new Map(allocator.update({ services, ...rest }).services)
          for (const one of services) {
            const key = `${one.metadata.namespace}/${one.metadata.name}`
            const was = before.get(key) as Assignment
            const annotations = {
              ...one.metadata.annotations,
              'metallb.io/loadBalancerIPs': ips,
              ...(wish === undefined ? {} : { 'metallb.io/address-pool': wish }),
            }
            const asks = { ...one, metadata: { ...one.metadata, annotations } }
            const after = allocator.update({
              services: services.map(other => (other === one ? asks : other)),
              ...rest,
            })
            const is = after.services.get(key) as Assignment
            if (was.state === 'assigned') expect(is.state).toBe('assigned')
            const refused = is.reason !== undefined && is.reason.code !== 'AddressOfNode'
            if (was.state === 'assigned' && refused) expect(is.addresses).toEqual(was.addresses)
            allocator.update({ services, ...rest })
            break
          }
        },
      ),
      runs,
    )
  })

  it.each(['kubernetes', 'delayed'] as const)(
    'leaves no Service waiting that a restart would serve, %s',
    kind => {
      fc.assert(
        fc.property(edits, history => {
          live(history, allocator(kind), ({ services, namespaces, pools, nodeAddresses }, now) => {
            const again = new Allocator().update({
              services: published(services, now),
              namespaces,
              config: { pools },
              nodeAddresses,
              fetchedAddresses,
            })
            const waiting = (all: Allocation): ReadonlySet<string> =>
              new Set([...all.services].filter(([, { state }]) => state === 'pending').map(([key]) => key))
            expect(waiting(again)).toEqual(waiting(now))
          })
        }),
        runs,
      )
    },
  )

  it('restores the allocation from the statuses after a restart', () => {
    fc.assert(
      fc.property(edits, history => {
        live(history, new Allocator(), ({ services, namespaces, pools, nodeAddresses }, now) => {
          const again = new Allocator().update({
            services: published(services, now),
            namespaces,
            config: { pools },
            nodeAddresses,
            fetchedAddresses,
          })
          for (const [key, { state, addresses }] of now.services) {
            if (state === 'assigned') expect(again.services.get(key)?.addresses).toEqual(addresses)
          }
        })
      }),
      runs,
    )
  })
})
