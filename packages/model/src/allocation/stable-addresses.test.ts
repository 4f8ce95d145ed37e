import { describe, expect, it } from 'vitest'
import type { Pool } from '../config/config.ts'
import type { Service } from '../resources/service.ts'
import { dualStack, namespace, pool, type ServiceSketch, service } from '../test-support/service-fixtures.ts'
import { Allocator } from './allocator.ts'
import type { Assignment } from './assignment.ts'
import { RecentAddresses } from './recent-addresses.ts'

const minute = 60_000

/** A controller's allocation, with a clock, and Services whose status follows. */
class Cluster {
  now = Date.parse('2026-01-01T00:00:00Z')
  recent = this.#remember()
  #allocator = new Allocator({ recentAddresses: this.recent })
  readonly #services = new Map<string, Service>()
  #pools: readonly Pool[]

  constructor(...pools: readonly Pool[]) {
    this.#pools = pools
  }

  #remember(): RecentAddresses {
    return new RecentAddresses({ delayMs: 5 * minute, now: () => this.now })
  }

  #update(): ReadonlyMap<string, Assignment> {
    return this.#allocator.update({
      services: [...this.#services.values()],
      namespaces: [namespace('default')],
      config: { pools: this.#pools },
    }).services
  }

  /** The addresses of each Service as one text, after these changes: absent sketches remove. */
  put(sketches: Readonly<Record<string, ServiceSketch | undefined>> = {}): Readonly<Record<string, string>> {
    for (const [name, sketch] of Object.entries(sketches))
      if (sketch) this.#services.set(name, service(name, sketch))
      else this.#services.delete(name)
    const services = this.#update()
    return Object.fromEntries(
      [...this.#services.keys()].map(name => [name, services.get(`default/${name}`)?.addresses.join() ?? '']),
    )
  }

  pools(...pools: readonly Pool[]): Readonly<Record<string, string>> {
    this.#pools = pools
    return this.put()
  }

  why(name: string): string | undefined {
    return this.#update().get(`default/${name}`)?.reason?.message
  }

  /** Simulates a leader change. The new controller has the current Services and the state that its predecessor stored. */
  succeed(): this {
    const stored = String(this.recent)
    const held = this.put()
    for (const [name, addresses] of Object.entries(held)) {
      const one = this.#services.get(name) as Service
      const ingress = addresses === '' ? [] : addresses.split(',').map(ip => ({ ip }))
      this.#services.set(name, { ...one, status: { loadBalancer: { ingress } } })
    }
    this.recent = this.#remember()
    this.recent.read(stored)
    this.#allocator = new Allocator({ recentAddresses: this.recent })
    return this
  }
}

const four = pool('four', ['10.0.0.0/30'])

describe('a released address', () => {
  it('is reassigned only after the delay, also after a leader change', () => {
    const cluster = new Cluster(four)
    expect(cluster.put({ a: {}, b: {} })).toEqual({ a: '10.0.0.0', b: '10.0.0.1' })
    expect(cluster.put({ a: undefined, c: {} })).toEqual({ b: '10.0.0.1', c: '10.0.0.2' })
    cluster.now += 4 * minute
    expect(cluster.succeed().put({ d: {} })).toMatchObject({ d: '10.0.0.3' })
    cluster.now += minute
    expect(cluster.put({ d: undefined, e: {} })).toMatchObject({ e: '10.0.0.0' })
  })

  it('is not assigned to a Service that arrives in the same update', () => {
    const cluster = new Cluster(four)
    expect(cluster.put({ a: {} })).toEqual({ a: '10.0.0.0' })
    expect(cluster.put({ a: { ips: '10.0.0.3' }, b: {} })).toEqual({ a: '10.0.0.3', b: '10.0.0.1' })
  })

  it('is reassigned immediately if no other address is free, oldest first', () => {
    const cluster = new Cluster(four)
    cluster.put({ a: {}, b: {}, c: {}, d: {} })
    for (const name of ['c', 'a', 'b']) {
      cluster.now += 1000
      cluster.put({ [name]: undefined })
    }
    expect(cluster.succeed().put({ e: {} })).toMatchObject({ e: '10.0.0.2' })
    expect(cluster.put({ f: {}, g: {}, h: {} })).toMatchObject({ f: '10.0.0.0', g: '10.0.0.1', h: '' })
  })

  it('is avoided while another pool has a free address, unless that would cost a family', () => {
    const cluster = new Cluster(pool('a', ['10.0.0.0/32']), pool('b', ['10.0.1.0/32']))
    cluster.put({ a: {} })
    expect(cluster.put({ a: undefined, b: {} })).toEqual({ b: '10.0.1.0' })
    const dual: ServiceSketch = { clusterIPs: dualStack, policy: 'PreferDualStack' }
    const both = new Cluster(pool('both', ['10.0.0.0/31', 'fd00::/128']))
    expect(both.put({ a: dual })).toEqual({ a: '10.0.0.0,fd00::' })
    expect(both.put({ a: undefined, b: dual })).toEqual({ b: '10.0.0.1,fd00::' })
  })

  it('is assigned immediately to its previous holder, or on explicit request', () => {
    const cluster = new Cluster(four)
    cluster.put({ a: {}, b: {} })
    cluster.put({ a: undefined, b: undefined })
    expect(cluster.put({ c: { ips: '10.0.0.0' } })).toEqual({ c: '10.0.0.0' })
    expect(cluster.put({ b: {} })).toEqual({ c: '10.0.0.0', b: '10.0.0.1' })
    expect(cluster.put({ b: { ips: '10.0.0.3' } })).toMatchObject({ b: '10.0.0.3' })
    expect(cluster.put({ d: {} })).toMatchObject({ d: '10.0.0.2' })
  })

  it('is remembered for the most recent Services that fit the size limit', () => {
    const { recent } = new Cluster(four)
    for (let i = 0; i < 5000; i++) recent.add(`shop/web-${i}`, [`10.0.${i >> 8}.${i & 255}`])
    const text = String(recent)
    expect(text.length).toBeLessThan(50_000)
    expect(text.split(' ').length).toBeGreaterThan(1000)
    expect(text).toContain('shop/web-4999=10.0.19.135@')
    const other = new Cluster(four).recent
    other.read(`${text} nonsense a=b@c shop/odd=10.0.0.300@1767225600`)
    expect(other.of('shop/web-4999')).toEqual(['10.0.19.135'])
    expect(String(other)).toContain(text)
  })
})

describe('a pool that is replaced', () => {
  it('restores the addresses of Services in any order', () => {
    const former = (...addresses: readonly string[]): ServiceSketch => ({
      annotations: { 'carillon.io/former-addresses': addresses.join(',') },
    })
    const cluster = new Cluster()
    cluster.put({ a: former('10.0.0.2'), b: {}, c: former('10.0.0.0'), d: former('10.9.9.9') })
    const again = { a: '10.0.0.2', b: '10.0.0.1', c: '10.0.0.0', d: '10.0.0.3' }
    expect(cluster.pools(pool('renamed', ['10.0.0.0/30']))).toEqual(again)
  })

  it('restores both addresses of a pair, even if only one was lost', () => {
    const dual: ServiceSketch = { clusterIPs: dualStack, policy: 'PreferDualStack' }
    const both = pool('both', ['10.0.0.0/29', 'fd00::/125'])
    const cluster = new Cluster(both)
    cluster.put({ b: dual })
    const before = cluster.put({ a: dual })
    expect(cluster.pools(pool('both', ['fd00::/125']))).toEqual({ a: 'fd00::1', b: 'fd00::' })
    expect(cluster.pools(both)).toEqual({ a: 'fd00::1,10.0.0.1', b: 'fd00::,10.0.0.0' })
    expect(before).toEqual({ a: '10.0.0.1,fd00::1', b: '10.0.0.0,fd00::' })
  })

  it('does not restore an address that is in use or no longer allowed for the Service', () => {
    const annotations = { 'carillon.io/former-addresses': '10.0.0.0' }
    const cluster = new Cluster(four)
    cluster.put({ b: { status: ['10.0.0.0'] }, a: { annotations } })
    expect(cluster.put()).toEqual({ b: '10.0.0.0', a: '10.0.0.1' })
    const closed = new Cluster(pool('closed', ['10.0.0.0/30'], { autoAssign: false }))
    expect(closed.put({ a: { annotations } })).toEqual({ a: '' })
    expect(closed.put({ a: { annotations, pool: 'closed' } })).toEqual({ a: '10.0.0.0' })
  })
})

describe('a reserved address', () => {
  const reserved = new Map([
    ['10.0.0.0', 'default/web'],
    ['fd00::5', 'default/web'],
  ])
  const kept: Pool = { ...pool('kept', ['10.0.0.0/31', 'fd00::/120'], { autoAssign: false }), reserved }

  it('is assigned automatically, and only to its Service', () => {
    const cluster = new Cluster(kept, pool('open', ['10.1.0.0/24', 'fd01::/120']))
    cluster.put({ a: { pool: 'kept' }, b: { pool: 'kept' }, c: { ips: '10.0.0.0' } })
    expect(cluster.put()).toEqual({ a: '10.0.0.1', b: '', c: '' })
    expect(cluster.why('b')).toContain('all 2 are in use or reserved')
    expect(cluster.why('c')).toContain('10.0.0.0 is reserved for Service default/web')
    const web: ServiceSketch = { clusterIPs: dualStack, policy: 'RequireDualStack' }
    expect(cluster.put({ web })).toMatchObject({ web: '10.0.0.0,fd00::5' })
    expect(cluster.put({ web: undefined })).toEqual({ a: '10.0.0.1', b: '', c: '' })
  })

  it('is not counted as available', () => {
    const usage = (...services: readonly Service[]) =>
      new Allocator().update({ services, namespaces: [], config: { pools: [kept] } }).pools[0]
    expect(usage()).toMatchObject({ assignedIPv4: 0, availableIPv4: 1, availableIPv6: 255 })
    expect(usage(service('web'))).toMatchObject({ assignedIPv4: 1, availableIPv4: 1 })
  })

  it('stays with its current holder, while the reserving Service gets another address', () => {
    const cluster = new Cluster({ ...kept, autoAssign: true })
    expect(cluster.put({ a: { status: ['10.0.0.0'] }, web: {} })).toEqual({ a: '10.0.0.0', web: '10.0.0.1' })
  })

  it('goes to its waiting Service as soon as the holder releases it', () => {
    const cluster = new Cluster(kept)
    expect(cluster.put({ a: { status: ['10.0.0.0'] }, web: {} })).toEqual({ a: '10.0.0.0', web: '' })
    expect(cluster.put({ a: undefined })).toEqual({ web: '10.0.0.0' })
  })

  it('also applies in standalone mode', () => {
    const { services } = new Allocator({ standalone: true }).update({
      services: [service('a', { clusterIPs: [] }), service('web', { clusterIPs: [] })],
      namespaces: [],
      config: { pools: [{ ...kept, autoAssign: true }] },
    })
    expect([...services.values()].map(({ addresses }) => addresses)).toEqual([
      ['10.0.0.1'],
      ['10.0.0.0', 'fd00::5'],
    ])
  })
})
