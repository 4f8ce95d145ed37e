import { BgpSpeaker, bgp } from '@carillon/bgp'
import { encodeMessage } from '@carillon/bgp/wire'
import { announcerContext, MemorySource, Speaker } from '@carillon/core'
import type { AnnouncerFactory } from '@carillon/model'
import { silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { type BgpRunOptions, hasPeer } from '../announcers/bgp.ts'
import { lazy } from '../announcers/lazy-announcer.ts'
import { BgpWait } from './bgp-wait.ts'

const metallb = (kind: string, name: string, spec: object): object => ({
  apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1',
  kind,
  metadata: { name, namespace: 'metallb-system' },
  spec,
})

const peer = (name: string, spec: object): object =>
  metallb('BGPPeer', name, { myASN: 65001, peerASN: 65002, connectTime: '1s', ...spec })

/** A Service whose only endpoint is on node `a`. */
const service = (name: string, ip: string, ready = true): readonly object[] => [
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, namespace: 'default' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ipFamilies: [ip.includes(':') ? 'IPv6' : 'IPv4'] },
    status: { loadBalancer: { ingress: [{ ip }] } },
  },
  {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: ip.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [
      { addresses: [ip.includes(':') ? 'fd44::1' : '10.244.0.1'], nodeName: 'a', conditions: { ready } },
    ],
  },
]

const base: readonly object[] = [
  { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', labels: { rack: '1' } } },
  metallb('IPAddressPool', 'routed', { addresses: ['192.0.2.0/24', '2001:db8::/120'] }),
  ...service('web', '192.0.2.1'),
]
const toAll = metallb('BGPAdvertisement', 'all', {})
const tor = peer('tor', { peerAddress: '10.0.0.10' })
const spine = peer('spine', { peerAddress: '10.0.0.11' })
const inRack = (rack: string): object => ({ nodeSelectors: [{ matchLabels: { rack } }] })

const noSession = (...names: readonly string[]): string =>
  `waiting for BGP: ${names.map(name => `the session with BGPPeer "${name}" is not established`).join('; ')}`

interface Setup extends BgpRunOptions {
  /** Delays or fails the loading of BGP. */
  readonly loading?: () => Promise<void>
  readonly hasBgp?: boolean
}

/** The speaker of node `a` with the real BGP announcer, on a network in memory. */
class Rack {
  readonly clock = new FakeClock()
  readonly log = new RecordingLogger()
  readonly source: MemorySource
  readonly speaker: Speaker
  readonly wait: BgpWait
  readonly #network = new MemoryNetwork({ clock: this.clock, random: seededRandom(1) })

  constructor(objects: readonly object[], { loading, hasBgp = true, ...options }: Setup = {}) {
    const { clock, log } = this
    const network = this.#network.host('a', '10.0.0.1')
    const addresses = [{ address: '10.0.0.1', prefixLength: 24, scope: 'global', usable: true }] as const
    network.setLink({ name: 'eth0', addresses })
    const load = async (): Promise<AnnouncerFactory> => {
      await loading?.()
      return bgp(options)
    }
    const role = { name: 'bgp', speakers: 'each', families: [4, 6], reportsAbility: true } as const
    this.source = new MemorySource([...base, ...objects])
    this.speaker = new Speaker({
      ...announcerContext({ node: 'a', network, clock, random: seededRandom(2) }),
      source: this.source,
      version: '1',
      standalone: false,
      assignments: 'adopt',
      announcers: hasBgp ? [lazy({ ...role, needed: hasPeer, load })] : [],
    })
    this.wait = new BgpWait(this.speaker, { clock, log })
  }

  /** Resolves after the first plan, before any time has passed. */
  static async start(objects: readonly object[], setup?: Setup): Promise<Rack> {
    const rack = new Rack(objects, setup)
    await rack.speaker.start()
    return rack
  }

  async startRouter(address = '10.0.0.10'): Promise<BgpSpeaker> {
    const network = this.#network.host(address, address)
    const router = new BgpSpeaker({ clock: this.clock, network, random: seededRandom(3), log: silentLogger })
    router.setPeers([{ name: 'a', myAsn: 65002, peerAsn: 65001, peerAddress: '10.0.0.1', passive: true }])
    await router.start()
    return router
  }

  /** Starts a router that establishes the session, and then sends neither routes nor End-of-RIB. */
  async startSilentRouter(address = '10.0.0.10'): Promise<void> {
    const listener = await this.#network.host(address, address).listen({ address, port: 179 })
    const capabilities = [{ name: 'fourOctetAs', as: 65002 }] as const
    const open = {
      type: 'open',
      version: 4,
      as: 65002,
      holdTime: 0,
      routerId: address,
      capabilities,
    } as const
    listener.accept(stream => {
      stream.resume()
      for (const message of [open, { type: 'keepalive' } as const])
        stream.write(encodeMessage(message, { fourOctetAs: true, extendedMessage: false }))
    })
  }

  /** Returns what the Pod waits for after `ms`. */
  async waitingAfter(ms: number): Promise<string | undefined> {
    await this.clock.advanceAsync(ms)
    return this.wait.waiting
  }
}

const prefixesAt = (router: BgpSpeaker): number | undefined => router.session('a')?.counters.prefixesReceived

describe('the peers', () => {
  it('count from the first plan, although BGP has not loaded and the speaker is ready', async () => {
    const rack = await Rack.start([toAll, tor], { loading: () => new Promise(() => {}) })
    expect([rack.speaker.ready, rack.speaker.sessions()]).toEqual([true, []])
    expect(rack.wait.waiting).toBe(noSession('tor'))
    expect(await rack.waitingAfter(5000)).toBe(noSession('tor'))
  })

  it('must all be established', async () => {
    const rack = await Rack.start([toAll, tor, spine])
    expect(await rack.waitingAfter(1000)).toBe(noSession('spine', 'tor'))
    const first = await rack.startRouter()
    expect(await rack.waitingAfter(2000)).toBe(noSession('spine'))
    const second = await rack.startRouter('10.0.0.11')
    expect(await rack.waitingAfter(2000)).toBeUndefined()
    expect([prefixesAt(first), prefixesAt(second)]).toEqual([1, 1])
    expect(rack.log.lines).toEqual([])
  })

  it('count only if they select this node', async () => {
    const own = peer('own', { peerAddress: '10.0.0.10', ...inRack('1') })
    const foreign = peer('foreign', { peerAddress: '10.0.0.11', ...inRack('2') })
    const rack = await Rack.start([toAll, own, foreign])
    expect(rack.wait.waiting).toBe(noSession('own'))
  })

  it('include an unnumbered peer that has not been discovered', async () => {
    const rack = await Rack.start([toAll, peer('uplink', { interface: 'eth0' })])
    expect(await rack.waitingAfter(5000)).toBe(noSession('uplink'))
  })

  it('count once if two BGPPeers describe the same session', async () => {
    const rack = await Rack.start([toAll, tor, peer('twin', { peerAddress: '10.0.0.10' })])
    expect(rack.wait.waiting).toBe(noSession('tor'))
    await rack.startRouter()
    expect(await rack.waitingAfter(2000)).toBeUndefined()
  })

  it('count twice if two sessions share an address', async () => {
    const rack = await Rack.start([toAll, tor, peer('twin', { peerAddress: '10.0.0.10', peerPort: 1179 })])
    await rack.startRouter()
    expect(await rack.waitingAfter(2000)).toBe(noSession('twin'))
  })

  it('no longer count once they are deleted', async () => {
    const rack = await Rack.start([toAll, tor])
    rack.source.set([...base, toAll])
    expect(await rack.waitingAfter(1000)).toBeUndefined()
  })
})

it.each<[string, readonly object[], Setup?]>([
  ['only layer 2', [metallb('L2Advertisement', 'lan', {})]],
  ['only peers of other nodes', [toAll, peer('tor', { peerAddress: '10.0.0.10', ...inRack('2') })]],
  ['an invalid peer', [toAll, peer('tor', { peerAddress: 'router' })]],
  ['a missing Secret', [toAll, peer('tor', { peerAddress: '10.0.0.10', passwordSecret: { name: 'tor' } })]],
  [
    'an encrypted password',
    [toAll, peer('tor', { peerAddress: '10.0.0.10', password: 'ENC[AES256_GCM,data:AA==,type:str]' })],
  ],
  ['no BGP announcer', [toAll, tor], { hasBgp: false }],
])('a speaker with %s does not wait', async (_, objects, setup = {}) => {
  const rack = await Rack.start(objects, setup)
  expect(rack.speaker.plan).toBeDefined()
  expect(rack.wait.waiting).toBeUndefined()
})

describe('the routes', () => {
  it('must have been written to the established session', async () => {
    // The session defers its routes for 4 s, because the router sends no default route.
    const rack = await Rack.start([toAll, tor], { importRoutes: { prefixes: ['0.0.0.0/0'] } })
    await rack.startSilentRouter()
    expect(await rack.waitingAfter(3000)).toBe('waiting for BGP: BGPPeer "tor" has not been sent all routes')
    expect(rack.speaker.sessions()).toMatchObject([{ state: 'Established', counters: { updatesSent: 0 } }])
    expect(await rack.waitingAfter(3000)).toBeUndefined()
    expect(rack.speaker.sessions()).toMatchObject([{ routes: { announced: 1 } }])
  })

  it.each<[string, readonly object[], number]>([
    ['no advertisement selects the peer', [tor], 0],
    [
      'a route is withheld for lack of a ready endpoint',
      [toAll, tor, ...service('db', '192.0.2.2', false)],
      1,
    ],
    ['the session does not carry the family of a route', [toAll, tor, ...service('v6', '2001:db8::1')], 1],
  ])('are complete although %s', async (_, objects, prefixes) => {
    const rack = await Rack.start(objects)
    expect(await rack.waitingAfter(1000)).toBe(noSession('tor'))
    const router = await rack.startRouter()
    expect(await rack.waitingAfter(2000)).toBeUndefined()
    expect(prefixesAt(router)).toBe(prefixes)
  })

  it('are complete although the router refuses the family of a route', async () => {
    const dualStack = peer('tor', { peerAddress: '10.0.0.10', dualStackAddressFamily: true })
    const rack = await Rack.start([toAll, dualStack, ...service('v6', '2001:db8::1')])
    await rack.startRouter()
    expect(await rack.waitingAfter(2000)).toBeUndefined()
    expect(rack.speaker.sessions()[0]?.routes).toEqual({ desired: 2, announced: 1, pending: 0, failed: 1 })
  })
})

describe('the wait', () => {
  it('ends for good without a request, so a lost session does not make the Pod unready', async () => {
    const rack = await Rack.start([toAll, tor])
    const router = await rack.startRouter()
    await rack.clock.advanceAsync(2000)
    void router.close()
    expect(await rack.waitingAfter(2000)).toBeUndefined()
    expect(rack.speaker.sessions()[0]?.state).not.toBe('Established')
  })

  it('does not begin again for a new BGPPeer', async () => {
    const rack = await Rack.start([toAll])
    rack.source.set([...base, toAll, tor])
    expect(await rack.waitingAfter(1000)).toBeUndefined()
    expect(rack.speaker.sessions()).toHaveLength(1)
  })

  it('ends 15 s after the first plan, regardless of a slow start and of later plans', async () => {
    const rack = new Rack([toAll, tor])
    await rack.clock.advanceAsync(60_000)
    await rack.speaker.start()
    await rack.clock.advanceAsync(10_000)
    rack.source.set([...base, toAll, tor, spine])
    expect(await rack.waitingAfter(4999)).toBe(noSession('spine', 'tor'))
    expect(await rack.waitingAfter(1)).toBeUndefined()

    expect(await rack.waitingAfter(60_000)).toBeUndefined()
    expect(rack.log.lines.map(({ message }) => message)).toEqual([
      'the wait for BGP has timed out, so readiness does not depend on these peers',
    ])
  })

  it('also ends after 15 s if BGP cannot load', async () => {
    const rack = await Rack.start([toAll, tor], { loading: () => Promise.reject(new Error('no such file')) })
    expect(await rack.waitingAfter(14_999)).toBe(noSession('tor'))
    expect(await rack.waitingAfter(1)).toBeUndefined()
  })

  it('leaves a stopping speaker unready', async () => {
    const rack = await Rack.start([toAll, tor])
    rack.wait[Symbol.dispose]()
    expect(await rack.waitingAfter(20_000)).toBe(noSession('tor'))
  })
})
