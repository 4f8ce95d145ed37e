import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms } from '../../../support/peers/anycast/anycast-lab.ts'
import { carillonRun } from '../../../support/peers/anycast/carillon-speakers.ts'
import { hosts } from '../../../support/peers/anycast/site.ts'

describeLab('a router that is replaced without closing its connections', anycastPrograms, () => {
  it.each([
    { router: 'frr', silenceMs: 0 },
    { router: 'bird', silenceMs: 0 },
    { router: 'frr', silenceMs: 15_000 },
    { router: 'bird', silenceMs: 15_000 },
  ] as const)(
    '$router has the routes again within 5 s, after $silenceMs ms of silence',
    async ({ router, silenceMs }) => {
      await using lab = await AnycastLab.build('replaced', { router })
      await lab.startSpeakers(carillonRun())
      // The sessions become idle, so that no pending update reveals the replacement.
      await pause(3000)

      await lab.replaceRouter(silenceMs)
      await lab.waitForNextHops(hosts, { withinMs: 5000 })
      expect((await lab.router.sessions()).map(({ holdTime }) => holdTime)).toEqual([90, 90, 90])
      expect(await lab.trafficDuring(() => pause(1000))).toMatchObject({ lost: 0, servers: hosts })
    },
  )
})
