import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import { dualStack, pool, type ServiceSketch, service } from '../test-support/service-fixtures.ts'
import { Allocator } from './allocator.ts'
import { StatusAssignments } from './status-assignments.ts'

const home: Pool = { ...pool('home', ['192.0.2.8/30', '::1:0/112']), prefixOf: 'eth0' }
const [before, after] = ['2001:db8:1::', '2001:db8:2::'] as const
const six = { clusterIPs: ['fd00:96::1'] }

function cluster(allocator = new Allocator()) {
  return (
    sketches: Readonly<Record<string, ServiceSketch>>,
    prefixes?: readonly string[],
    pools = [home],
    expired: readonly string[] = [],
  ) => {
    const { services, pools: usage } = allocator.update({
      services: Object.entries(sketches).map(([name, sketch]) => service(name, sketch)),
      namespaces: [],
      config: { pools },
      ...(prefixes && { prefixes: new Map([['eth0', prefixes]]) }),
      ...(expired.length > 0 && { expiredPrefixes: new Set(expired) }),
    })
    const of = (name: string) => services.get(`default/${name}`)
    return { web: of('web'), all: Object.keys(sketches).map(name => of(name)?.addresses.join()), usage }
  }
}

describe('a pool with a dynamic IPv6 prefix', () => {
  it('publishes the new address immediately, and the old address until its prefix ends', () => {
    const allocate = cluster()
    const both = { web: six, mail: { clusterIPs: dualStack } }
    expect(allocate(both, [before]).all).toEqual(['2001:db8:1::1:1', '192.0.2.8,2001:db8:1::1:0'])
    const { web, all, usage } = allocate(both, [after, before])
    expect(all).toEqual(['2001:db8:2::1:1,2001:db8:1::1:1', '192.0.2.8,2001:db8:2::1:0,2001:db8:1::1:0'])
    expect(web).toMatchObject({ state: 'assigned', poolAddresses: ['::1:1', '::1:1'] })
    expect(usage).toMatchObject([{ assignedIPv4: 1, assignedIPv6: 2, availableIPv6: 65534 }])
    expect(allocate(both, [after]).all).toEqual(['2001:db8:2::1:1', '192.0.2.8,2001:db8:2::1:0'])
  })

  it('assigns no new address in an expired prefix, and keeps existing ones, also under a new controller', () => {
    const allocate = cluster()
    allocate({ web: six }, [before])
    const expected = ['2001:db8:2::1:0,2001:db8:1::1:0', '2001:db8:2::1:1']
    expect(allocate({ web: six, mail: six }, [after, before], [home], [before]).all).toEqual(expected)
    const stored = { web: { ...six, status: ['2001:db8:1::1:0'] }, mail: six }
    expect(cluster()(stored, [after, before], [home], [before]).all).toEqual(expected)
  })

  it('leaves a new Service pending while every prefix has expired', () => {
    const allocate = cluster()
    expect(allocate({ web: six }, [before], [home], [before]).web).toMatchObject({
      state: 'pending',
      reason: { code: 'NoPrefix', message: expect.stringContaining('every global IPv6 prefix has expired') },
    })
    expect(allocate({ web: six }, [before]).all).toEqual(['2001:db8:1::1:0'])
  })

  it('computes the same addresses on a restarted host as on the others', () => {
    const [running, restarted] = [0, 1].map(() => cluster(new Allocator({ standalone: true })))
    running?.({ web: six }, [before])
    for (const allocate of [running, restarted])
      expect(allocate?.({ web: six }, [after, before], [home], [before]).all).toEqual([
        '2001:db8:2::1:0,2001:db8:1::1:0',
      ])
  })

  it('reports a missing prefix, and keeps existing addresses', () => {
    expect(cluster()({ web: six }).web).toMatchObject({
      state: 'pending',
      addresses: [],
      reason: {
        code: 'NoPrefix',
        message: expect.stringContaining('has ::1:0 for the Service, as a host part for the prefix of eth0'),
      },
    })
    const kept = { web: { ...six, status: ['2001:db8:1::1:7'] } }
    expect(cluster()(kept).all).toEqual(['2001:db8:1::1:7'])
    const allocate = cluster()
    allocate({ web: six }, [after, before])
    expect(allocate({ web: six }).all).toEqual(['2001:db8:2::1:0,2001:db8:1::1:0'])
  })

  it('keeps the host part after a controller restart, and when migrating from a static pool', () => {
    const status = { ...six, status: ['2001:db8:1::1:7'] }
    expect(cluster()({ mail: six, web: status }, [after]).all).toEqual(['2001:db8:2::1:0', '2001:db8:2::1:7'])
    const allocate = cluster()
    const whole = pool('home', ['2001:db8:1::1:3/128'])
    expect(allocate({ web: six }, [before], [whole]).all).toEqual(['2001:db8:1::1:3'])
    expect(allocate({ web: six }, [after, before]).all).toEqual(['2001:db8:2::1:3,2001:db8:1::1:3'])
  })

  it.each(['::1:5', '2001:db8:1::1:5'])('assigns an address requested as %s', ips => {
    expect(cluster()({ mail: { ...six, ips }, web: { ...six, ips } }, [after]).all).toEqual([
      '2001:db8:2::1:5',
      '',
    ])
  })

  it('lets a speaker find the pool of both addresses without knowing the prefixes', () => {
    const { services, pools } = new StatusAssignments().update({
      services: [service('web', { ...six, status: ['2001:db8:2::1:5', '2001:db8:1::1:5'] })],
      config: { pools: [home] },
    })
    expect(services.get('default/web')).toMatchObject({
      state: 'assigned',
      pool: 'home',
      addresses: ['2001:db8:2::1:5', '2001:db8:1::1:5'],
      poolAddresses: ['::1:5', '::1:5'],
    })
    expect(pools).toMatchObject([{ assignedIPv6: 1 }])
  })

  it.each([false, true])('allocates the same addresses as a static pool, standalone: %s', standalone => {
    const ranges = (prefix: string): readonly string[] => ['192.0.2.8/30', `${prefix}1:0/126`]
    const [whole, behind] = [
      pool('home', ranges(before)),
      { ...pool('home', ranges('::')), prefixOf: 'eth0' },
    ]
    const [one, two] = [`${before}1:1`, `${before}1:2`] as const
    const some = fc.constantFrom
    const sketches = fc.record<ServiceSketch>(
      {
        clusterIPs: some(['fd00:96::1'], dualStack),
        policy: some('PreferDualStack', 'RequireDualStack'),
        ips: some(one, two, `192.0.2.9,${one}`),
        share: some('k', 'k', 'l'),
        count: some('2', '3'),
        ports: some([80], [443]),
        status: some([one], ['192.0.2.9', two], [two, one]),
      },
      { requiredKeys: ['clusterIPs'] },
    )
    const world = fc.record({
      services: fc.dictionary(some('a', 'b', 'c', 'd', 'e'), sketches),
      nodes: fc.subarray([one, two]),
      used: fc.subarray([one, `${before}1:3`]),
    })
    fc.assert(
      fc.property(fc.array(world, { minLength: 1, maxLength: 5 }), worlds => {
        const allocators = [new Allocator({ standalone }), new Allocator({ standalone })] as const
        for (const { services, nodes, used } of worlds) {
          const common = {
            services: Object.entries(services).map(([name, sketch]) => service(name, sketch)),
            namespaces: [],
            nodeAddresses: new Map(nodes.map(address => [address, 'n'])),
            usedAddresses: new Map(used.map(address => [address, 'somebody'])),
            prefixes: new Map([['eth0', [before]]]),
          }
          const [expected, given] = [whole, behind].map((home, i) => {
            const allocation = allocators[i as 0 | 1].update({ ...common, config: { pools: [home] } })
            const all = [...allocation.services].map(([name, { state, addresses, reason }]) => {
              return [name, state, addresses, reason?.code]
            })
            return { all, usage: allocation.pools, changed: allocation.changed }
          })
          expect(given).toEqual(expected)
        }
      }),
    )
  })
})
