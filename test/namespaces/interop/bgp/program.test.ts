import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { expectSilentDoctor } from '../../../support/lab/doctor.ts'
import { endpoints, l2, node, pool, service } from '../../../support/lab/manifests.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { SpeakerLab } from '../../../support/lab/speaker-lab.ts'
import { beforeDefaultTimers, receivedRoutes, waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { Routers } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const secret = 'ours-and-birds'
const nodes = ['node-a', 'node-b', 'node-c'] as const
const addressOf = (name: string): string => `10.77.0.1${(nodes as readonly string[]).indexOf(name) + 1}`
/** FRR is an eBGP peer for both families. BIRD is an iBGP peer for IPv4, with a TCP-MD5 key. */
const routerAddresses = { frr: '10.77.0.21', bird: '10.77.0.22' } as const
type Kind = keyof typeof routerAddresses
// A loaded machine can stall a process for longer than the shortest BFD intervals.
const bfd = { transmitMs: 200, receiveMs: 200, multiplier: 5 }

const manifest = (kind: string, name: string, spec: object, version = 'v1beta1'): string =>
  `---\n${JSON.stringify({ apiVersion: `metallb.io/${version}`, kind, metadata: { name }, spec })}\n`

const peer = (name: Kind, spec: object): string =>
  manifest(
    'BGPPeer',
    name,
    { myASN: ourAs, peerAddress: routerAddresses[name], connectTime: '1s', bfdProfile: 'fast', ...spec },
    'v1beta2',
  )
const frrPeer = (spec: object = {}): string =>
  peer('frr', { peerASN: routerAs, dualStackAddressFamily: true, ...spec })

/** Everything but the Services. */
const cluster = (...more: readonly string[]): string =>
  [
    pool('lan', '10.77.0.100-10.77.0.120'),
    l2('lan', { ipAddressPools: ['lan'] }),
    pool('routed', '192.0.2.0/24', '2001:db8::/64'),
    manifest('BFDProfile', 'fast', { receiveInterval: 200, transmitInterval: 200, detectMultiplier: 5 }),
    manifest('Community', 'names', { communities: [{ name: 'vip', value: '65010:77' }] }),
    `---
apiVersion: v1
kind: Secret
metadata: { name: bird, namespace: metallb-system }
type: kubernetes.io/basic-auth
data: { password: ${Buffer.from(secret).toString('base64')} }
`,
    peer('bird', { peerASN: ourAs, passwordSecret: { name: 'bird', namespace: 'metallb-system' } }),
    ...nodes.map(name => node(name)),
    ...more,
  ].join('')

const advertisements = [
  manifest('BGPAdvertisement', 'net', {
    ipAddressPools: ['routed'],
    aggregationLength: 24,
    aggregationLengthV6: 64,
    communities: ['vip', 'large:65010:1:2'],
    peers: ['frr'],
  }),
  manifest('BGPAdvertisement', 'each', { ipAddressPools: ['routed', 'lan'], localPref: 250 }),
]
const services = [
  service('web', { addresses: ['192.0.2.10', '2001:db8::10'], spec: { ipFamilyPolicy: 'RequireDualStack' } }),
  service('lan', { addresses: ['10.77.0.100'] }),
]
const local = service('local', { addresses: ['192.0.2.11'], spec: { externalTrafficPolicy: 'Local' } })

describeLab('carillon run', ['/usr/lib/frr/bgpd', 'bird', 'arping', 'bridge'], () => {
  let lab: SpeakerLab
  let routers: Routers
  const all = new Map<Kind, Router>()
  const router = (kind: Kind): Router => all.get(kind) as Router
  const session = async (name: string, kind: Kind) => {
    const status = await lab.status(name)
    const found = status?.sessions.find(entry => entry.peer === kind)
    if (!found) throw new Error(`${name} has no session with ${kind}`)
    return found
  }
  /** Waits until a router has exactly `prefixes` from each node in `by`, and no route from any other node. */
  const expectRoutes = async (
    kind: Kind,
    prefixes: Readonly<Record<string, object>>,
    by: readonly string[] = nodes,
  ) => {
    for (const name of nodes)
      await waitForRoutes(router(kind), addressOf(name), by.includes(name) ? prefixes : {})
  }
  const exact = { '192.0.2.10/32': {}, '10.77.0.100/32': {} }
  const toFrr = { ...exact, '192.0.2.0/24': {}, '2001:db8::10/128': {}, '2001:db8::/64': {} }

  beforeAll(async () => {
    lab = await SpeakerLab.build('run', {
      nodes,
      manifests: cluster(frrPeer(), ...advertisements, ...services),
    })
    routers = await Routers.in(lab.net)
    for (const kind of ['frr', 'bird'] as const) {
      await lab.net.host(kind)
      await lab.net.join('switch', kind, [`${routerAddresses[kind]}/24`])
      const neighbors = nodes.map(name => ({
        address: addressOf(name),
        localAddress: routerAddresses[kind],
        remoteAs: ourAs,
        bfd,
        ...(kind === 'frr' ? { families: ['ipv4', 'ipv6'] as const } : { password: secret }),
      }))
      const config = { as: kind === 'frr' ? routerAs : ourAs, routerId: routerAddresses[kind], neighbors }
      all.set(kind, await routers.start(kind, kind, config))
    }
    await lab.start(
      nodes,
      nodes.flatMap(name => ['--gossip-join', addressOf(name)]),
    )
  })

  afterAll(async () => {
    await routers?.[Symbol.asyncDispose]()
    await lab[Symbol.asyncDispose]()
  })

  it('announces every Service from every node to both routers, IPv4 and IPv6', async () => {
    await expectRoutes('frr', toFrr)
    await expectRoutes('bird', exact)
  })

  it('"carillon doctor" reports no problem', async () => {
    await lab.waitForStatus('node-a', 'BFD to be up', ({ sessions }) =>
      sessions.every(({ bfd }) => bfd?.state === 'up'),
    )
    await expectSilentDoctor(lab, 'node-a')
  })

  it('applies the aggregation, communities and local preference of each BGPAdvertisement', async () => {
    const { '192.0.2.0/24': net, '192.0.2.10/32': hostRoute } = Object.fromEntries(
      await receivedRoutes(router('frr'), addressOf('node-a')),
    )
    expect(net).toMatchObject({ asPath: [ourAs], communities: ['65010:77'], largeCommunities: ['65010:1:2'] })
    expect(hostRoute).toMatchObject({ asPath: [ourAs], communities: [], largeCommunities: [] })
    const within = Object.fromEntries(await receivedRoutes(router('bird'), addressOf('node-b')))
    expect(within['192.0.2.10/32']).toMatchObject({
      asPath: [],
      localPref: 250,
      nextHop: addressOf('node-b'),
    })
  })

  it('answers ARP from one node for a Service that is also announced by BGP', async () => {
    const owner = await lab.waitForOwner('default/lan', name => name !== null)
    expect(await lab.arping('10.77.0.100')).toEqual([await lab.mac(owner ?? '')])
  })

  it('reports sessions, negotiated parameters, BFD state and routes', async () => {
    for (const name of nodes) {
      expect(await session(name, 'frr')).toMatchObject({
        state: 'Established',
        negotiated: { peerAs: routerAs, families: ['ipv4', 'ipv6'], internal: false },
        routes: { announced: 5, pending: 0 },
      })
      await lab.waitForStatus(name, 'BFD is up', status =>
        status.sessions.every(entry => entry.bfd?.state === 'up'),
      )
      await expect.poll(() => lab.metric(name, 'metallb_bgp_session_up')).toBe(2)
    }
    const { stdout } = await lab.carillon('node-a', 'where', '192.0.2.10')
    for (const word of ['192.0.2.10/32', 'frr', 'bird']) expect(stdout).toContain(word)
    const { stdout: status } = await lab.carillon('node-a', 'status')
    expect(status).toMatch(/^frr +10\.77\.0\.21 +Established .* 5 +up +eBGP with AS 65020 .*hold time 90 s/m)
    expect(status).toMatch(/^bird +10\.77\.0\.22 +Established .* 2 +up +iBGP with AS 65010/m)
    const { stdout: why } = await lab.carillon('node-a', 'explain', 'default/web')
    for (const word of ['192.0.2.10/32', ...nodes, 'frr', 'bird']) expect(why).toContain(word)
    const everything = JSON.stringify(await lab.status('node-a')) + lab.log('node-a')
    expect(everything).not.toContain(secret)
  })

  it('announces a Service with externalTrafficPolicy Local only from nodes with endpoints', async () => {
    const sinces = await Promise.all(nodes.map(async name => (await session(name, 'frr')).since))
    const with_ = { ...toFrr, '192.0.2.11/32': {} }
    await lab.edit([local, endpoints('local', 'node-b')].join(''), 'local.yaml')
    await waitForRoutes(router('frr'), addressOf('node-b'), with_)
    await waitForRoutes(router('frr'), addressOf('node-a'), toFrr)
    await lab.edit([local, endpoints('local', 'node-c')].join(''), 'local.yaml')
    await waitForRoutes(router('frr'), addressOf('node-b'), toFrr)
    await waitForRoutes(router('frr'), addressOf('node-c'), with_)
    await lab.edit([local, endpoints('local')].join(''), 'local.yaml')
    await expectRoutes('frr', toFrr)
    // None of these changes reset a session.
    expect(await Promise.all(nodes.map(async name => (await session(name, 'frr')).since))).toEqual(sinces)
  })

  it('updates routes without a session reset when a BGPAdvertisement changes', async () => {
    const before = await session('node-a', 'frr')
    const changed = manifest('BGPAdvertisement', 'net', {
      ipAddressPools: ['routed'],
      aggregationLength: 25,
      aggregationLengthV6: 64,
      communities: ['no-export'],
      nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'node-a' } }],
      peers: ['frr'],
    })
    await lab.edit(cluster(frrPeer(), changed, advertisements[1] ?? '', ...services))
    const { '192.0.2.0/24': _four, '2001:db8::/64': six, ...others } = toFrr
    await waitForRoutes(router('frr'), addressOf('node-a'), {
      ...others,
      '2001:db8::/64': six,
      '192.0.2.0/25': { communities: ['65535:65281'], largeCommunities: [] },
    })
    await waitForRoutes(router('frr'), addressOf('node-b'), others)
    expect((await session('node-a', 'frr')).since).toBe(before.since)
    await lab.edit(cluster(frrPeer(), ...advertisements, ...services))
    await expectRoutes('frr', toFrr)
  })

  it('resets only the affected session when a BGPPeer changes', async () => {
    const [frr, bird] = [await session('node-a', 'frr'), await session('node-a', 'bird')]
    await lab.edit(cluster(frrPeer({ holdTime: '30s' }), ...advertisements, ...services))
    await lab.waitForStatus('node-a', 'the new hold time is negotiated', status =>
      status.sessions.some(entry => entry.peer === 'frr' && entry.negotiated?.holdTimeMs === 30_000),
    )
    expect((await session('node-a', 'frr')).since).not.toBe(frr.since)
    expect((await session('node-a', 'bird')).since).toBe(bird.since)
    await expectRoutes('frr', toFrr)
  })

  describe('node shutdown and failure', () => {
    it('withdraws routes with a shutdown message on SIGTERM, and announces them again after a restart', async () => {
      const drainTimeMs = 1500
      const began = performance.now()
      lab.signal('node-c', 'SIGTERM')
      expect(await lab.exited('node-c')).toBe(0)
      expect(performance.now() - began).toBeGreaterThan(drainTimeMs)
      for (const peerRouter of all.values())
        await waitForRoutes(peerRouter, addressOf('node-c'), {}, beforeDefaultTimers)
      await expectRoutes('frr', toFrr, ['node-a', 'node-b'])
      await expectRoutes('bird', exact, ['node-a', 'node-b'])
      // Only BIRD is checked: FRR reports the BFD session, which goes down a moment later, as the last error.
      const sessions = await router('bird').sessions()
      expect(sessions.find(({ neighbor }) => neighbor === addressOf('node-c'))?.lastError).toContain(
        'Carillon stops on this node',
      )
      await lab.start(
        ['node-c'],
        nodes.flatMap(name => ['--gossip-join', addressOf(name)]),
      )
      await expectRoutes('frr', toFrr)
    })

    it('routers drop the routes of a killed node before the hold timer expires', async () => {
      lab.signal('node-b', 'SIGKILL')
      for (const peerRouter of all.values())
        await waitForRoutes(peerRouter, addressOf('node-b'), {}, beforeDefaultTimers)
      await expectRoutes('frr', toFrr, ['node-a', 'node-c'])
    })

    it('withdraws the routes of a Service whose health check fails on this node but passes on another', async () => {
      await lab.stop('node-c')
      await lab.start(['node-c'], ['--gossip-join', addressOf('node-a'), '--check', 'default/web=/bin/false'])
      await waitForRoutes(router('frr'), addressOf('node-c'), { '10.77.0.100/32': {} })
      await waitForRoutes(router('frr'), addressOf('node-a'), toFrr)
      const { stdout } = await lab.carillon('node-a', 'explain', 'default/web')
      expect(stdout).toMatch(/node-c, bgp: cannotAnnounce \(.*\/bin\/false exited with code 1/)
    })
  })
})
