import { setTimeout as pause } from 'node:timers/promises'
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

describeLab('listening on port 179', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  // Two sessions per router: only the router dials the first, and both sides dial the second.
  beforeAll(async () => {
    lab = await RouterLab.build('listening', ['we', ...routerKinds])
    const both = await lab.alias('we', 101)
    speaker = await lab.speaker('we', { listen: 179 })
    const common = { myAsn: ourAs, peerAsn: routerAs, connectTimeMs: 1000, dualStackAddressFamily: true }
    await speaker.peers(
      ...routerKinds.flatMap(kind => [
        {
          ...common,
          name: `${kind} dials`,
          peerAddress: lab.address(kind),
          sourceAddress: lab.address('we'),
          passive: true,
        },
        { ...common, name: `${kind} and we`, peerAddress: lab.address(kind), sourceAddress: both.four },
      ]),
    )
    for (const kind of routerKinds) {
      const session = (address: string) => ({
        address,
        remoteAs: ourAs,
        localAddress: lab.address(kind),
        families: ['ipv4', 'ipv6'] as const,
      })
      const neighbors = [session(lab.address('we')), session(both.four)]
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
      for (const name of [`${kind} dials`, `${kind} and we`])
        await speaker.routes(name, ...Object.keys(routes).map(prefix => ({ prefix })))
    }
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('%s', kind => {
    const router = (): Router => routers.get(kind) as Router

    it('accepts an inbound session', async () => {
      await waitForRoutes(router(), lab.address('we'), routes)
      const { local } = await speaker.session(`${kind} dials`)
      expect(local?.port).toBe(179)
    })

    it('keeps exactly one connection when both sides dial', async () => {
      await waitForRoutes(router(), '10.80.0.101', routes)
      const { since } = await speaker.session(`${kind} and we`)
      await pause(1500)
      const after = await speaker.session(`${kind} and we`)
      expect([after.state, after.since]).toEqual(['Established', since])
      const { stdout } = await lab.net.exec('we', 'ss', ['-Htn', 'state', 'established'])
      const other = lab.address(kind).replaceAll('.', '\\.')
      const between = stdout
        .split('\n')
        .filter(line => new RegExp(`10\\.80\\.0\\.101\\]?:.*${other}\\]?:`).test(line))
      expect(between).toHaveLength(1)
    })
  })

  it('rejects connections from unconfigured addresses', async () => {
    await lab.net.host('stranger')
    await lab.net.join('switch', 'stranger', ['10.80.0.200/24'])
    const script = `
import socket
s = socket.create_connection(('${lab.address('we')}', 179), 5)
s.settimeout(5)
print(len(s.recv(100)))`
    const { stdout } = await lab.net.exec('stranger', 'python3', ['-c', script])
    expect(stdout.trim()).toBe('0')
    for (const { state } of await speaker.sessions()) expect(state).toBe('Established')
  })
})
