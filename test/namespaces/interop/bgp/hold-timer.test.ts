import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { WaitOptions } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const HOLD_SECONDS = 3
/** The fallback is the default hold time of 90 s, if one side ignores the negotiated value. */
const byNegotiatedHoldTimer: WaitOptions = { withinMs: 15_000 }
// GoBGP refuses connections for 5 s after a session loss, so the tests do not wait for it to reconnect.
const fastRouters = routerKinds.filter(kind => kind !== 'gobgp')
const routes = { '192.0.2.1/32': {}, '192.0.2.2/32': {} }

describeLab('hold timer', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  const start = async (): Promise<void> => {
    speaker = await lab.speaker('we')
    await speaker.peers(
      ...routerKinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        holdTimeMs: HOLD_SECONDS * 1000,
        connectTimeMs: 1000,
      })),
    )
    for (const kind of routerKinds)
      await speaker.routes(kind, ...Object.keys(routes).map(prefix => ({ prefix })))
  }

  const expectRoutes = async (
    kinds: readonly RouterKind[],
    wanted: Readonly<Record<string, object>>,
    options?: WaitOptions,
  ): Promise<void> => {
    const all = kinds.map(kind => routers.get(kind) as Router)
    await Promise.all(all.map(router => waitForRoutes(router, lab.address('we'), wanted, options)))
  }

  beforeAll(async () => {
    lab = await RouterLab.build('silence', ['we', ...routerKinds])
    await start()
    for (const kind of routerKinds) {
      const neighbors = [
        {
          address: lab.address('we'),
          remoteAs: ourAs,
          localAddress: lab.address(kind),
          holdTime: HOLD_SECONDS,
        },
      ]
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    await expectRoutes(routerKinds, routes)
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('negotiates a hold time of three seconds', async () => {
    for (const kind of routerKinds)
      expect((await speaker.session(kind)).negotiated).toMatchObject({
        holdTimeMs: 3000,
        keepaliveTimeMs: 1000,
      })
  })

  it('the negotiated hold timer ends the sessions on both sides of a cut link, and they return with the link', async () => {
    const from = performance.now()
    await lab.disconnect('we')
    try {
      await expectRoutes(routerKinds, {}, byNegotiatedHoldTimer)
      for (const kind of routerKinds) {
        const { code, at } = await speaker.lost(kind, from, byNegotiatedHoldTimer)
        expect([kind, code]).toEqual([kind, 'HOLD_TIMER_EXPIRED'])
        expect(at - from).toBeGreaterThan(HOLD_SECONDS * 1000 - 1500)
      }
    } finally {
      await lab.reconnect('we')
    }
    await expectRoutes(fastRouters, routes)
  })

  it('a paused speaker loses its routes by the negotiated hold timer, and announces them again when it resumes', async () => {
    speaker.signal('SIGSTOP')
    try {
      await expectRoutes(fastRouters, {}, byNegotiatedHoldTimer)
    } finally {
      speaker.signal('SIGCONT')
    }
    await expectRoutes(fastRouters, routes)
  })

  describe.each(['frr', 'bird'] as const)('a paused %s', kind => {
    it('the negotiated hold timer ends only the session with the paused router', async () => {
      const others = fastRouters.filter(other => other !== kind)
      const before = await Promise.all(others.map(other => speaker.session(other)))
      const router = routers.get(kind) as Router
      const from = performance.now()
      process.kill(router.pid ?? 0, 'SIGSTOP')
      try {
        expect((await speaker.lost(kind, from, byNegotiatedHoldTimer)).code).toBe('HOLD_TIMER_EXPIRED')
      } finally {
        process.kill(router.pid ?? 0, 'SIGCONT')
      }
      await speaker.established(kind)
      await waitForRoutes(router, lab.address('we'), routes)
      const after = await Promise.all(others.map(other => speaker.session(other)))
      expect(after.map(({ since }) => since)).toEqual(before.map(({ since }) => since))
    })
  })

  it('a killed speaker loses its routes, and announces them again after a restart', async () => {
    await expectRoutes(routerKinds, routes)
    await speaker.kill()
    await expectRoutes(routerKinds, {}, byNegotiatedHoldTimer)
    await start()
    await expectRoutes(fastRouters, routes)
  })
})
