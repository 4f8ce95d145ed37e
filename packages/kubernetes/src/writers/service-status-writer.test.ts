import { type Assignment, parseResource, type Service } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { ServiceStatusWriter } from './service-status-writer.ts'

const service = (name: string, ip?: string): Service =>
  parseResource({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name,
      namespace: 'default',
      annotations: ip === undefined ? {} : { 'metallb.io/ip-allocated-from-pool': 'p' },
    },
    spec: { type: 'LoadBalancer' },
    status: { loadBalancer: { ingress: ip === undefined ? [] : [{ ip }] } },
  })?.resource as Service

const assigned = (ip: string): Assignment => ({
  state: 'assigned',
  addresses: [ip],
  pool: 'p',
  publish: 'addresses',
})

function setUp() {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const versions = new Map<Service, string>()
  const left: string[] = []
  const versioned = (version: string, ...of: Parameters<typeof service>): Service => {
    const one = service(...of)
    versions.set(one, version)
    return one
  }
  const writer = new ServiceStatusWriter({
    client: new Client({ transport: peer, clock }),
    clock,
    random: () => 0,
    versionOf: one => versions.get(one),
    left: ({ metadata }, addresses) => left.push(`${metadata.name} ${addresses}`),
  })
  const reconcile = (one: Service, ip: string): void =>
    writer.reconcile([one], new Map([['default/a', assigned(ip)]]))
  const answer = (version: string): object => ({
    metadata: { name: 'a', namespace: 'default', resourceVersion: version },
  })
  return { peer, clock, writer, versioned, reconcile, answer, left }
}

describe('ServiceStatusWriter', () => {
  it('writes the IPs and the pool in one patch, with the known version as a precondition', async () => {
    const { peer, versioned, reconcile, writer, answer } = setUp()
    reconcile(versioned('9', 'a'), '192.0.2.1')
    const request = await peer.next()
    expect(`${request.method} ${request.path}`).toBe('PATCH /api/v1/namespaces/default/services/a/status')
    expect(request.headers['content-type']).toBe('application/merge-patch+json')
    expect(request.body).toEqual({
      metadata: { resourceVersion: '9', annotations: { 'metallb.io/ip-allocated-from-pool': 'p' } },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1', ipMode: 'VIP' }] } },
    })
    await request.reply(200, answer('10'))
    await writer.idle()
  })

  it('does not write again before the source has seen its last write', async () => {
    const { peer, clock, versioned, reconcile, writer, answer } = setUp()
    const nine = versioned('9', 'a')
    reconcile(nine, '192.0.2.1')
    await (await peer.next()).reply(200, answer('100'))
    await writer.idle()
    // The first update to arrive predates the write.
    reconcile(versioned('99', 'a'), '192.0.2.1')
    reconcile(versioned('100', 'a', '192.0.2.1'), '192.0.2.1')
    await writer.idle()
    expect(peer.log).toHaveLength(1)
    // From then on the source is authoritative.
    reconcile(versioned('101', 'a'), '192.0.2.1')
    await clock.advanceAsync(250)
    expect((await peer.next()).body).toMatchObject({ metadata: { resourceVersion: '101' } })
  })

  it('writes again after a restore from a backup, even if the watch overtook the response', async () => {
    const { peer, clock, versioned, reconcile, writer, answer } = setUp()
    reconcile(versioned('99', 'a'), '192.0.2.1')
    const request = await peer.next()
    reconcile(versioned('100', 'a', '192.0.2.1'), '192.0.2.1')
    await request.reply(200, answer('100'))
    await writer.idle()
    reconcile(versioned('50', 'a'), '192.0.2.1')
    await clock.advanceAsync(250)
    expect((await peer.next()).body).toMatchObject({ metadata: { resourceVersion: '50' } })
  })

  it('yields to another load balancer that keeps overwriting the status, and reports that once', async () => {
    const { peer, clock, versioned, reconcile, writer, answer, left } = setUp()
    reconcile(versioned('1', 'a'), '192.0.2.1')
    for (let version = 2; version <= 10; version += 2) {
      await (await peer.next()).reply(200, answer(String(version)))
      await writer.idle()
      expect(left).toEqual([])
      reconcile(versioned(String(version + 1), 'a', '198.51.100.7'), '192.0.2.1')
      await clock.advanceAsync(1000)
    }
    reconcile(versioned('12', 'a', '198.51.100.7'), '192.0.2.1')
    await clock.advanceAsync(1000)
    expect(left).toEqual(['a 198.51.100.7'])
    expect(peer.pending).toEqual([])
    reconcile(versioned('13', 'a', '198.51.100.7'), '192.0.2.2')
    expect((await peer.next()).body).toMatchObject({
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } },
    })
  })

  it('retries after a conflict with the newer version', async () => {
    const { peer, clock, versioned, reconcile, writer, answer } = setUp()
    reconcile(versioned('9', 'a'), '192.0.2.1')
    await (await peer.next()).refuse(409, 'Conflict')
    await clock.advanceAsync(49)
    expect(peer.pending).toHaveLength(0)
    reconcile(versioned('11', 'a'), '192.0.2.2')
    await clock.advanceAsync(1)
    const again = await peer.next()
    expect(again.body).toMatchObject({
      metadata: { resourceVersion: '11' },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } },
    })
    await again.reply(200, answer('12'))
    await writer.idle()
  })

  it('clears the IPs and both pool annotations, and records the former IPs', async () => {
    const { peer, writer } = setUp()
    const old = service('a', '192.0.2.1')
    const annotations = { ...old.metadata.annotations, 'metallb.universe.tf/ip-allocated-from-pool': 'p' }
    const nothing: Assignment = { state: 'pending', addresses: [], publish: 'nothing' }
    writer.reconcile(
      [{ ...old, metadata: { ...old.metadata, annotations } }],
      new Map([['default/a', nothing]]),
    )
    expect((await peer.next()).body).toEqual({
      metadata: {
        annotations: {
          'carillon.io/former-addresses': '192.0.2.1',
          'metallb.io/ip-allocated-from-pool': null,
          'metallb.universe.tf/ip-allocated-from-pool': null,
        },
      },
      status: { loadBalancer: { ingress: null } },
    })
  })

  it('removes the annotation of former IPs with the next assignment', async () => {
    const { peer, writer } = setUp()
    const one = service('a')
    const annotations = { 'carillon.io/former-addresses': '192.0.2.1' }
    const waiting = { ...one, metadata: { ...one.metadata, annotations } }
    const nothing: Assignment = { state: 'pending', addresses: [], publish: 'nothing' }
    writer.reconcile([waiting], new Map([['default/a', nothing]]))
    await writer.idle()
    expect(peer.log).toEqual([])
    writer.reconcile([waiting], new Map([['default/a', assigned('192.0.2.1')]]))
    expect((await peer.next()).body).toMatchObject({
      metadata: { annotations: { 'carillon.io/former-addresses': null } },
    })
  })

  it('ignores Services of other controllers, and drops the write for a deleted Service', async () => {
    const { peer, clock, writer, versioned, reconcile } = setUp()
    const others: Assignment = { state: 'ignored', addresses: [], publish: 'asIs' }
    writer.reconcile([versioned('9', 'a', '198.51.100.1')], new Map([['default/a', others]]))
    await writer.idle()
    expect(peer.log).toEqual([])
    reconcile(versioned('10', 'a'), '192.0.2.1')
    await (await peer.next()).refuse(404, 'NotFound', '', { name: 'a', kind: 'services' })
    writer.reconcile([], new Map())
    await clock.advanceAsync(60_000)
    expect(peer.log).toHaveLength(1)
  })

  describe('when one object is denied', () => {
    const denied = 'services "a" is forbidden: admission webhook "x" denied the request: User "x" cannot pass'
    const policy =
      "services \"a\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no"
    const role = 'services "a" is forbidden: User "x" cannot patch resource "services/status" in API group ""'

    /** Writes one Service, then denies the write of another. */
    async function refuseSecond(code: number, reason: string, message: string) {
      const all = setUp()
      const { writer, peer, clock, answer } = all
      const names = ['first', 'a', 'b', 'c']
      const services = names.map(name => all.versioned('9', name))
      const write = (count: number): void =>
        writer.reconcile(
          services.slice(0, count),
          new Map(names.map((name, i) => [`default/${name}`, assigned(`192.0.2.${i}`)])),
        )
      write(1)
      await (await peer.next('first/')).reply(200, answer('10'))
      write(2)
      await (await peer.next('a/status')).refuse(code, reason, message)
      // A forbidden `patch` falls back to `update`.
      if (message === role) await (await peer.next('/a')).refuse(code, reason, message)
      return { ...all, write, clock }
    }

    it.each([
      ['by a webhook', 403, 'Forbidden', denied],
      ['by a webhook that returns 401', 401, 'Unauthorized', denied],
      ['by a webhook that returns 429', 429, 'TooManyRequests', denied],
      ['by a webhook that returns 400', 400, 'BadRequest', denied],
      ['by a policy', 422, 'Invalid', policy],
      ['by a quota', 403, 'Forbidden', 'services "a" is forbidden: exceeded quota: x'],
      ['by a role for other namespaces', 403, 'Forbidden', role],
    ])(
      '%s, writes the other objects immediately and retries the denied object later',
      async (_, code, reason, message) => {
        const { peer, clock, write, writer, answer } = await refuseSecond(code, reason, message)
        write(4)
        for (const name of ['b', 'c']) await (await peer.next(`${name}/status`)).reply(200, answer('10'))
        expect(peer.pending).toEqual([])
        expect(writer.status()).toEqual({ writer: 'service-status', pending: 1 })
        await clock.advanceAsync(100)
        await (await peer.next('a/status')).reply(200, answer('10'))
        await writer.idle()
        expect(peer.renewals).toBe(0)
      },
    )
  })

  it('clears the queue on hold', async () => {
    const { peer, clock, writer, versioned, reconcile } = setUp()
    const a = versioned('9', 'a')
    reconcile(a, '192.0.2.1')
    const request = await peer.next()
    writer.hold()
    expect(request.cancelled).toBe(true)
    await writer.idle()
    await clock.advanceAsync(60_000)
    expect(peer.pending).toHaveLength(0)
    reconcile(a, '192.0.2.7')
    expect((await peer.next()).body).toMatchObject({
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } },
    })
  })

  it('writes the same with a list of changes as with a full comparison', async () => {
    const steps = fc.array(
      fc.record({
        name: fc.constantFrom('a', 'b', 'c', 'd'),
        what: fc.constantFrom('service', 'assignment', 'both', 'gone'),
        ip: fc.constantFrom('192.0.2.1', '192.0.2.2'),
      }),
      { maxLength: 12 },
    )
    await fc.assert(
      fc.asyncProperty(steps, async changes => {
        const [full, incremental] = [setUp(), setUp()]
        const services = new Map<string, Service>()
        const assignments = new Map<string, Assignment>()
        for (const { name, what, ip } of changes) {
          const key = `default/${name}`
          if (what === 'gone') {
            services.delete(name)
            assignments.delete(key)
          } else {
            if (what !== 'assignment' || !services.has(name)) services.set(name, service(name, ip))
            if (what !== 'service') assignments.set(key, assigned(ip))
          }
          const list = [...services.values()].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
          full.writer.reconcile(list, assignments)
          incremental.writer.reconcile(list, assignments, [key])
          expect(incremental.writer.status()).toEqual(full.writer.status())
        }
        await Promise.all([full.peer.next().catch(() => {}), incremental.peer.next().catch(() => {})])
        expect(incremental.peer.log).toEqual(full.peer.log)
      }),
    )
  })
})
