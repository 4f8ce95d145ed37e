import { type Client, connect, LeaderElection, resourceTypes } from '@carillon/kubernetes'
import { afterEach, describe, expect, it } from 'vitest'
import { forbidden } from '../../support/api-server/forbidden.ts'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

async function begin(): Promise<KubeFixture> {
  const fixture = await KubeFixture.begin()
  open.push(fixture)
  return fixture
}

function candidate(fixture: KubeFixture, identity: string, client = fixture.client) {
  const { namespace, clock, random, log } = fixture
  const election = new LeaderElection({
    client,
    namespace,
    name: 'carillon-controller',
    identity,
    clock,
    random,
    log,
  })
  open.push(election)
  const events: string[] = []
  const terms: AbortSignal[] = []
  election.events.on('leader:elected', term => {
    events.push('elected')
    terms.push(term)
  })
  election.events.on('leader:lost', () => events.push('lost'))
  election.start()
  return { election, events, terms }
}

const spec = async (fixture: KubeFixture): Promise<Json> =>
  (
    await fixture.server.store.get<Json>({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      namespace: fixture.namespace,
      name: 'carillon-controller',
    })
  )?.spec

describe('LeaderElection with two candidates', () => {
  it('the leader keeps leading while it renews the Lease', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const b = candidate(fixture, 'b')
    for (let i = 0; i < 30; i++) {
      const { renewTime } = await spec(fixture)
      await fixture.clock.advanceAsync(2000)
      await until(async () => (await spec(fixture)).renewTime !== renewTime)
      expect([a.election.leading, b.election.leading]).toEqual([true, false])
    }
    expect(await spec(fixture)).toMatchObject({
      holderIdentity: 'a',
      leaseDurationSeconds: 15,
      leaseTransitions: 0,
      acquireTime: '2026-01-01T00:00:00.000000Z',
    })
    expect(b.election.status()).toEqual({ leading: false, holder: 'a' })
    expect([a.events, b.events]).toEqual([['elected'], []])
  })

  it('the standby takes over from a failed leader only after the Lease expires', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const b = candidate(fixture, 'b')
    await until(() => b.election.status().holder === 'a', fixture.clock)
    await a.election[Symbol.asyncDispose]()
    const died = fixture.clock.now()
    await until(() => b.election.leading, fixture.clock, 100)
    expect(fixture.clock.now() - died).toBeGreaterThan(10_000)
    expect(await spec(fixture)).toMatchObject({ holderIdentity: 'b', leaseTransitions: 1 })
  })

  it('the standby takes over within seconds when the leader releases the Lease', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const b = candidate(fixture, 'b')
    await until(() => b.election.status().holder === 'a', fixture.clock)
    const left = a.election.leave()
    expect(a.election.leading).toBe(false)
    await left
    expect(a.events).toEqual(['elected', 'lost'])
    expect((await spec(fixture)).holderIdentity).toBe('')
    const gone = fixture.clock.now()
    await until(() => b.election.leading, fixture.clock, 10)
    expect(fixture.clock.now() - gone).toBeLessThan(4000)
  })

  it('the leader steps down before its Lease expires while the API server is down', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    await fixture.server.faults.down()
    const since = fixture.clock.now()
    await until(() => !a.election.leading, fixture.clock, 10)
    expect(fixture.clock.now() - since).toBeLessThanOrEqual(10_000)
    await until(() => a.events.includes('lost'), fixture.clock, 10)
    const warnings = fixture.log.lines.filter(
      ({ message }) => message === 'the Lease cannot be read or written',
    )
    expect(warnings.map(({ fields }) => fields.code)).toEqual(['API_UNREACHABLE'])
    await fixture.server.faults.up()
    await until(() => a.election.leading, fixture.clock, 100)
    expect(a.events).toEqual(['elected', 'lost', 'elected'])
    expect(a.terms.map(({ aborted }) => aborted)).toEqual([true, false])
  })

  it('the leader steps down at its next renewal when another holder overwrites the Lease', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const name = { namespace: fixture.namespace, name: 'carillon-controller' }
    const lease = await fixture.server.store.get<Json>({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      ...name,
    })
    await fixture.server.store.update({
      ...lease,
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      spec: { ...lease.spec, holderIdentity: 'somebody' },
    })
    await fixture.clock.advanceAsync(2000)
    await until(() => a.events.includes('lost'))
    expect(a.election.leading).toBe(false)
    await until(() => a.election.status().holder === 'somebody')
  })

  it('the leader survives edits and deletion of its Lease, and preserves foreign fields', async () => {
    const fixture = await begin()
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const name = { namespace: fixture.namespace, name: 'carillon-controller' }
    const key = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', ...name }
    const owner = await fixture.pod('controller')
    const metadata = { labels: { team: 'net' }, annotations: { note: 'x' }, ownerReferences: [owner] }
    const renewed = async (): Promise<Json> => {
      const before = (await spec(fixture))?.renewTime
      await until(async () => {
        const { renewTime } = (await spec(fixture)) ?? {}
        return renewTime !== undefined && renewTime !== before
      }, fixture.clock)
      return fixture.server.store.get<Json>(key)
    }
    for (let i = 0; i < 3; i++) {
      await fixture.client.patch(resourceTypes.leases, name, { metadata, spec: { strategy: `s${i}` } })
      expect(await renewed()).toMatchObject({ metadata, spec: { holderIdentity: 'a', strategy: `s${i}` } })
    }
    await fixture.server.store.delete(key)
    expect(await renewed()).toMatchObject({ spec: { holderIdentity: 'a' } })
    expect([a.events, a.election.leading]).toEqual([['elected'], true])
    await fixture.client.patch(resourceTypes.leases, name, { metadata })
    await a.election.leave()
    expect(await fixture.server.store.get<Json>(key)).toMatchObject({
      metadata,
      spec: { holderIdentity: '' },
    })
  })
})

describe('LeaderElection on standby', () => {
  const resource = 'leases.coordination.k8s.io'

  /** Starts a leader, and a standby that has received a renewal through its watch. */
  async function pair(fixture: KubeFixture, client?: Client) {
    const { server, clock } = fixture
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    expect(server.watches).toBe(0)
    const b = candidate(fixture, 'b', client)
    await until(() => server.watches === 1)
    let renewals = 0
    /** Waits for one more renewal. The clock is then stopped, so the standby can see it only through the watch. */
    const renewed = async (): Promise<void> => {
      const text = String(++renewals)
      a.election.note('renewals', text)
      await clock.advanceAsync(2000)
      await until(() => [a, b].every(({ election }) => election.noted('renewals') === text))
    }
    await renewed()
    return { a: a.election, b: b.election, renewed }
  }

  /** Waits until the watch reports the Lease as free, then until the standby leads after its short delay. */
  async function takesOver({ clock }: KubeFixture, election: LeaderElection): Promise<void> {
    await until(() => election.status().holder === '')
    await clock.advanceAsync(250)
    await until(() => election.leading)
  }

  it('does not poll while its watch reports renewals, and leads at once when the Lease is released', async () => {
    const fixture = await begin()
    const { a, b, renewed } = await pair(fixture)
    const before = fixture.server.requests.count('get', resource)
    for (let i = 0; i < 30; i++) await renewed()
    expect(fixture.server.requests.count('get', resource)).toBe(before)
    await a.leave()
    await takesOver(fixture, b)
    await until(() => fixture.server.watches === 0)
  })

  it('leads at once when the Lease is deleted', async () => {
    const fixture = await begin()
    const { a, b } = await pair(fixture)
    await a[Symbol.asyncDispose]()
    const name = { namespace: fixture.namespace, name: 'carillon-controller' }
    await fixture.client.delete(resourceTypes.leases, name)
    await takesOver(fixture, b)
  })

  it('detects a stalled watch on an open connection and starts a new watch', async () => {
    const fixture = await begin()
    const proxy = await TcpProxy.to(fixture.server.url)
    const { client } = await connect({
      kubeconfig: { getCurrentCluster: () => ({ server: proxy.url }), applyToHTTPSOptions: async () => {} },
      clock: fixture.clock,
    })
    open.push(proxy, client)
    const { a, b } = await pair(fixture, client)
    proxy.stall()
    a.note('silent', 'yes')
    await until(() => b.noted('silent'), fixture.clock, 10)
    await until(() => fixture.server.requests.count('watch', resource) > 1)
    await a.leave()
    await takesOver(fixture, b)
  })

  it('falls back to polling, without a warning, if it may not watch the Lease', async () => {
    const fixture = await begin()
    const { server, clock } = fixture
    server.faults.refuse(1000, forbidden('watch', resource), { verb: 'watch', resource })
    const a = candidate(fixture, 'a')
    await until(() => a.election.leading)
    const b = candidate(fixture, 'b')
    await until(() => server.requests.count('watch', resource) === 1)
    const before = server.requests.count('get', resource)
    await until(() => server.requests.count('get', resource) > before + 10, clock, 10)
    expect(server.requests.count('watch', resource)).toBe(1)
    await a.election.leave()
    await until(() => b.election.leading, clock, 10)
    expect(fixture.log.lines.filter(({ message }) => message.includes('cannot be'))).toEqual([])
  })

  it.each(['leave', 'close'] as const)('ends its watch on %s()', async end => {
    const fixture = await begin()
    const { b } = await pair(fixture)
    await b[end]()
    await until(() => fixture.server.watches === 0)
  })

  it('ends its watch on disposal', async () => {
    const fixture = await begin()
    const { b } = await pair(fixture)
    await b[Symbol.asyncDispose]()
    await until(() => fixture.server.watches === 0)
  })
})
