// The simulator's router and FRR get the same messages, and must select the same next hops.
import { type Attributes, endOfRib, hardReset, notification } from '@carillon/bgp/wire'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { frrTestbed, modelTestbed, type Testbed } from '../../../support/peers/routers/testbeds.ts'
import type { PeerOptions, ScriptedPeer } from '../../../support/peers/scripted-peer.ts'
import { routerAs } from '../../../support/simulator/site/router.ts'

const asOf = { a: 65_001, b: 65_001, c: 65_002, d: routerAs, e: routerAs }
type Host = keyof typeof asOf

const gracefulShutdown: Attributes = { communities: [0xffff0000] }
const restart = { restartTime: 60, forwarding: true, notification: false }
const shutdown = notification('cease', 'administrativeShutdown')

describeLab("the simulator's router", ['/usr/lib/frr/bgpd'], () => {
  describe.each([
    ['the model', modelTestbed],
    ['FRR', frrTestbed],
  ])('%s', (_, build) => {
    let testbed: Testbed
    const peers = new Map<Host, ScriptedPeer>()
    const vip = '192.0.2.1'

    beforeAll(async () => {
      testbed = await build(asOf)
    })
    afterAll(() => testbed[Symbol.asyncDispose]())

    async function connect(host: Host, options: Partial<PeerOptions> = {}): Promise<ScriptedPeer> {
      const peer = await testbed.connect(host, { as: asOf[host], ...options })
      peers.set(host, peer)
      return peer
    }

    /** Connects a peer in another AS, which announces the VIP. */
    async function join(host: Host, options: Partial<PeerOptions> = {}): Promise<ScriptedPeer> {
      const peer = await connect(host, options)
      peer.announce(vip, [asOf[host]])
      peer.send(endOfRib('ipv4'))
      return peer
    }

    /** The next hops must stay, too, because some steps expect no change. */
    async function expectNextHops(...hosts: readonly Host[]): Promise<void> {
      await testbed.until(
        `the next hops are [${hosts}]`,
        async () => String(await testbed.nextHops(vip)) === String(hosts),
      )
      await testbed.settle()
      expect(await testbed.nextHops(vip)).toEqual(hosts)
    }

    afterEach(async () => {
      for (const peer of peers.values()) {
        peer.withdraw(vip)
        peer.close()
      }
      peers.clear()
      await expectNextHops()
    })

    it('prefers a route without GRACEFUL_SHUTDOWN, then a short AS path, then a low MED within one AS', async () => {
      const [a, b, c] = [await join('a'), await join('b'), await join('c')]
      await expectNextHops('a', 'b', 'c')

      a.announce(vip, [asOf.a], { med: 10 })
      await expectNextHops('b', 'c')
      b.announce(vip, [asOf.b], { med: 20 })
      await expectNextHops('a', 'c')
      c.announce(vip, [asOf.c, asOf.c])
      await expectNextHops('a')

      for (const peer of [a, b]) peer.announce(vip, [asOf.a], gracefulShutdown)
      await expectNextHops('c')
      c.withdraw(vip)
      await expectNextHops('a', 'b')
    })

    it('uses the LOCAL_PREF of internal peers only, and prefers an external route to an equal internal route', async () => {
      const [d, e] = [await connect('d'), await connect('e')]
      for (const peer of [d, e]) peer.announce(vip, [], { localPref: 100 })
      await expectNextHops('d', 'e')

      d.announce(vip, [], { localPref: 1 })
      await expectNextHops('e')
      e.announce(vip, [], { localPref: 0, ...gracefulShutdown })
      await expectNextHops('d')

      const a = await connect('a')
      a.announce(vip, [asOf.a], { localPref: 0 })
      await expectNextHops('a')
      d.announce(vip, [], { localPref: 100 })
      await expectNextHops('d')
      d.announce(vip, [asOf.a], { localPref: 100 })
      await expectNextHops('a')
    })

    it('drops the routes when the connection closes or the hold timer expires', async () => {
      const a = await join('a')
      await join('b', { holdTime: 3 })
      await expectNextHops('a', 'b')
      a.close()
      await expectNextHops('b')
      await expectNextHops()
    })

    it('selects a stale route until End-of-RIB, unless the peer has lost its forwarding state', async () => {
      const [a, b] = [await join('a', { restart }), await join('b', { restart })]
      await join('c')
      await expectNextHops('a', 'b', 'c')
      for (const peer of [a, b]) peer.close()
      await expectNextHops('a', 'b', 'c')

      const restarted = await connect('a', { restart })
      await connect('b', { restart: { ...restart, forwarding: false } })
      await expectNextHops('a', 'c')
      restarted.send(endOfRib('ipv4'))
      await expectNextHops('c')
    })

    it('drops a stale route after the restart time, and any route after a NOTIFICATION', async () => {
      const a = await join('a', { restart: { ...restart, restartTime: 3 } })
      const b = await join('b', { restart })
      await expectNextHops('a', 'b')
      a.close()
      b.send(shutdown)
      await expectNextHops('a')
      await expectNextHops()
    })

    it('with RFC 8538, keeps the routes after the hold timer and after any NOTIFICATION except Hard Reset', async () => {
      const options = { restart: { ...restart, restartTime: 4, notification: true } }
      const [a, b] = [await join('a', options), await join('b', options)]
      const c = await join('c', { ...options, holdTime: 3 })
      await expectNextHops('a', 'b', 'c')
      await testbed.until('the hold timer expires', async () => c.state === 'closed')
      a.send(shutdown)
      b.send(hardReset(shutdown))
      await expectNextHops('a', 'c')
      await expectNextHops()
    })
  })
})
