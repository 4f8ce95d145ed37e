import { afterAll, beforeAll, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const HOLD_SECONDS = 3
const prefix = '192.0.2.1/32'

describeLab('graceful restart with NOTIFICATION support (RFC 8538)', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  let frr: Router

  beforeAll(async () => {
    lab = await RouterLab.build('notification', ['we', 'frr'])
    const neighbor = {
      address: lab.address('we'),
      remoteAs: ourAs,
      localAddress: lab.address('frr'),
      holdTime: HOLD_SECONDS,
      gracefulRestart: 'helper' as const,
    }
    frr = await lab.start('frr', 'frr', {
      as: routerAs,
      routerId: lab.address('frr'),
      neighbors: [neighbor],
      gracefulNotification: true,
    })
    speaker = await lab.speaker('we')
    await speaker.peers({
      name: 'frr',
      myAsn: ourAs,
      peerAsn: routerAs,
      peerAddress: lab.address('frr'),
      holdTimeMs: HOLD_SECONDS * 1000,
      connectTimeMs: 1000,
      gracefulRestart: true,
      restartTimeMs: 60_000,
    })
    await speaker.routes('frr', { prefix })
    await waitForRoutes(frr, lab.address('we'), { [prefix]: { stale: false } })
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('the router retains the routes as stale when the hold timer of a paused speaker expires', async () => {
    expect((await speaker.session('frr')).negotiated?.gracefulRestart).toMatchObject({ notification: true })
    speaker.signal('SIGSTOP')
    try {
      await waitForRoutes(frr, lab.address('we'), { [prefix]: { stale: true } })
    } finally {
      speaker.signal('SIGCONT')
    }
    await waitForRoutes(frr, lab.address('we'), { [prefix]: { stale: false } })
  })

  it('a removed peer drops the routes without waiting for the restart time', async () => {
    await speaker.peers()
    // The fallback is the restart time of 60 s.
    await waitForRoutes(frr, lab.address('we'), {}, { withinMs: 30_000 })
  })
})
