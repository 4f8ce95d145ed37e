import { expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import { dualStack, pool, type ServiceSketch, service } from '../test-support/service-fixtures.ts'
import { Allocator } from './allocator.ts'
import type { Allocation } from './assignment.ts'
import type { FetchedAddresses } from './fetched-addresses.ts'

const open = pool('open', ['10.1.0.0/24', 'fd01::/120'])
const elsewhere: Pool = { ...pool('a', ['10.0.0.0/24', 'fd00::/120']), addressesFrom: 'ipam' }

/** A cluster whose first pool has an external address source. */
function cluster(...pools: readonly Pool[]) {
  const allocator = new Allocator()
  const config = { pools: pools.length > 0 ? pools : [elsewhere, open] }
  return (
    sketches: Readonly<Record<string, ServiceSketch>>,
    fetched: Readonly<Record<string, string>> = {},
    failures: Readonly<Record<string, string>> = {},
  ): Allocation => {
    const services = Object.entries(sketches).map(([name, sketch]) => service(name, sketch))
    const fetchedAddresses: FetchedAddresses = {
      services: new Map(Object.entries(fetched).map(([address, name]) => [address, `default/${name}`])),
      failureOf: ({ service: key }) => failures[key.slice(8)],
    }
    return allocator.update({ services, namespaces: [], config, fetchedAddresses })
  }
}

const addressesOf = ({ services }: Allocation): Readonly<Record<string, string>> =>
  Object.fromEntries([...services].map(([key, { addresses }]) => [key.slice(8), addresses.join()]))
const why = ({ services }: Allocation, name: string) => services.get(`default/${name}`)?.reason

it('leaves a Service pending until its address is fetched, and reserves that address for it', () => {
  const update = cluster()
  const before = update({ web: {}, api: {} })
  expect(addressesOf(before)).toEqual({ api: '', web: '' })
  expect(before.awaited).toEqual([
    { service: 'default/api', pool: 'a', family: 4 },
    { service: 'default/web', pool: 'a', family: 4 },
  ])
  expect(why(before, 'web')).toEqual({
    code: 'AwaitsAddress',
    message: 'the Service waits for an IPv4 address of pool "a" from the IPAM',
  })
  const after = update({ web: {}, api: {} }, { '10.0.0.7': 'web' }, { api: 'it cannot be reached' })
  expect(addressesOf(after)).toEqual({ api: '', web: '10.0.0.7' })
  expect(after.awaited).toEqual([{ service: 'default/api', pool: 'a', family: 4 }])
  expect(why(after, 'api')).toMatchObject({ message: expect.stringContaining(': it cannot be reached') })
})

it('keeps assigned addresses while the source is unavailable, also after a controller restart', () => {
  const web = { status: ['10.0.0.7'] }
  const allocation = cluster()({ web })
  expect(addressesOf(allocation)).toEqual({ web: '10.0.0.7' })
  expect(allocation).not.toHaveProperty('awaited')
})

it('keeps the current address until a newly requested address is fetched', () => {
  const update = cluster()
  const web = { status: ['10.0.0.7'], ips: '10.0.0.9' }
  const waiting = update({ web })
  expect(addressesOf(waiting)).toEqual({ web: '10.0.0.7' })
  expect(waiting.awaited).toEqual([{ service: 'default/web', pool: 'a', family: 4, address: '10.0.0.9' }])
  expect(why(waiting, 'web')?.message).toMatch(/waits for 10\.0\.0\.9 .*it keeps 10\.0\.0\.7 until then/)
  expect(addressesOf(update({ web }, { '10.0.0.9': 'web' }))).toEqual({ web: '10.0.0.9' })
  const rival = update({ api: { ips: '10.0.0.9' } }, { '10.0.0.9': 'web' })
  expect(why(rival, 'api')?.message).toContain('10.0.0.9 is reserved for Service default/web by the IPAM')
})

it('waits for both families, unless one is sufficient', () => {
  const update = cluster()
  const both = { clusterIPs: dualStack, policy: 'RequireDualStack' }
  const either = { clusterIPs: dualStack, policy: 'PreferDualStack' }
  const waiting = update({ both, either }, { '10.0.0.1': 'both', '10.0.0.2': 'either' })
  expect(addressesOf(waiting)).toEqual({ both: '', either: '10.0.0.2' })
  expect(waiting.awaited).toEqual([
    { service: 'default/both', pool: 'a', family: 6 },
    { service: 'default/either', pool: 'a', family: 6 },
  ])
  const all = { '10.0.0.1': 'both', 'fd00::1': 'both', '10.0.0.2': 'either', 'fd00::2': 'either' }
  expect(addressesOf(update({ both, either }, all))).toEqual({
    both: '10.0.0.1,fd00::1',
    either: '10.0.0.2,fd00::2',
  })
})

it('does not move a Service from another pool, and ignores addresses fetched for other pools', () => {
  const web = { status: ['10.1.0.3'] }
  expect(addressesOf(cluster()({ web }, { '10.0.0.1': 'web' }))).toEqual({ web: '10.1.0.3' })
  expect(addressesOf(cluster(open)({ api: {} }, { '10.1.0.9': 'api' }))).toEqual({ api: '10.1.0.0' })
})

it('names the user of a fetched address that is already in use', () => {
  const update = cluster()
  const allocation = update({ api: { status: ['10.0.0.1'] }, web: {} }, { '10.0.0.1': 'web' })
  expect(addressesOf(allocation)).toEqual({ api: '10.0.0.1', web: '' })
  expect(why(allocation, 'web')?.message).toContain(
    '10.0.0.1 was obtained, but is in use by Service default/api',
  )
})

it('fetches a single address for Services that share it', () => {
  const update = cluster()
  const [tcp, udp] = [
    { share: 'dns', ports: ['TCP/53'] },
    { share: 'dns', ports: ['UDP/53'] },
  ]
  const awaited = update({ tcp, udp, web: { share: 'dns', ports: ['TCP/53', 'TCP/80'] } }).awaited ?? []
  expect(awaited.map(one => one.service)).toEqual(['default/tcp', 'default/web'])
  expect(addressesOf(update({ tcp, udp }, { '10.0.0.1': 'tcp' }))).toEqual({
    tcp: '10.0.0.1',
    udp: '10.0.0.1',
  })
  const asking = { ...udp, ips: '10.0.0.1' }
  expect(addressesOf(update({ tcp, udp: asking }, { '10.0.0.1': 'tcp' }))).toEqual({
    tcp: '10.0.0.1',
    udp: '10.0.0.1',
  })
  const other = { ...asking, share: 'other' }
  expect(why(update({ tcp, udp: other }, { '10.0.0.1': 'tcp' }), 'udp')?.message).toContain(
    '10.0.0.1 is in use by Service default/tcp',
  )
})

it('replaces a revoked address with the newly fetched address', () => {
  const allocator = new Allocator()
  const update = (came: Readonly<Record<string, string>>): Allocation =>
    allocator.update({
      services: [service('web', { status: ['10.0.0.7'] })],
      namespaces: [],
      config: { pools: [elsewhere] },
      fetchedAddresses: {
        services: new Map(Object.entries(came)),
        mayKeep: ({ address }) => address !== '10.0.0.7',
      },
    })
  expect(addressesOf(update({ '10.0.0.8': 'default/web' }))).toEqual({ web: '10.0.0.8' })
  expect(addressesOf(update({}))).toEqual({ web: '10.0.0.8' })
})
