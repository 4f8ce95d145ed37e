import { setTimeout as pause } from 'node:timers/promises'
import { defaultBfdSettings } from '@carillon/bgp/unstable'
import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { Bird } from '../../../support/peers/routers/bird.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerPrograms } from '../../../support/peers/routers/routers.ts'

describeLab('BFD teardown at BGP shutdown', routerPrograms, () => {
  it('sends BIRD no packet for an unknown BFD session, and leaves the routes only with graceful restart', async () => {
    await using lab = await RouterLab.build('teardown', ['we', 'bird'])
    const [ourAs, routerAs] = [65_010, 65_020]
    const bfd = { transmitMs: 100, receiveMs: 100, multiplier: 5, graceful: true }
    const neighbor = { address: lab.address('we'), localAddress: lab.address('bird'), remoteAs: ourAs }
    const bird = await lab.start('bird', 'bird', {
      as: routerAs,
      routerId: lab.address('bird'),
      neighbors: [{ ...neighbor, families: ['ipv4'], bfd }],
    })
    // A periodic packet could be in flight while BIRD removes the session, so none is due during the test.
    const profile = {
      ...defaultBfdSettings,
      name: 'quiet',
      transmitIntervalMs: 60_000,
      receiveIntervalMs: 500,
    }
    const peer = {
      name: 'bird',
      myAsn: ourAs,
      peerAsn: routerAs,
      peerAddress: lab.address('bird'),
      bfd: profile,
    }
    for (const gracefulRestart of [false, true]) {
      const speaker = await lab.speaker('we')
      await speaker.peers({ ...peer, gracefulRestart, connectTimeMs: 1000 })
      await speaker.routes('bird', { prefix: '192.0.2.1/32' })
      await speaker.until('bird', 'has BFD up', ({ bfd: watch }) => watch?.state === 'up')
      // The poll sequence that applies the interval starts at one packet per second.
      await pause(1500)
      await speaker.stop()
      await pause(1500)
      await waitForRoutes(bird, lab.address('we'), gracefulRestart ? { '192.0.2.1/32': {} } : {})
    }
    expect(bird).toBeInstanceOf(Bird)
    const log = await (bird as Bird).history()
    expect(log).toContain('BGP session established')
    expect(log.split('\n').filter(line => line.includes('unknown session'))).toEqual([])
  })
})
