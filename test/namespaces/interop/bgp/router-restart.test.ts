import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const routes = { '192.0.2.1/32': {}, '2001:db8::1/128': {} }

describeLab('router restart', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  beforeAll(async () => {
    lab = await RouterLab.build('restart', ['we', ...routerKinds])
    for (const kind of routerKinds) {
      const neighbors = [
        {
          address: lab.address('we'),
          remoteAs: ourAs,
          localAddress: lab.address(kind),
          families: ['ipv4', 'ipv6'] as const,
          passive: true,
        },
      ]
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    speaker = await lab.speaker('we')
    await speaker.peers(
      ...routerKinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        connectTimeMs: 1000,
        dualStackAddressFamily: true,
      })),
    )
    for (const kind of routerKinds)
      await speaker.routes(kind, ...Object.keys(routes).map(prefix => ({ prefix })))
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('%s', kind => {
    const router = (): Router => routers.get(kind) as Router
    const expectRoutes = (): Promise<void> => waitForRoutes(router(), lab.address('we'), routes)

    it('announces routes again after the router is stopped and started', async () => {
      await expectRoutes()
      const from = performance.now()
      await router().stop()
      await speaker.lost(kind, from)
      await router().start()
      await expectRoutes()
    })

    it('announces routes again after the router is killed and started', async () => {
      const from = performance.now()
      await router().kill()
      expect((await speaker.lost(kind, from)).code).toMatch(/CONNECTION_LOST|PEER_UNREACHABLE/)
      await router().start()
      await expectRoutes()
    })

    // GoBGP would refuse a new session for 30 s.
    if (kind === 'gobgp') return

    it('reports the reason for an administrative reset and announces routes again', async () => {
      const from = performance.now()
      await router().clear(lab.address('we'))
      const { code, message } = await speaker.lost(kind, from)
      expect(code).toBe('NOTIFICATION_RECEIVED')
      expect(message).toMatch(/administrative reset|administrative shutdown|peer de-configured/i)
      await expectRoutes()
    })
  })

  describe.each(['frr', 'bird', 'gobgp'] as const)('%s', kind => {
    it('reports the shutdown message of the router', async () => {
      const router = routers.get(kind) as Router
      await speaker.established(kind)
      const from = performance.now()
      await router.shut(lab.address('we'), 'moving to rack 7, back at noon')
      const { code, message } = await speaker.lost(kind, from)
      expect(code).toBe('NOTIFICATION_RECEIVED')
      expect(message).toMatch(/administrative shutdown/i)
      expect(message).toContain('moving to rack 7, back at noon')
    })
  })
})
