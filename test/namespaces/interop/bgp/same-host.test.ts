import { describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
/** The speaker's listen port; the router uses 179. */
const OUR_PORT = 1790
const prefixes = ['192.0.2.1/32', '2001:db8::1/128']
// FRR is omitted: it accepts neither a session with 127.0.0.1 nor a route whose next hop is its own host.
const kinds: readonly RouterKind[] = ['bird', 'gobgp', 'exabgp']

describeLab('router on the same host', routerPrograms, () => {
  describe.each(kinds)('%s', kind => {
    it.concurrent.each(['we connect', 'it connects'])(
      'announces routes with the address of the host as next hop instead of loopback: %s',
      async how => {
        const passive = how === 'we connect'
        await using lab = await RouterLab.build(`same-${kind}-${passive ? 1 : 2}`, ['host'])
        const speaker = await lab.speaker('host', { listen: OUR_PORT })
        await speaker.peers({
          name: kind,
          myAsn: ourAs,
          peerAsn: routerAs,
          peerAddress: '127.0.0.1',
          ebgpMultiHop: true,
          dualStackAddressFamily: true,
          connectTimeMs: 1000,
          passive: !passive,
        })
        await speaker.routes(kind, ...prefixes.map(prefix => ({ prefix })))
        const neighbors = [
          {
            address: '127.0.0.1',
            localAddress: '127.0.0.1',
            port: OUR_PORT,
            remoteAs: ourAs,
            families: ['ipv4', 'ipv6'] as const,
            multihop: 2,
            passive,
          },
        ]
        const router = await lab.start(kind, 'host', { as: routerAs, routerId: '192.0.2.254', neighbors })
        await waitForRoutes(router, '127.0.0.1', {
          '192.0.2.1/32': { nextHop: lab.address('host'), asPath: [ourAs] },
          '2001:db8::1/128': { nextHop: lab.address('host', 6), asPath: [ourAs] },
        })
        expect((await speaker.session(kind)).local?.port === OUR_PORT).toBe(!passive)
      },
    )
  })
})
