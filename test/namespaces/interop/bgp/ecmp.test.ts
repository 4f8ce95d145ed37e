import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually, type WaitOptions } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const kinds = ['frr', 'bird'] as const
const nodes = ['node-a', 'node-b', 'node-c'] as const
const service = '192.0.2.1'
const service6 = '2001:db8::1'
const bfd = { transmitMs: 500, receiveMs: 500, multiplier: 3 }
/** BFD detects a failure in 1.5 s, so a briefly paused machine ends no session. The fallback is the BGP hold timer of 90 s. */
const beforeHoldTimer: WaitOptions = { withinMs: 20_000 }

interface RouteJson {
  readonly gateway?: string
  readonly nexthops?: readonly { readonly gateway: string }[]
}

describeLab('ECMP with three nodes and two routers', routerPrograms, () => {
  let lab: RouterLab
  const speakers = new Map<string, OurSpeaker>()
  const routers = new Map<string, Router>()

  /** The next hops for an address in a router's kernel routing table. */
  const nextHops = async (router: string, address = service): Promise<readonly string[]> => {
    const family = address.includes(':') ? ['-6'] : []
    const text = await lab.net.ipIn(router, '-j', ...family, 'route', 'show', address)
    const routes = JSON.parse(text.trim() || '[]') as readonly RouteJson[]
    return routes
      .flatMap(({ gateway, nexthops = [] }) => [
        ...(gateway === undefined ? [] : [gateway]),
        ...nexthops.map(hop => hop.gateway),
      ])
      .sort()
  }
  const waitForNextHops = (
    router: string,
    to: readonly string[],
    address = service,
    options?: WaitOptions,
  ) => {
    const wanted = to.map(node => lab.address(node, address.includes(':') ? 6 : 4)).sort()
    return eventually(
      `${router} to route ${address} via ${to.join(', ')}`,
      async () => JSON.stringify(await nextHops(router, address)) === JSON.stringify(wanted) || undefined,
      options,
    )
  }

  beforeAll(async () => {
    lab = await RouterLab.build('ecmp', [...kinds, ...nodes])
    for (const kind of kinds) {
      const neighbors = nodes.map(node => ({
        address: lab.address(node),
        localAddress: lab.address(kind),
        remoteAs: ourAs,
        families: ['ipv4', 'ipv6'] as const,
        bfd,
      }))
      const config = { as: routerAs, routerId: lab.address(kind), neighbors, install: true }
      routers.set(kind, await lab.start(kind, kind, config))
    }
    for (const node of nodes) {
      const speaker = await lab.speaker(node)
      speakers.set(node, speaker)
      await speaker.peers(
        ...kinds.map(kind => ({
          name: kind,
          myAsn: ourAs,
          peerAsn: routerAs,
          peerAddress: lab.address(kind),
          connectTimeMs: 1000,
          dualStackAddressFamily: true,
          bfd: {
            name: 'fast',
            receiveIntervalMs: bfd.receiveMs,
            transmitIntervalMs: bfd.transmitMs,
            detectMultiplier: bfd.multiplier,
            echoMode: false,
            echoIntervalMs: 50,
            passiveMode: false,
            minimumTtl: 254,
          },
        })),
      )
      for (const kind of kinds)
        await speaker.routes(kind, { prefix: `${service}/32` }, { prefix: `${service6}/128` })
    }
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it.each(kinds)('%s installs every node as a next hop, for IPv4 and IPv6', async kind => {
    await waitForNextHops(kind, nodes)
    await waitForNextHops(kind, nodes, service6)
  })

  it('BFD is up between every node and every router, with the negotiated intervals', async () => {
    // BIRD shows no transmit interval from a state change until its next packet.
    for (const [kind, router] of routers)
      await expect
        .poll(() => router.bfd(), { message: kind, timeout: 60_000 })
        .toMatchObject(nodes.map(() => ({ state: 'up', transmitMs: 500, detectMs: 1500 })))
    for (const speaker of speakers.values())
      for (const kind of kinds) await speaker.until(kind, 'has BFD up', status => status.bfd?.state === 'up')
  })

  it('BFD removes a disconnected node from the next hops before the hold timer expires, and the node returns with its link', async () => {
    await pause(500)
    const from = performance.now()
    await lab.disconnect('node-b')
    try {
      const others = nodes.filter(node => node !== 'node-b')
      await Promise.all(kinds.map(kind => waitForNextHops(kind, others, service, beforeHoldTimer)))
      for (const kind of kinds) {
        expect((await speakers.get('node-b')?.lost(kind, from, beforeHoldTimer))?.code).toBe('BFD_DOWN')
        await waitForNextHops(kind, others, service6)
      }
    } finally {
      await lab.reconnect('node-b')
    }
    for (const kind of kinds) await waitForNextHops(kind, nodes, service)
  })

  it('a killed node is removed from the next hops before the hold timer expires', async () => {
    await speakers.get('node-c')?.kill()
    for (const kind of kinds) await waitForNextHops(kind, ['node-a', 'node-b'], service, beforeHoldTimer)
  })

  describe('a paused router', () => {
    it('BFD detects the pause before the hold timer expires, and the session with the other router stays up', async () => {
      const speaker = speakers.get('node-a') as OurSpeaker
      const before = await speaker.session('bird')
      const daemons = await lab.net.processes('frr')
      for (const pid of daemons) process.kill(pid, 'SIGSTOP')
      const from = performance.now()
      try {
        expect((await speaker.lost('frr', from, beforeHoldTimer)).code).toBe('BFD_DOWN')
      } finally {
        for (const pid of daemons) process.kill(pid, 'SIGCONT')
      }
      await waitForNextHops('frr', ['node-a', 'node-b'], service)
      expect((await speaker.session('bird')).since).toBe(before.since)
    })
  })
})
