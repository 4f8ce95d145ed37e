import { afterAll, beforeAll, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import type { NeighborConfig } from '../../../support/peers/routers/router-config.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const route = '2001:db8::1/128'
/** A node name close to the maximum length that Kubernetes allows. */
const longName = `${'n'.repeat(60)}.`.repeat(4).slice(0, 250).replace(/\.$/, 'n')

describeLab('routers with strict requirements', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()
  /** The BGP role (RFC 9234) that each router enforces. */
  const roles = { frr: 'provider', bird: 'peer' } as const

  const start = async (kind: RouterKind, change: Partial<NeighborConfig> = {}): Promise<void> => {
    const neighbor = {
      address: lab.address('we'),
      remoteAs: ourAs,
      localAddress: lab.address(kind),
      families: ['ipv4', 'ipv6'] as const,
      ...change,
    }
    const config = { as: routerAs, routerId: lab.address(kind), neighbors: [neighbor] }
    routers.set(kind, await lab.start(kind, kind, config))
  }

  beforeAll(async () => {
    lab = await RouterLab.build('demanding', ['we', ...routerKinds])
    await lab.net.ipIn('we', 'addr', 'del', `${lab.address('we', 6)}/64`, 'dev', 'eth0')
    for (const kind of routerKinds)
      await start(kind, kind in roles ? { strictRole: roles[kind as keyof typeof roles] } : {})
    speaker = await lab.speaker('we', { node: longName })
    await speaker.peers(
      ...routerKinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        dualStackAddressFamily: true,
        connectTimeMs: 1000,
      })),
    )
    for (const kind of routerKinds) await speaker.routes(kind, { prefix: route })
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it.each(Object.keys(roles))(
    'establishes a session with %s after a Role Mismatch by sending the matching role',
    async kind => {
      await speaker.established(kind)
      expect((await speaker.session(kind)).lastError?.message).toContain('Role Mismatch')
    },
  )

  it('sends an OPEN that every router accepts when the node name is long', async () => {
    for (const kind of routerKinds) await speaker.established(kind)
  })

  // The link-local address is this host's only IPv6 address on the link.
  it.each(routerKinds)('announces IPv6 routes with a link-local next hop to %s over IPv4', async kind => {
    const text = await lab.net.ipIn('we', '-6', 'addr', 'show', 'dev', 'eth0', 'scope', 'link')
    // BIRD shows the global next hop first, which is unspecified here.
    const nextHop = kind === 'bird' ? '::' : (/fe80[^/]+/.exec(text)?.[0] ?? '')
    await waitForRoutes(routers.get(kind) as Router, lab.address('we'), {
      [route]: { nextHop, asPath: [ourAs] },
    })
  })
})
