import { describe, expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import { dualStack, namespace, pool, type ServiceSketch, service } from '../test-support/service-fixtures.ts'
import { Allocator } from './allocator.ts'

type Sketches = Readonly<Record<string, ServiceSketch>>

/** Returns a function that updates the allocation, and returns each Service's addresses and shortage reason. */
function allocating(pools: readonly Pool[], standalone = false) {
  const allocator = new Allocator({ standalone })
  return (sketches: Sketches): Readonly<Record<string, string>> => {
    const { services } = allocator.update({
      services: Object.entries(sketches).map(([name, sketch]) => service(name, sketch)),
      namespaces: [namespace('default')],
      config: { pools },
    })
    return Object.fromEntries(
      Object.keys(sketches).map(name => {
        const { addresses = [], reason } = services.get(`default/${name}`) ?? {}
        return [name, `${addresses.join(' ')}${reason ? `: ${reason.message}` : ''}`]
      }),
    )
  }
}

const big = pool('big', ['10.0.0.0/24', 'fd00::/120'])
const small = pool('small', ['10.0.0.0/30'])

describe('a Service that asks for several addresses', () => {
  it('gets the requested count per family, and keeps the first addresses when the count changes', () => {
    const allocate = allocating([big])
    expect(allocate({ web: { count: '2' } })).toEqual({ web: '10.0.0.0 10.0.0.1' })
    expect(allocate({ web: { count: '2' }, api: {} })).toMatchObject({ api: '10.0.0.2' })
    expect(allocate({ web: { count: '3' }, api: {} }).web).toBe('10.0.0.0 10.0.0.1 10.0.0.3')
    expect(allocate({ web: {}, api: {} })).toEqual({ web: '10.0.0.0', api: '10.0.0.2' })
    const pairs = { clusterIPs: dualStack, count: '2' }
    expect(allocating([big])({ web: pairs }).web).toBe('10.0.0.0 fd00:: 10.0.0.1 fd00::1')
  })

  it('adopts them from its status', () => {
    const status = ['10.0.0.7', '10.0.0.5', '10.0.0.6']
    expect(allocating([big])({ web: { count: '3', status } }).web).toBe('10.0.0.7 10.0.0.5 10.0.0.6')
    expect(allocating([big])({ web: { count: '2', status } }).web).toBe('10.0.0.7 10.0.0.5')
  })

  it('gets additional addresses only after every Service has one, and reports the shortage', () => {
    const allocate = allocating([small])
    const few = allocate({ web: { count: '4' }, api: {}, db: {} })
    expect(few).toMatchObject({ api: '10.0.0.0', db: '10.0.0.1' })
    expect(few.web).toMatch(
      /^10.0.0.2 10.0.0.3: the Service has 2 of the 4 IPv4 addresses that .* pool "small" has no more/,
    )
    expect(allocate({ web: { count: '4' } }).web).toBe('10.0.0.2 10.0.0.3 10.0.0.0 10.0.0.1')
  })

  it('may request some or all of them explicitly', () => {
    const allocate = allocating([big])
    expect(allocate({ web: { count: '3' } }).web).toBe('10.0.0.0 10.0.0.1 10.0.0.2')
    expect(allocate({ web: { count: '3', ips: '10.0.0.9' } }).web).toBe('10.0.0.9 10.0.0.0 10.0.0.1')
    expect(allocate({ web: { count: '2', ips: '10.0.0.8,10.0.0.9' } }).web).toBe('10.0.0.8 10.0.0.9')
    expect(allocate({ web: { count: '2', ips: '10.0.0.7,10.0.0.8,10.0.0.9' } }).web).toMatch(/can have 2/)
  })

  it('gets one address and a reason if the count is invalid', () => {
    expect(allocating([big])({ web: { count: 'many' } }).web).toBe(
      '10.0.0.0: the annotation carillon.io/addresses: "many" has no effect: write a number from 1 to 32, such as "3"',
    )
  })

  it("does not change other Services' addresses in standalone mode", () => {
    const allocate = allocating([big], true)
    const before = allocate({ api: {}, web: {} })
    expect(allocate({ api: { count: '3' }, web: {} })).toEqual({
      ...before,
      api: '10.0.0.0 10.0.0.2 10.0.0.3',
    })
  })
})
