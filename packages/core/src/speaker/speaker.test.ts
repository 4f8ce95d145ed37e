import type {
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerEvents,
  AnnouncerSettings,
  PeerRoute,
  SessionStatus,
} from '@carillon/model'
import { parseResource, type Resource } from '@carillon/model'
import { CarillonError, type Family } from '@carillon/runtime'
import {
  FakeClock,
  MemoryMembership,
  MemoryNetwork,
  RecordingLogger,
  RecordingMetrics,
  seededRandom,
  settle,
} from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { describe, expect, it } from 'vitest'
import { MemorySource } from '../source/memory.ts'
import { MemoryGossip } from '../test-support/memory-gossip.ts'
import type { SpeakerOptions } from './options.ts'
import { Speaker } from './speaker.ts'

/** Records its advertisements. */
class RecordingAnnouncer implements Announcer {
  readonly speakers = 'one'
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly name: string
  readonly families: readonly Family[]
  readonly told: (readonly string[])[] = []
  failing: Error | undefined
  refusingToStart: Error | undefined
  isPrepared = false
  closed = false

  constructor(name = 'parrot', families: readonly Family[] = [4, 6]) {
    this.name = name
    this.families = families
  }

  async start(): Promise<void> {
    if (this.refusingToStart) throw this.refusingToStart
  }

  announce(desired: readonly Advertisement[]): void {
    if (this.failing) throw this.failing
    this.told.push(desired.map(one => one.address))
  }

  prepareShutdown(): void {
    this.isPrepared = true
  }

  status(): readonly AnnouncementStatus[] {
    return (this.told.at(-1) ?? []).map(address => ({ address, state: 'announced', via: ['eth0'] }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.closed = true
  }
}

/** Records settings and advertisements as a BGP announcer: the configured peers, then the routes of each. */
class RecordingBgpAnnouncer implements Announcer {
  readonly name = 'bgp'
  readonly speakers = 'each'
  readonly families: readonly Family[] = [4, 6]
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly told: string[] = []
  known: readonly SessionStatus[] = []

  async start(): Promise<void> {}

  configure({ config, labels }: AnnouncerSettings): void {
    const peers = config.peers.map(({ name, holdTimeMs = 90_000 }) => `${name} ${holdTimeMs / 1000}s`)
    this.told.push(`${peers.join(', ')} on ${labels['kubernetes.io/hostname']}`)
  }

  announce(desired: readonly Advertisement[]): void {
    const peersOf = ({ options }: Advertisement): string =>
      (options.peers as readonly PeerRoute[]).map(({ peer }) => peer).join(',')
    this.told.push(desired.map(one => `${one.address}>${peersOf(one)}`).join(' '))
  }

  status(): readonly AnnouncementStatus[] {
    return []
  }

  sessions(): readonly SessionStatus[] {
    return this.known
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.told.push('closed')
  }
}

const resource = (value: unknown): Resource => {
  const parsed = parseResource(value)
  if (!parsed?.resource) throw new TypeError(JSON.stringify(parsed))
  return parsed.resource
}

const pool = (addresses: readonly string[], name = 'first'): Resource =>
  resource({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name },
    spec: { addresses },
  })

const everywhere: Resource = resource({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'L2Advertisement',
  metadata: { name: 'l2' },
  spec: {},
})

const service = (name: string, addresses: string): Resource =>
  resource({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, annotations: { 'metallb.io/loadBalancerIPs': addresses } },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })

/** A Service with an address from the controller, and its endpoints. */
const given = (name: string, address: string): readonly Resource[] => [
  resource({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], clusterIPs: ['10.96.0.9'], ipFamilies: ['IPv4'] },
    status: { loadBalancer: { ingress: [{ ip: address }] } },
  }),
  resource({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.9'] }],
  }),
]

const outOfService = { key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }

const node = (name: string, spec: object = {}, ready = 'True'): Resource =>
  resource({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec,
    status: { conditions: [{ type: 'Ready', status: ready }] },
  })

const routed: Resource = resource({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'BGPAdvertisement',
  metadata: { name: 'bgp' },
  spec: {},
})

const router = (spec: object = {}): Resource =>
  resource({
    apiVersion: 'metallb.io/v1beta2',
    kind: 'BGPPeer',
    metadata: { name: 'tor' },
    spec: { myASN: 64512, peerASN: 64513, peerAddress: '10.9.9.1', ...spec },
  })

function stage(
  resources: readonly Resource[],
  options: Partial<SpeakerOptions> & { readonly parrots?: readonly RecordingAnnouncer[] } = {},
) {
  const clock = new FakeClock()
  const source = new MemorySource(resources)
  const log = new RecordingLogger()
  const metrics = new RecordingMetrics()
  const { parrots = [new RecordingAnnouncer()], ...rest } = options
  const speaker = new Speaker({
    node: 'node-a',
    source,
    announcers: parrots.map(parrot => () => parrot),
    clock,
    network: new MemoryNetwork({ clock, random: seededRandom(1) }).host('node-a', '10.0.0.1'),
    log,
    metrics,
    random: seededRandom(1),
    version: '0.0.0',
    standalone: true,
    ...rest,
  })
  return { clock, source, log, metrics, speaker, parrots, parrot: parrots[0] as RecordingAnnouncer }
}

/** As in a cluster, where a controller allocates addresses. */
const inCluster = { standalone: false, assignments: 'adopt' } as const

const v4 = '192.168.1.240'
const v6 = 'fc00:f853:ccd:e799::1'

describe('Speaker', () => {
  it('gives each announcer the owned addresses of its families', async () => {
    const parrots = [new RecordingAnnouncer('four', [4]), new RecordingAnnouncer('six', [6])]
    const { speaker } = stage([pool([`${v4}/32`, `${v6}/128`]), everywhere, service('web', `${v4},${v6}`)], {
      parrots,
    })
    await speaker.start()
    expect(parrots.map(parrot => parrot.told)).toEqual([[[v4]], [[v6]]])
    expect(speaker.ready).toBe(true)
  })

  it('announces nothing until the prepare hook has resolved', async () => {
    let resolve = (): void => {}
    const prepared = new Promise<void>(done => {
      resolve = done
    })
    const expected: unknown[] = []
    const { speaker, parrot } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
      prepare: plan => {
        expected.push(plan.services.get('default/web')?.addresses)
        return prepared
      },
    })
    const started = speaker.start()
    await settle()
    expect([expected, parrot.told]).toEqual([[[v4]], []])
    resolve()
    await started
    expect(parrot.told).toEqual([[v4]])
  })

  it('hands an address over when another node is elected, and takes it back', async () => {
    // The election hashes rank node-a before node-d for 192.168.1.240.
    const membership = new MemoryMembership('node-d')
    const { speaker, clock, parrot } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
      membership,
    })
    await speaker.start()
    expect(parrot.told).toEqual([[]])
    membership.become('node-a', 'node-d')
    clock.advance(0)
    membership.become('node-d')
    clock.advance(0)
    expect(parrot.told).toEqual([[], [v4], []])
    const moves = speaker.status().events.filter(event => event.type === 'ownerChanged')
    expect(moves.map(({ from, to }) => [from, to])).toEqual([
      [undefined, 'node-d'],
      ['node-d', 'node-a'],
      ['node-a', 'node-d'],
    ])
  })

  it('does not allocate the IP of a host known from gossip, even after its speaker has stopped', async () => {
    const anyAddress = resource({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    })
    const membership = new MemoryMembership('node-a', '192.0.2.1', '192.0.2.2')
    const { speaker, clock } = stage([pool(['192.0.2.1-192.0.2.3']), everywhere, anyAddress], { membership })
    await speaker.start()
    const address = (): readonly string[] | undefined => speaker.plan?.services.get('default/web')?.addresses
    expect(address()).toEqual(['192.0.2.3'])
    membership.become('node-a')
    clock.advance(0)
    expect(address()).toEqual(['192.0.2.3'])
  })

  it('explains why a Service has no address in the status of that Service', async () => {
    const waiting = (name: string, wanted: string): Resource =>
      resource({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name, annotations: { 'metallb.io/address-pool': wanted } },
        spec: {
          type: 'LoadBalancer',
          ports: [{ port: 80 }],
          clusterIPs: ['10.96.0.8'],
          ipFamilies: ['IPv4'],
        },
      })
    const { speaker } = stage(
      [pool([`${v4}/32`]), everywhere, waiting('late', 'first'), waiting('lost', 'gone'), node('node-a')],
      inCluster,
    )
    await speaker.start()
    const why = (name: string): unknown => speaker.status(`default/${name}`).services[0]?.reason
    expect(why('lost')).toEqual({
      code: 'AllocationFailed',
      message: expect.stringMatching(/^there is no valid IPAddressPool "gone"/),
    })
    expect(why('late')).toEqual({
      code: 'noIPAllocated',
      message: expect.stringMatching(
        /though pool "first" has a free address: check that the controller is running$/,
      ),
    })
  })

  it('explains that no advertisement selects a node because it has no Node object', async () => {
    const membership = new MemoryMembership('node-a', 'node-d')
    const objects = [pool([`${v4}/32`]), everywhere, ...given('web', v4), node('node-d')]
    const { speaker } = stage(objects, { ...inCluster, membership })
    await speaker.start()
    expect(speaker.status('default/web').services[0]?.silent).toEqual([
      {
        protocol: 'layer2',
        node: 'node-a',
        because: 'noMatchingAdvertisement',
        detail: expect.stringMatching(/^there is no Node object "node-a"/),
      },
    ])
  })

  it('does not announce an assigned address that has become the IP of a node', async () => {
    const addresses = [{ type: 'InternalIP', address: v4 }]
    const late = resource({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'node-b' },
      status: { addresses },
    })
    const others = [pool([`${v4}/32`]), everywhere, ...given('web', v4), node('node-a')]
    const { speaker, source, clock, parrot } = stage(others, inCluster)
    await speaker.start()
    source.set([...others, late])
    clock.advance(0)
    expect(parrot.told).toEqual([[v4], []])
    expect(speaker.status().services[0]).toMatchObject({
      state: 'assigned',
      reason: { code: 'AddressOfNode', message: expect.stringContaining('node node-b') },
      silent: [
        { node: 'node-a', because: 'addressOfNode' },
        { node: 'node-b', because: 'addressOfNode' },
      ],
    })
  })

  it.each([
    ['taints it as out of service', { taints: [outOfService] }, 'True'],
    ['says that it is not ready', {}, 'False'],
    ['has not heard of it any more', {}, 'Unknown'],
  ])('without gossip hands an address over when Kubernetes %s, and takes it back', async (_, spec, ready) => {
    const others = [pool([`${v4}/32`]), everywhere, ...given('web', v4), node('node-d')]
    const { speaker, source, clock, parrot } = stage([...others, node('node-a')], inCluster)
    await speaker.start()
    source.set([...others, node('node-a', spec, ready)])
    clock.advance(0)
    source.set([...others, node('node-a')])
    clock.advance(0)
    expect(parrot.told).toEqual([[v4], [], [v4]])
    const moves = speaker.status().events.filter(event => event.type === 'ownerChanged')
    expect(moves.map(({ to }) => to)).toEqual(['node-a', 'node-d', 'node-a'])
  })

  it('with gossip ignores the Kubernetes status of its Node and keeps the address', async () => {
    const membership = new MemoryMembership('node-a', 'node-d')
    const others = [pool([`${v4}/32`]), everywhere, ...given('web', v4), node('node-d')]
    const sick = node('node-a', { taints: [outOfService] }, 'Unknown')
    const { speaker, parrot } = stage([...others, sick], { ...inCluster, membership })
    await speaker.start()
    expect(parrot.told).toEqual([[v4]])
  })

  it('announces nothing after a pause until its membership is confirmed, and reports that', async () => {
    const membership = new MemoryMembership('node-a')
    const { speaker, parrot, log } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
      membership,
    })
    await speaker.start()
    membership.stand('paused')
    expect(parrot.told.at(-1)).toEqual([])
    membership.stand('confirmed')
    expect(parrot.told.at(-1)).toEqual([v4])
    expect(log.lines.filter(line => line.level === 'warn')).toHaveLength(1)
    expect(speaker.status().events.map(event => event.type)).toContain('unsilenced')
  })

  it('takes all addresses or releases its own when isolated, depending on whenIsolated', async () => {
    for (const [whenIsolated, told] of [
      ['announce', [v4]],
      ['silent', []],
    ] as const) {
      const membership = new MemoryMembership('node-a')
      const { speaker, parrot } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
        membership,
        whenIsolated,
      })
      await speaker.start()
      membership.stand('isolated')
      expect(parrot.told.at(-1)).toEqual(told)
    }
  })

  it('with sticky ownership keeps an address while it is alive, and peers agree', async () => {
    const heard: ((message: Uint8Array) => void)[] = []
    const broadcast = (message: Uint8Array): void => {
      for (const hear of heard) hear(message)
    }
    const onMessage = (handle: (message: Uint8Array) => void): void => void heard.push(handle)
    const provideState = (): void => {}
    const sticky = { broadcast, onMessage, provideState }
    const resources = [pool([`${v4}/32`]), everywhere, service('web', v4)]
    const nodes = (['node-c', 'node-a'] as const).map(node => {
      const membership = new MemoryMembership('node-c', 'node-b')
      return { membership, ...stage(resources, { node, membership, sticky }) }
    })
    const become = (...alive: readonly string[]): void => {
      for (const { membership, clock } of nodes) {
        membership.become(...alive)
        clock.advance(0)
      }
      for (const { clock } of nodes) clock.advance(0)
    }
    const owners = () => nodes.map(({ speaker }) => speaker.plan?.services.get('default/web')?.owner)
    for (const { speaker } of nodes) await speaker.start()
    expect(owners()).toEqual(['node-c', 'node-c'])
    // Without sticky ownership, the address would move to node-a.
    become('node-a', 'node-b', 'node-c')
    expect(owners()).toEqual(['node-c', 'node-c'])
    expect(nodes[1]?.speaker.status('default/web').services[0]?.succession).toEqual([
      'node-c',
      'node-a',
      'node-b',
    ])
    become('node-a', 'node-b')
    expect(owners()).toEqual(['node-a', 'node-a'])
    become('node-a', 'node-b', 'node-c')
    expect(owners()).toEqual(['node-a', 'node-a'])
  })

  it('keeps announcing after prepareShutdown, regardless of changes, until it is closed', async () => {
    const membership = new MemoryMembership('node-a')
    const { speaker, parrot, clock } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
      membership,
    })
    await speaker.start()
    speaker.prepareShutdown()
    membership.become('node-d')
    clock.advance(1000)
    expect(parrot.told).toEqual([[v4]])
    expect(parrot.isPrepared).toBe(true)
    await speaker[Symbol.asyncDispose]()
    expect(parrot.closed).toBe(true)
  })

  it('computes one plan for a burst of changes', async () => {
    const membership = new MemoryMembership('node-a')
    const { speaker, clock, metrics } = stage([pool([`${v4}/32`]), everywhere], { membership })
    await speaker.start()
    for (let i = 0; i < 5000; i++) membership.become('node-a', `node-${i}`)
    clock.advance(0)
    expect(metrics.value('metallb_k8s_client_updates_total')).toBe(2)
  })

  it.each([
    ['a Service without a VIP', 'inner', 0],
    ['a LoadBalancer', 'web', 1],
  ])('plans for a new Pod of %s only if needed', async (_, name, expected) => {
    const sliceOn = (...nodes: string[]): Resource =>
      resource({
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name: 'pods', labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        endpoints: nodes.map((nodeName, i) => ({ addresses: [`10.244.${i}.1`], nodeName })),
      })
    const fixed = [pool([`${v4}/32`]), everywhere, node('node-a'), ...given('web', v4)]
    const { speaker, source, clock } = stage([...fixed, sliceOn('node-a')], inCluster)
    await speaker.start()
    await clock.advanceAsync(5000)
    let plans = 0
    speaker.events.on('plan:changed', () => plans++)
    source.set([...fixed, sliceOn('node-a', 'node-b')])
    await clock.advanceAsync(5000)
    expect(plans).toBe(expected)
  })

  it('does not export pool metrics if a controller allocates', async () => {
    const figure = 'metallb_allocator_addresses_total'
    for (const [options, total] of [
      [{}, 2],
      [inCluster, undefined],
    ] as const) {
      const { speaker, metrics } = stage([pool([`${v4}/31`]), everywhere], options)
      await speaker.start()
      expect(metrics.value(figure, { pool: 'first' })).toBe(total)
      await speaker[Symbol.asyncDispose]()
    }
  })

  it('announces the valid objects from the start, and reports the invalid objects', async () => {
    const { speaker, source, clock, parrot, metrics } = stage([
      pool([`${v4}/32`]),
      pool([`${v4}/31`], 'overlapping'),
      everywhere,
      service('web', v4),
    ])
    await speaker.start()
    expect(parrot.told).toEqual([[v4]])
    expect(speaker.ready).toBe(true)
    expect(speaker.status()).toMatchObject({ configuration: 'stale', problems: [{ name: 'overlapping' }] })
    expect(metrics.value('metallb_k8s_client_config_loaded_bool')).toBe(1)
    source.set([pool([`${v4}/32`]), everywhere, service('web', v4)])
    clock.advance(0)
    expect(parrot.told).toEqual([[v4]])
    expect(speaker.status().configuration).toBe('valid')
  })

  it('reports only the problems that affect its node', async () => {
    const lost = router({
      bfdProfile: 'gone',
      nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'node-b' } }],
    })
    const resources = [pool([`${v4}/32`]), everywhere, lost, service('web', v4)]
    const [here, there] = ['node-a', 'node-b'].map(node => stage(resources, { node }).speaker)
    await Promise.all([here?.start(), there?.start()])
    expect(here?.status()).toMatchObject({ configuration: 'valid', problems: [] })
    expect(there?.status()).toMatchObject({ configuration: 'stale', problems: [{ kind: 'BGPPeer' }] })
  })

  it('keeps the last valid configuration, reports a broken update once, and still follows Services', async () => {
    const good = [pool(['192.168.1.240-192.168.1.250']), everywhere]
    const { speaker, source, clock, parrot, log, metrics } = stage([...good, service('web', v4)])
    await speaker.start()
    const broken = pool(['192.168.1.240-192.168.1.1'])
    source.set([broken, everywhere, service('web', v4)])
    clock.advance(0)
    source.set([broken, everywhere, service('web', v4), service('more', '192.168.1.241')])
    clock.advance(0)
    expect(parrot.told.at(-1)).toEqual([v4, '192.168.1.241'])
    expect(speaker.ready).toBe(true)
    expect(speaker.status()).toMatchObject({
      configuration: 'stale',
      problems: [{ severity: 'error', kind: 'IPAddressPool', name: 'first', field: 'spec.addresses[0]' }],
    })
    expect(log.lines.filter(line => line.level === 'error')).toHaveLength(1)
    expect(metrics.value('metallb_k8s_client_config_stale_bool')).toBe(1)
  })

  it('continues when an announcer fails, and passes it the whole set again on the next change', async () => {
    const parrots = [new RecordingAnnouncer('bad'), new RecordingAnnouncer('good')]
    const [bad, good] = parrots as [RecordingAnnouncer, RecordingAnnouncer]
    bad.failing = new Error('out of order')
    const pools = pool(['192.168.1.240-192.168.1.250'])
    const { speaker, source, clock } = stage([pools, everywhere, service('web', v4)], { parrots })
    await speaker.start()
    expect(good.told).toEqual([[v4]])
    expect(speaker.status().announcers).toMatchObject([
      { name: 'bad', failure: 'out of order' },
      { failure: null },
    ])
    bad.failing = undefined
    source.set([pools, everywhere, service('web', v4), service('more', '192.168.1.241')])
    clock.advance(0)
    expect(bad.told).toEqual([[v4, '192.168.1.241']])
    expect(speaker.status().announcers[0]?.failure).toBe(null)
  })

  it('retries an announcer that fails to start', async () => {
    const parrot = new RecordingAnnouncer()
    parrot.refusingToStart = new CarillonError('EPERM', 'not allowed')
    const { speaker, clock } = stage([pool([`${v4}/32`]), everywhere], { parrots: [parrot] })
    await speaker.start()
    expect(speaker.ready).toBe(false)
    parrot.refusingToStart = undefined
    await clock.advanceAsync(1000)
    expect(speaker.ready).toBe(true)
  })

  it('shows the owner of an address, its election time and the failover order', async () => {
    const membership = new MemoryMembership('node-a', 'node-b', 'node-c', 'node-d')
    const { speaker, clock, metrics } = stage([pool([`${v4}/32`]), everywhere, service('web', v4)], {
      membership,
    })
    await speaker.start()
    clock.advance(5000)
    expect(speaker.status()).toMatchObject({
      node: 'node-a',
      now: '2026-01-01T00:00:05.000Z',
      services: [
        {
          owner: 'node-a',
          since: '2026-01-01T00:00:00.000Z',
          succession: ['node-a', 'node-d', 'node-c', 'node-b'],
          announcements: [{ protocol: 'layer2', address: v4, node: 'node-a', interfaces: 'all' }],
        },
      ],
    })
    const labels = { service: 'default/web', protocol: 'layer2', node: 'node-a', ip: v4 }
    expect(metrics.value('metallb_speaker_announced', labels)).toBe(1)
  })

  it('passes BGP announcers their settings and then the routes of this node', async () => {
    const membership = new MemoryMembership('node-a', 'node-d')
    const scribe = new RecordingBgpAnnouncer()
    const resources = [pool([`${v4}/32`]), everywhere, routed, router(), service('web', v4)]
    const { speaker, source, clock, metrics } = stage(resources, {
      membership,
      node: 'node-d',
      announcers: [() => scribe],
    })
    await speaker.start()
    const first = ['tor 90s on node-d', `${v4}/32>tor`]
    expect(scribe.told).toEqual(first)
    // Membership changes do not affect the BGP announcer.
    membership.become('node-d')
    clock.advance(0)
    expect(scribe.told).toEqual(first)
    // New session settings cause the routes to be announced again.
    source.set([...resources.slice(0, 3), router({ holdTime: '9s' }), service('web', v4)])
    clock.advance(0)
    expect(scribe.told.slice(2)).toEqual(['tor 9s on node-d', `${v4}/32>tor`])
    source.set([...resources.slice(0, 3), router({ holdTime: '9s' })])
    clock.advance(0)
    expect(scribe.told.slice(4)).toEqual([''])
    const labels = { service: 'default/web', protocol: 'bgp', node: 'node-d', ip: v4 }
    expect(metrics.value('metallb_speaker_announced', labels)).toBeUndefined()
    await speaker[Symbol.asyncDispose]()
    expect(scribe.told.at(-1)).toBe('closed')
  })

  it('keeps its BGP routes while it is silent on layer 2', async () => {
    const membership = new MemoryMembership('node-a')
    const [parrot, scribe] = [new RecordingAnnouncer(), new RecordingBgpAnnouncer()]
    const { speaker, metrics } = stage(
      [pool([`${v4}/32`]), everywhere, routed, router(), service('web', v4)],
      { membership, whenIsolated: 'silent', announcers: [() => parrot, () => scribe] },
    )
    await speaker.start()
    for (const standing of ['paused', 'confirmed', 'isolated'] as const) membership.stand(standing)
    expect(parrot.told).toEqual([[v4], [], [v4], []])
    expect(scribe.told).toEqual(['tor 90s on node-a', `${v4}/32>tor`])
    const labels = { service: 'default/web', node: 'node-a', ip: v4 }
    expect(metrics.value('metallb_speaker_announced', { ...labels, protocol: 'bgp' })).toBe(1)
    expect(metrics.value('metallb_speaker_announced', { ...labels, protocol: 'layer2' })).toBeUndefined()
  })

  it('announces over BGP during its hold-down', async () => {
    const [parrot, scribe] = [new RecordingAnnouncer(), new RecordingBgpAnnouncer()]
    const clock = new FakeClock()
    const gossip = new MemoryGossip(clock)
    const resources = [pool([`${v4}/32`]), everywhere, routed, router(), service('web', v4)]
    const start = async (node: string, options: Partial<SpeakerOptions> = {}): Promise<Speaker> => {
      const { speaker } = stage(resources, { node, clock, membership: gossip.join(node), ...options })
      const started = speaker.start()
      await clock.advanceAsync(100)
      await started
      return speaker
    }
    await start('node-d')
    const announcers = [() => parrot, () => scribe]
    const speaker = await start('node-a', { holdDownMs: 10_000, announcers })
    expect(parrot.told.at(-1)).toEqual([])
    expect(scribe.told.at(-1)).toBe(`${v4}/32>tor`)
    expect(speaker.plan?.services.get('default/web')?.verdict('node-a')).toMatchObject({
      because: 'heldDown',
    })
    await clock.advanceAsync(10_000)
    expect(parrot.told.at(-1)).toEqual([v4])
  })

  it('shows the sessions of its announcers, and records their state changes', async () => {
    const scribe = new RecordingBgpAnnouncer()
    const { speaker, log } = stage([routed, router()], { announcers: [() => scribe] })
    await speaker.start()
    const since = new Date(Date.UTC(2026, 0, 1))
    scribe.known = [
      {
        peer: 'tor',
        address: '10.9.9.1',
        state: 'Idle',
        since,
        downSince: since,
        lastError: { at: since, code: 'HOLD_TIMER_EXPIRED', message: 'the peer was not heard for 90 s' },
        routes: { desired: 1, announced: 0, pending: 0, failed: 0 },
        counters: { opensSent: 1 },
        bfd: { state: 'down', since },
      },
    ]
    scribe.events.emit('peer:up', 'tor')
    scribe.events.emit(
      'peer:down',
      'tor',
      new CarillonError('HOLD_TIMER_EXPIRED', 'the peer was not heard for 90 s'),
    )
    const { sessions, events } = speaker.status()
    const at = '2026-01-01T00:00:00.000Z'
    expect(sessions).toEqual([
      {
        announcer: 'bgp',
        peer: 'tor',
        address: '10.9.9.1',
        state: 'Idle',
        since: at,
        downSince: at,
        lastError: { at, code: 'HOLD_TIMER_EXPIRED', message: 'the peer was not heard for 90 s' },
        routes: { desired: 1, announced: 0, pending: 0, failed: 0 },
        counters: { opensSent: 1 },
        bfd: { state: 'down', since: at },
      },
    ])
    expect(events.filter(event => event.peer === 'tor').map(({ type, message }) => [type, message])).toEqual([
      ['peerUp', 'the session with tor is up'],
      ['peerDown', 'the session with tor is down: the peer was not heard for 90 s'],
    ])
    // The announcer has logged them.
    expect(log.lines.filter(line => line.fields.peer === 'tor')).toEqual([])
  })

  it('withdraws and closes everything when it is closed', async () => {
    const { speaker, parrot, source, clock } = stage([pool([`${v4}/32`]), everywhere])
    await speaker.start()
    await speaker[Symbol.asyncDispose]()
    expect(parrot.closed).toBe(true)
    const told = parrot.told.length
    source.set([])
    clock.advance(1000)
    expect(parrot.told).toHaveLength(told)
    expect(clock.pending).toBe(0)
  })
})
