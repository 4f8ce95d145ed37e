import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms, forwardingRouters } from '../../../support/peers/anycast/anycast-lab.ts'
import { carillonRun } from '../../../support/peers/anycast/carillon-speakers.ts'
import { hosts } from '../../../support/peers/anycast/site.ts'

const top = { rankRoutes: true }
/** Far below the hold time of 90 s. */
const soon = { withinMs: 5000 }

describeLab('rankRoutes, without BFD', anycastPrograms, () => {
  it.each(forwardingRouters)(
    'removes the next hop of a dead host from %s, but not that of a paused speaker',
    async router => {
      await using lab = await AnycastLab.build('ranked', { router })
      await lab.startSpeakers(carillonRun({ top }))

      lab.signal('a', 'SIGSTOP')
      expect(await lab.trafficDuring(() => pause(3000))).toMatchObject({
        lost: 0,
        reset: 0,
        broken: 0,
        servers: hosts,
      })
      lab.signal('a', 'SIGCONT')
      await pause(3000)

      await lab.disconnect('a')
      await lab.waitForNextHops(['b', 'c'], soon)
      await lab.reconnect('a')
      await lab.waitForNextHops(hosts, { withinMs: 60_000 })
    },
  )

  it.each(forwardingRouters)('makes %s send all traffic to the elected owner', async router => {
    await using lab = await AnycastLab.build('owner', { router })
    const speaker = carillonRun({ top, vip: { bgp: { singleOwner: true }, preferredNodes: ['a', 'b'] } })
    for (const host of hosts) await speaker.start(lab, host)
    await pause(8000)
    await lab.waitForNextHops(['a'], { withinMs: 60_000 })
    expect(await lab.trafficDuring(() => pause(1000))).toMatchObject({ lost: 0, servers: ['a'] })

    await lab.disconnect('a')
    await lab.waitForNextHops(['b'], soon)
    await lab.killBackend('b')
    await lab.waitForNextHops(['c'], { withinMs: 10_000 })
  })
})
