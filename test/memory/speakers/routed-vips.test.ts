import { RecordingLogger } from '@carillon/core/testing'
import {
  type AddressEntry,
  arp,
  type BgpPeerOptions,
  bgp,
  type CreateSpeakerOptions,
  ndp,
} from '@carillon/speaker'
import { describe, expect, it } from 'vitest'
import { copyOfPackage } from '../../support/memory/package-copy.ts'
import { embedded } from '../../support/simulator/site/programs.ts'
import { Router, routerAs } from '../../support/simulator/site/router.ts'
import { Site } from '../../support/simulator/site/site.ts'

const vip = '192.0.2.53'

interface Setup {
  readonly names?: readonly string[]
  readonly routers?: number
  readonly peer?: Partial<BgpPeerOptions>
  readonly options?: CreateSpeakerOptions
  readonly createBgp?: typeof bgp
  /** The nodes whose check fails at first. */
  readonly sick?: readonly string[]
}

async function rack(
  entries: readonly Partial<AddressEntry>[],
  { names = ['a', 'b'], routers: count = 1, peer, options, sick: initial, createBgp = bgp }: Setup = {},
) {
  const sick = new Set(initial)
  const log = new RecordingLogger()
  const site = new Site(1, async environment => {
    const peers = routers.map(({ address }) => ({ address, asn: routerAs, ...peer }))
    const announcers = [arp(), ndp(), createBgp({ asn: 65001, peers })]
    const instance = await embedded(environment, { announcers, log, ...options })
    const healthCheck = () => !sick.has(environment.name)
    instance.speaker.setAddresses(entries.map(entry => ({ address: vip, healthCheck, ...entry })))
    return instance
  })
  const machines = Array.from({ length: count }, (_, i) => site.addMachine(`router-${i}`))
  const routers = machines.map(machine => new Router(machine, site.clock))
  await site.form(names, 5000)

  return Object.assign(site, {
    sick,
    log,
    machines,
    routedVia: () => names.filter(name => routers[0]?.routes(vip, site.node(name).address)),
    verdictOf: (address = vip) => site.on('a').speaker.state(address)?.verdict,
  })
}

describe('a failing health check', () => {
  it('keeps a node withdrawn when it loses gossip, and when it starts without gossip', async () => {
    const site = await rack([{ layer2: false }], { sick: ['a'] })
    site.network.impair({ cut: true }, ({ port }) => port === 7946)
    await site.run(5000, () => expect(site.routedVia()).toEqual(['b']), 100)

    await site.stop('a')
    void site.start('a')
    await site.run(10_000, () => expect(site.routedVia()).toEqual(['b']), 100)
  })

  it('on all nodes leaves the routes of last resort to a node that loses its peer', async () => {
    const site = await rack([{ layer2: false }], { sick: ['a', 'b'] })
    expect(site.routedVia()).toEqual(['a', 'b'])
    site.crash('b')
    await site.run(12_000)
    expect(site.routedVia()).toEqual(['a'])
  })

  it('leaves the route of a single host', async () => {
    const site = await rack([{ layer2: false }], { names: ['a'], sick: ['a'] })
    expect(site.routedVia()).toEqual(['a'])
  })
})

describe('the verdict', () => {
  const inSubnet = '10.9.1.1'
  const requested = '192.0.2.54'

  it('of a VIP outside all subnets follows its routes, unless its entry asks for layer 2', async () => {
    const site = await rack([{}, { address: inSubnet }, { address: requested, layer2: {} }])
    const states = () => [vip, inSubnet, requested].map(address => site.verdictOf(address)?.state)
    expect(states()).toEqual(['serving', 'serving', 'serving'])
    expect(site.verdictOf()?.nodes).toEqual(['a', 'b'])

    const reconnect = site.machines[0]?.isolate()
    await site.run(12_000)
    expect(states()).toEqual(['down', 'degraded', 'degraded'])

    reconnect?.()
    await site.run(8000)
    expect(states()).toEqual(['serving', 'serving', 'serving'])
  })

  it('is down for a family that no peer carries', async () => {
    const site = await rack([{ address: '2001:db8::53' }])
    expect(site.verdictOf('2001:db8::53')).toMatchObject({ state: 'down', cause: 'noEligibleNode' })
  })

  it('is degraded while another node lacks one of two routers', async () => {
    const site = await rack([{ layer2: false }], { routers: 2 })
    const reconnect = site.network.impair({ cut: true }, ({ from, to }) => from === 'router-1' && to === 'b')
    await site.run(12_000)
    expect(site.verdictOf()).toMatchObject({ state: 'degraded', cause: 'bgpSession', nodes: ['a', 'b'] })
    expect(site.verdictOf()?.message).toMatch(/^b: the BGP session with 10\.9\.0\.2 is down/)

    reconnect()
    await site.run(8000)
    expect(site.verdictOf()?.state).toBe('serving')
  })

  it('is degraded once BFD has not come up for ten seconds', async () => {
    const site = await rack([{ layer2: false }], { peer: { bfd: true } })
    expect(site.verdictOf()?.state).toBe('serving')
    await site.run(7000)
    expect(site.verdictOf()).toMatchObject({ state: 'degraded', cause: 'bgpSession' })
    expect(site.verdictOf()?.message).toContain('the BFD session with 10.9.0.1 is not up')
  })
})

it('warns once about each setting that BGP ignores', async () => {
  const entries = [
    { layer2: false, preferredNodes: ['a'], bgp: { localPref: 200 } },
    { address: '2001:db8::53', layer2: false },
  ] as const
  const site = await rack(entries, { names: ['a'], options: { sticky: true } })
  site.on('a').speaker.setAddresses(entries.map(entry => ({ address: vip, ...entry, data: 1 })))

  const warnings = site.log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)
  expect(warnings.filter(message => /has no effect|carries/.test(message))).toEqual([
    'bgp.localPref: has no effect: only a peer in the same AS receives it',
    'preferredNodes: has no effect: BGP announces the VIP from every healthy node, so it has no owner',
    expect.stringMatching(/^address: no BGP peer carries IPv6, so 2001:db8::53 gets no route/),
    'sticky: has no effect: BGP announces the VIP from every healthy node, so it has no owner',
  ])
})

it('bgp() from another copy of the engine keeps its peers', async () => {
  const copy = await copyOfPackage<typeof import('@carillon/speaker')>('speaker')
  const site = await rack([{ layer2: false }], { names: ['a'], createBgp: copy.bgp })
  expect(site.routedVia()).toEqual(['a'])
})
