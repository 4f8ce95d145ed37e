import { describe, expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import type { NodeAddresses } from '../node-addresses.ts'
import type { Service } from '../resources/service.ts'
import { pool, type ServiceSketch, service } from '../test-support/service-fixtures.ts'
import type { Assignment } from './assignment.ts'
import type { ClassOptions } from './service-request.ts'
import { StatusAssignments } from './status-assignments.ts'

const pools = [pool('a', ['10.0.0.0/24', 'fd00::/64'], { avoidBuggyIPs: true }), pool('b', ['10.0.1.0/24'])]

function adopt(sketch: ServiceSketch, options: ClassOptions = {}): Assignment {
  const { services } = new StatusAssignments(options).update({
    services: [service('web', sketch)],
    config: { pools },
  })
  return services.get('default/web') as Assignment
}

describe('StatusAssignments', () => {
  it('reads the status addresses in order and in canonical form, with their pool', () => {
    expect(adopt({ status: ['FD00:0::1', '10.0.0.7'] })).toEqual({
      state: 'assigned',
      addresses: ['fd00::1', '10.0.0.7'],
      pool: 'a',
      publish: 'asIs',
    })
  })

  it.each([
    ['of another type', { type: 'NodePort', status: ['10.0.0.7'] }, 'notLoadBalancer'],
    ['of another class', { class: 'cloud', status: ['10.0.0.7'] }, 'otherClass'],
    ['that is being deleted', { isBeingDeleted: true, status: ['10.0.0.7'] }, 'beingDeleted'],
    ['without an address', {}, 'noIPAllocated'],
    ['with what is no address', { status: ['10.0.0.7', 'web'] }, 'invalidIP'],
    ['with an address outside the pools', { status: ['10.9.9.9'] }, 'ipNotAllowed'],
    ['with an address that avoidBuggyIPs leaves out', { status: ['10.0.0.255'] }, 'ipNotAllowed'],
    ['with addresses of two pools', { status: ['10.0.1.7', 'fd00::1'] }, 'ipNotAllowed'],
  ])('reports why a Service %s is not announced', (_what, sketch, code) => {
    const { addresses, reason } = adopt(sketch)
    expect(addresses).toEqual([])
    expect(reason?.code).toBe(code)
  })

  it('leaves an address to another load balancer that has put it on a node', () => {
    const status = ['10.0.0.7']
    const services = [
      service('web', { status, annotations: { 'metallb.io/ip-allocated-from-pool': 'a' } }),
      service('vip', { status }),
    ]
    const assignments = new StatusAssignments()
    const states = (user?: string): readonly string[] => {
      const used = user === undefined ? {} : { usedAddresses: new Map([['10.0.0.7', user]]) }
      const { services: view } = assignments.update({ services, config: { pools }, ...used })
      return [...view.values()].map(({ state, reason }) => reason?.message ?? state)
    }
    const left = 'another load balancer assigned 10.0.0.7, which is in use by node n1'
    expect(states('node n1')).toEqual(['assigned', left])
    expect(states()).toEqual(['assigned', 'assigned'])
  })

  it('ignores an address from another load balancer, unless the pool admits the Service', () => {
    const closed: readonly Pool[] = [
      pool('p', ['10.0.0.0/24'], { autoAssign: false, rules: { namespaces: ['shop'] } }),
    ]
    const status = ['10.0.0.7']
    const services = [
      service('web', { status, annotations: { 'metallb.io/ip-allocated-from-pool': 'p' } }),
      service('vip', { status }),
      service('till', { status, namespace: 'shop' }),
    ]
    const { services: view } = new StatusAssignments().update({ services, config: { pools: closed } })
    expect([...view].map(([key, { state }]) => `${key} ${state}`)).toEqual([
      'default/web assigned',
      'default/vip pending',
      'shop/till assigned',
    ])
  })

  it('follows statuses and pools, reports changes, and counts a shared address once', () => {
    const adopter = new StatusAssignments()
    const web = service('web', { status: ['10.0.0.7'] })
    const api = service('api', { status: ['10.0.0.7'] })
    const idle = service('idle')
    const update = (services: readonly Service[], now: readonly Pool[] = pools) =>
      adopter.update({ services, config: { pools: now } })
    expect(update([web, api, idle]).changed).toEqual(['default/api', 'default/idle', 'default/web'])
    expect(update([web, api, idle]).changed).toEqual([])
    expect(update([web, api, idle]).pools[0]).toMatchObject({
      name: 'a',
      assignedIPv4: 1,
      availableIPv4: 253,
    })
    const served = service('idle', { status: ['10.0.1.7'] })
    const moved = update([web, served])
    expect(moved.changed).toEqual(['default/api', 'default/idle'])
    expect(moved.pools.map(({ assignedIPv4 }) => assignedIPv4)).toEqual([1, 1])
    const renamed = update([web, served], [pool('c', ['10.0.0.0/23'])])
    expect(renamed.changed).toEqual(['default/idle', 'default/web'])
    expect(renamed.pools).toEqual([
      { name: 'c', assignedIPv4: 2, assignedIPv6: 0, availableIPv4: 510, availableIPv6: 0 },
    ])
  })

  it('warns about a Service that holds a node address, and does not count node addresses as available', () => {
    const adopter = new StatusAssignments()
    const services = [service('web', { status: ['10.0.0.7'] })]
    const update = (nodeAddresses: NodeAddresses) =>
      adopter.update({ services, config: { pools }, nodeAddresses })
    update(new Map())
    const {
      changed,
      services: view,
      pools: usage,
    } = update(
      new Map([
        ['10.0.0.7', 'a'],
        ['10.0.0.8', 'b'],
      ]),
    )
    expect(changed).toEqual(['default/web'])
    expect(view.get('default/web')).toMatchObject({
      state: 'assigned',
      reason: { code: 'AddressOfNode', message: expect.stringMatching(/10.0.0.7 of pool "a" .* node a/) },
    })
    expect(usage[0]).toMatchObject({ assignedIPv4: 1, availableIPv4: 252 })
    expect(
      update(
        new Map([
          ['10.0.0.7', 'a'],
          ['10.0.0.8', 'b'],
        ]),
      ).changed,
    ).toEqual([])
    update(new Map())
    expect(view.get('default/web')?.reason).toBeUndefined()
  })
})
