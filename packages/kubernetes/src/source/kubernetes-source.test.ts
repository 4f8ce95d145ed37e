import type { Resource, Service, Snapshot } from '@carillon/model'
import type { CarillonError } from '@carillon/runtime'
import { FakeClock, RecordingLogger, RecordingMetrics, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import { ScriptedPeer, type ScriptedRequest } from '../test-support/scripted-peer.ts'
import { KubernetesSource } from './kubernetes-source.ts'
import type { KubernetesSourceOptions } from './kubernetes-source-options.ts'
import type { SnapshotTranslation } from './translation.ts'

const service = (name: string, version: string, port = 80): object => ({
  metadata: { name, namespace: 'default', resourceVersion: version },
  spec: { type: 'LoadBalancer', ports: [{ port }] },
})

const pool = (name: string, version: string): object => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name, namespace: 'metallb-system', resourceVersion: version },
  spec: { addresses: ['192.0.2.0/24'] },
})

function setUp(options: Partial<KubernetesSourceOptions> = {}) {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const metrics = new RecordingMetrics()
  const source = new KubernetesSource({
    client: new Client({ transport: peer, clock }),
    namespace: 'metallb-system',
    clock,
    random: () => 0,
    log,
    metrics,
    kinds: ['services', 'pools'],
    ...options,
  })
  const snapshots: Snapshot[] = []
  const failures: CarillonError[] = []
  source.events.on('snapshot:changed', snapshot => snapshots.push(snapshot))
  source.events.on('source:failed', error => failures.push(error))
  return { peer, clock, log, metrics, source, snapshots, failures }
}

/** A source that is watching two Services and a pool. */
async function watching(options: Partial<KubernetesSourceOptions> = {}) {
  const parts = setUp(options)
  const started = parts.source.start()
  await (await parts.peer.next('/services')).list('10', [service('a', '1'), service('b', '2')])
  await (await parts.peer.next('/ipaddresspools')).list('10', [pool('p', '3')])
  const snapshot = await started
  const services = await parts.peer.next('/services?watch')
  await services.open()
  const pools = await parts.peer.next('/ipaddresspools?watch')
  await pools.open()
  return { ...parts, snapshot, services, pools }
}

const names = ({ services }: Snapshot): readonly string[] => services.map(({ metadata }) => metadata.name)

describe('KubernetesSource', () => {
  it('translates objects of additional kinds, and tracks their originals', async () => {
    const stored = new Map<Resource, Resource>()
    const seen: (readonly string[])[] = []
    const translation: SnapshotTranslation = {
      kinds: [{ group: 'example.com', version: 'v1', plural: 'ranges', kind: 'Range', namespaced: false }],
      translate(snapshot, [ranges = []]) {
        seen.push(ranges.map(({ metadata }) => metadata.name ?? ''))
        const services = snapshot.services.map(one => ({ ...one }))
        for (const [i, one] of services.entries()) stored.set(one, snapshot.services[i] as Service)
        return { ...snapshot, services }
      },
      originalOf: object => stored.get(object) ?? object,
    }
    const { peer, source, clock, snapshots } = setUp({ kinds: ['services'], translation })
    const started = source.start()
    await (await peer.next('/services')).list('10', [service('a', '7')])
    await (await peer.next('/apis/example.com/v1/ranges')).list('10', [{ metadata: { name: 'one' } }])
    const [first] = (await started).services
    expect(source.versionOf('services', first as Service)).toBe('7')
    const watch = await peer.next('/ranges?watch')
    await watch.open()
    await watch.sendEvents({ type: 'ADDED', object: { metadata: { name: 'two', resourceVersion: '11' } } })
    await clock.advanceAsync(5)
    expect(seen).toEqual([['one'], ['one', 'two']])
    expect(snapshots).toHaveLength(1)
  })

  it('publishes its first snapshot once every kind has synced, and reads MetalLB kinds only in its own namespace', async () => {
    const { peer, source } = setUp()
    let snapshot: Snapshot | undefined
    void source.start().then(first => {
      snapshot = first
    })
    await settle()
    expect(peer.log).toEqual([
      'GET /api/v1/services?resourceVersion=0',
      'GET /apis/metallb.io/v1beta1/namespaces/metallb-system/ipaddresspools?resourceVersion=0',
    ])
    await (await peer.next('/services')).list('10', [service('a', '1')], 'more')
    await (await peer.next('/ipaddresspools')).list('11', [pool('p', '3')])
    expect(source.status()).toMatchObject({ synced: false, kinds: [{ synced: false }, { synced: true }] })
    expect(snapshot).toBeUndefined()
    await (await peer.next('continue=more')).list('10', [service('b', '2')])
    expect(snapshot && names(snapshot)).toEqual(['a', 'b'])
    expect(snapshot?.pools.map(({ metadata }) => metadata.name)).toEqual(['p'])
    expect(source.current()).toBe(snapshot)
    expect(source.status().synced).toBe(true)
  })

  it('publishes one snapshot for a burst of changes, keeping the identity of unchanged objects', async () => {
    const { services, clock, snapshots, snapshot } = await watching()
    await services.sendEvents({ type: 'ADDED', object: service('c', '20') })
    await services.sendEvents({ type: 'MODIFIED', object: service('b', '21', 81) })
    await clock.advanceAsync(4)
    expect(snapshots).toHaveLength(0)
    await clock.advanceAsync(1)
    expect(snapshots.map(names)).toEqual([['a', 'b', 'c']])
    expect(snapshots[0]?.services[0]).toBe(snapshot.services[0])
    expect(snapshots[0]?.pools).toBe(snapshot.pools)
  })

  // The first few snapshots are not delayed. After that, the cooldown is four times the cost, or the result
  // of `rest`.
  it.each([
    { name: 'default', options: {}, expected: [5, 5, 5, 10, 40, 40, 40, 40] },
    {
      name: 'custom',
      options: { rest: (costMs: number) => 9 * costMs },
      expected: [5, 5, 75, 90, 90, 90, 90, 90],
    },
  ])('adds a cooldown between snapshots whose listeners are slow: $name', async ({ options, expected }) => {
    const time = new FakeClock()
    let spent = 0
    const clock = {
      now: () => time.now() + spent,
      date: () => time.date(),
      after: (ms: number, run: () => void) => time.after(ms, run),
    }
    const { services, source, snapshots } = await watching({ clock, ...options })
    source.events.on('snapshot:changed', () => {
      spent += 10
    })
    const waits: number[] = []
    const change = async (version: number): Promise<void> => {
      const before = snapshots.length
      await services.sendEvents({ type: 'MODIFIED', object: service('a', `${version}`, version) })
      let waited = 0
      for (; snapshots.length === before; waited++) await time.advanceAsync(1)
      waits.push(waited)
    }
    for (let version = 81; version < 89; version++) await change(version)
    expect(waits).toEqual(expected)
    await time.advanceAsync(1000)
    await change(90)
    expect(waits.at(-1)).toBe(5)
  })

  it('keeps a deleted pool until it is recreated or the grace period ends', async () => {
    const { clock, pools, source, snapshots } = await watching({ keepDeletedMs: 3000 })
    const has = () => source.current().pools.map(({ metadata }) => metadata.name)
    await pools.sendEvents({ type: 'DELETED', object: pool('p', '11') })
    await clock.advanceAsync(2000)
    expect(snapshots).toEqual([])
    await pools.sendEvents({ type: 'ADDED', object: pool('p', '12') })
    await clock.advanceAsync(3000)
    expect(has()).toEqual(['p'])
    await pools.sendEvents({ type: 'DELETED', object: pool('p', '13') })
    await clock.advanceAsync(2999)
    expect(has()).toEqual(['p'])
    await clock.advanceAsync(20)
    expect(has()).toEqual([])
  })

  it('publishes no snapshot for changes of unread fields, but tracks the new version', async () => {
    const { services, clock, snapshots, snapshot, source } = await watching()
    const [a] = snapshot.services as [Service]
    expect(source.versionOf('services', a)).toBe('1')
    await services.sendEvents(
      { type: 'MODIFIED', object: service('a', '25') },
      { type: 'BOOKMARK', object: { metadata: { resourceVersion: '40' } } },
    )
    await clock.advanceAsync(1000)
    expect(snapshots).toHaveLength(0)
    expect(source.versionOf('services', a)).toBe('25')
    // Once the content has changed, the old content has no newer version.
    await services.sendEvents({ type: 'MODIFIED', object: service('a', '30', 81) })
    await clock.advanceAsync(5)
    expect(source.versionOf('services', a)).toBe('25')
    expect(source.versionOf('services', snapshots[0]?.services[0] as Service)).toBe('30')
    expect(source.versionOf('services', { ...a })).toBeUndefined()
  })

  it('resumes from the last bookmark after a watch times out', async () => {
    const { services, peer, clock } = await watching()
    await clock.advanceAsync(Number(services.query.get('timeoutSeconds')) * 1000 - 1000)
    await services.sendEvents({ type: 'BOOKMARK', object: { metadata: { resourceVersion: '40' } } })
    await clock.advanceAsync(1000)
    await services.end()
    expect((await peer.next('/services?watch')).query.get('resourceVersion')).toBe('40')
  })

  it('relists after a 410 without dropping known objects', async () => {
    const { services, peer, clock, source, snapshot, snapshots } = await watching()
    await services.sendEvents({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } })
    const list = await peer.next('/services?resourceVersion')
    expect(source.current()).toBe(snapshot)
    await list.list('90', [service('b', '80'), service('a', '81')])
    await clock.advanceAsync(1000)
    expect(snapshots).toHaveLength(0)
    expect(source.current()).toBe(snapshot)
    expect((await peer.next('/services?watch')).query.get('resourceVersion')).toBe('90')
  })

  it('applies the changes that a relist reveals', async () => {
    const { services, peer, clock, snapshots } = await watching()
    await services.sendEvents({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } })
    await (await peer.next('/services?resourceVersion')).list('90', [service('b', '2'), service('c', '85')])
    await clock.advanceAsync(5)
    expect(snapshots.map(names)).toEqual([['b', 'c']])
  })

  it('relists after a watch stalls', async () => {
    const { services, peer, clock, failures } = await watching()
    await services.sendEvents({ type: 'BOOKMARK', object: { metadata: { resourceVersion: '40' } } })
    await clock.advanceAsync(75_000)
    expect(services.cancelled).toBe(true)
    expect((await peer.next('/services?resourceVersion')).query.get('resourceVersion')).toBe('40')
    expect(failures).toEqual([])
  })

  it('reports an outage once, keeps its objects, and recovers without a new snapshot', async () => {
    const { services, pools, peer, clock, source, snapshot, snapshots, failures, log, metrics } =
      await watching()
    await services.break()
    await pools.break()
    // A single reconnect is not an outage.
    expect(failures).toEqual([])
    for (let seconds = 0; seconds < 3600; seconds += 20) {
      await clock.advanceAsync(20_000)
      for (const request of peer.pending.splice(0)) await request.break('ECONNREFUSED')
    }
    expect(failures.map(({ code }) => code)).toEqual(['API_UNREACHABLE'])
    expect(source.current()).toBe(snapshot)
    const { failingSince, synced, kinds } = source.status()
    expect([failingSince, synced]).toEqual(['2026-01-01T00:00:00.000Z', true])
    expect(kinds[0]?.failing).toMatchObject({ forMs: 3_600_000, error: { code: 'API_UNREACHABLE' } })
    expect(kinds[0]?.failing?.attempts).toBeGreaterThan(100)
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(1)

    const back = async (path: string): Promise<ScriptedRequest> => {
      for (;;) {
        await clock.advanceAsync(1000)
        if (peer.pending.some(request => request.path.includes(path))) return peer.next(path)
      }
    }
    await (await back('/services')).list('900', [service('a', '1'), service('b', '2')])
    await (await peer.next('/services?watch')).open()
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(1)
    await (await back('/ipaddresspools')).list('900', [pool('p', '3')])
    await clock.advanceAsync(1000)
    expect(source.current()).toBe(snapshot)
    expect(snapshots).toEqual([])
    expect(source.status().failingSince).toBeUndefined()
    expect(metrics.value('carillon_k8s_source_stale_bool')).toBe(0)
    expect(log.lines.filter(({ level }) => level === 'info').map(({ message }) => message)).toEqual([
      'watching the API server works again',
    ])
  })

  it('waits for a required permission, and names the verb and resource', async () => {
    const { peer, clock, source, failures } = setUp()
    let started = false
    void source.start().then(() => {
      started = true
    })
    await (await peer.next('/services')).list('10', [])
    await (await peer.next('/services?watch')).open()
    for (let i = 0; i < 3; i++) {
      await (await peer.next('/ipaddresspools')).refuse(403, 'Forbidden', 'no')
      await clock.advanceAsync(30_000)
    }
    expect(started).toBe(false)
    expect(failures.map(({ message }) => message)).toEqual([
      'may not list ipaddresspools.metallb.io in metallb-system: grant the account the verb "list" on this resource in RBAC: no',
    ])
    expect(source.status().kinds[1]).toMatchObject({ synced: false, failing: { attempts: 3 } })
    await (await peer.next('/ipaddresspools')).list('11', [])
    expect(started).toBe(true)
    expect(source.status().failingSince).toBeUndefined()
  })

  it('treats an optional kind as empty, with a warning, until its CRD exists', async () => {
    const { peer, clock, source, failures, snapshots } = setUp({ kinds: ['services', 'communities'] })
    const started = source.start()
    await (await peer.next('/services')).list('10', [service('a', '1')])
    await (await peer.next('/communities')).reply(404, '404 page not found')
    const snapshot = await started
    await clock.advanceAsync(5)
    const warning = {
      severity: 'warning',
      kind: 'Community',
      message:
        'cannot list communities.metallb.io in metallb-system: the API server does not know this resource; install its CustomResourceDefinition',
    }
    expect(snapshot.communities).toEqual([])
    expect(source.current().problems).toMatchObject([warning])
    expect(failures.map(({ code }) => code)).toEqual(['API_NO_SUCH_RESOURCE'])
    await clock.advanceAsync(30_000)
    await (await peer.next('/communities')).list('20', [
      {
        metadata: { name: 'c', namespace: 'metallb-system', resourceVersion: '19' },
        spec: { communities: [{ name: 'x', value: '65000:1' }] },
      },
    ])
    await clock.advanceAsync(5)
    expect(source.current().problems).toEqual([])
    expect(snapshots.at(-1)?.communities).toHaveLength(1)
  })

  it('is not stale because of a kind that counts as empty, even after an outage', async () => {
    const { peer, clock, source, metrics } = setUp({ kinds: ['services', 'communities'] })
    const started = source.start()
    const stale = (): readonly unknown[] => [
      metrics.value('carillon_k8s_source_stale_bool'),
      source.status().failingSince,
    ]
    await (await peer.next('/services')).list('10', [service('a', '1')])
    await (await peer.next('/communities')).reply(404, '404 page not found')
    await started
    expect(stale()).toEqual([0, undefined])
    expect(source.status().kinds[1]).toMatchObject({ failing: { error: { code: 'API_NO_SUCH_RESOURCE' } } })
    await clock.advanceAsync(1000)
    await (await peer.next('/services?watch')).break('ECONNREFUSED')
    expect(stale()).toEqual([1, '2026-01-01T00:00:01.000Z'])
    await clock.advanceAsync(1000)
    await (await peer.next('/services?resourceVersion')).list('10', [service('a', '1')])
    await (await peer.next('/services?watch')).open()
    expect(stale()).toEqual([0, undefined])
    await clock.advanceAsync(30_000)
    await (await peer.next('/communities')).reply(404, '404 page not found')
    expect(stale()).toEqual([0, undefined])
  })

  it('keeps the known objects of a kind whose permission or CRD was removed', async () => {
    const { pools, peer, clock, source, snapshot } = await watching()
    await pools.break()
    await clock.advanceAsync(1000)
    await (await peer.next('/ipaddresspools?resourceVersion')).refuse(404, 'NotFound')
    await clock.advanceAsync(60_000)
    await (await peer.next('/ipaddresspools?resourceVersion')).refuse(403, 'Forbidden')
    expect(source.current().pools).toBe(snapshot.pools)
    expect(source.status().kinds[1]).toMatchObject({ synced: true, objects: 1, failing: { attempts: 3 } })
  })

  it('honours Retry-After', async () => {
    const { services, peer, clock } = await watching()
    await services.break()
    await clock.advanceAsync(400)
    await (await peer.next('/services')).reply(429, '', { 'retry-after': '20' })
    await clock.advanceAsync(19_999)
    expect(peer.pending).toHaveLength(0)
    await clock.advanceAsync(1)
    expect(peer.pending).toHaveLength(1)
  })

  it('reports throttling that continues after Retry-After', async () => {
    const { peer, clock, source, failures } = setUp({ kinds: ['services'] })
    void source.start()
    await (await peer.next('/services')).reply(429, '', { 'retry-after': '1' })
    await clock.advanceAsync(1000)
    expect(failures).toEqual([])
    await (await peer.next('/services')).reply(429, '', { 'retry-after': '1' })
    expect(failures.map(({ code }) => code)).toEqual(['API_BUSY'])
  })

  it('resolves refresh with a snapshot that is at least as new as the call', async () => {
    const { services, peer, source } = await watching()
    let fresh: Snapshot | undefined
    void source.refresh(['services']).then(snapshot => {
      fresh = snapshot
    })
    expect(services.cancelled).toBe(true)
    const list = await peer.next('/services?limit')
    expect(fresh).toBeUndefined()
    await list.list('50', [service('a', '1'), service('n', '49')])
    expect(fresh && names(fresh)).toEqual(['a', 'n'])
    expect(source.current()).toBe(fresh)
  })

  it.each([
    ['in time', 499, true],
    ['too late, as after a partition', 500, false],
  ])('detects that the API server responds %s', async (_, ms, expected) => {
    const { peer, clock, source } = await watching()
    const answers = source.answers()
    const request = await peer.next('/nodes')
    await clock.advanceAsync(ms)
    await request.reply(429, '')
    expect(await answers).toBe(expected)
  })

  it.each(['hangs', 'fails'])(
    'does not count an API server that has only its cache, while etcd %s',
    async etcd => {
      const { peer, clock, source } = await watching()
      const answers = source.answers()
      const request = await peer.next('/nodes')
      if (request.query.has('resourceVersion')) await request.list('10', [])
      else if (etcd === 'fails') await request.reply(500, 'etcdserver: no leader')
      await clock.advanceAsync(500)
      expect(await answers).toBe(false)
    },
  )

  it('resolves refresh despite a missing kind, and lists that kind again', async () => {
    const { peer, source } = setUp({ kinds: ['services', 'communities'] })
    const started = source.start()
    await (await peer.next('/services')).list('10', [service('a', '1')])
    await (await peer.next('/communities')).reply(404, '404 page not found')
    await started
    let fresh: Snapshot | undefined
    void source.refresh().then(snapshot => {
      fresh = snapshot
    })
    await (await peer.next('/services?limit')).list('50', [service('n', '49')])
    expect(fresh).toBeUndefined()
    await (await peer.next('/communities')).reply(404, '404 page not found')
    expect(fresh && names(fresh)).toEqual(['n'])
  })

  it('restricts kinds by selectors', async () => {
    const { peer, source } = setUp({
      kinds: ['services', 'secrets'],
      select: {
        services: { namespace: 'shop', labelSelector: 'tier=edge' },
        secrets: { fieldSelector: 'type=x' },
      },
    })
    void source.start()
    await settle()
    expect(peer.log).toEqual([
      'GET /api/v1/namespaces/shop/services?labelSelector=tier%3Dedge&resourceVersion=0',
      'GET /api/v1/namespaces/metallb-system/secrets?fieldSelector=type%3Dx&resourceVersion=0',
    ])
  })

  it('cancels all requests on close', async () => {
    const { services, pools, clock, source, peer, snapshots } = await watching()
    await services.sendEvents({ type: 'ADDED', object: service('c', '20') })
    await source[Symbol.asyncDispose]()
    await clock.advanceAsync(60_000)
    expect([services.cancelled, pools.cancelled]).toEqual([true, true])
    expect(clock.pending).toBe(0)
    expect(peer.pending).toHaveLength(0)
    expect(snapshots).toHaveLength(0)
  })

  it('rejects start if closed before the first snapshot', async () => {
    const { source } = setUp()
    const started = source.start().catch((error: unknown) => error)
    await source[Symbol.asyncDispose]()
    expect(await started).toMatchObject({ code: 'API_CANCELLED' })
  })
})
