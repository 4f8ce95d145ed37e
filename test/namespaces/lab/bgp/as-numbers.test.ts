import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { receivedRoutes, waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const routerAs = 65_020

/** AS configurations under test. Each uses its own source address; `expected` is the router's remote AS. */
const sides = {
  internal: { number: 101, ours: { myAsn: routerAs, peerAsn: routerAs }, expected: routerAs },
  fourOctets: { number: 102, ours: { myAsn: 4_200_000_001, peerAsn: routerAs }, expected: 4_200_000_001 },
  anyExternal: { number: 103, ours: { myAsn: 65_013, dynamicAsn: 'external' }, expected: 65_013 },
  anyInternal: { number: 104, ours: { myAsn: routerAs, dynamicAsn: 'internal' }, expected: routerAs },
  local: { number: 105, ours: { myAsn: 65_015, localAsn: 65_115, peerAsn: routerAs }, expected: 65_115 },
  localInternal: {
    number: 106,
    ours: { myAsn: 65_016, localAsn: routerAs, peerAsn: routerAs },
    expected: routerAs,
  },
  wrongForUs: { number: 107, ours: { myAsn: 65_017, peerAsn: 65_021 }, expected: 65_017 },
  notInternal: { number: 108, ours: { myAsn: 65_018, dynamicAsn: 'internal' }, expected: 65_018 },
  wrongForThem: { number: 109, ours: { myAsn: 65_019, peerAsn: routerAs }, expected: 65_111 },
} as const

type Side = keyof typeof sides
const names = Object.keys(sides) as readonly Side[]
const addressOf = (side: Side): string => `10.80.0.${sides[side].number}`

describeLab('AS numbers', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  beforeAll(async () => {
    lab = await RouterLab.build('as', ['we', ...routerKinds])
    for (const side of names) await lab.alias('we', sides[side].number)
    for (const kind of routerKinds) {
      const neighbors = names.map(side => ({
        address: addressOf(side),
        remoteAs: sides[side].expected,
        localAddress: lab.address(kind),
      }))
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    speaker = await lab.speaker('we')
    await speaker.peers(
      ...routerKinds.flatMap(kind =>
        names.map(side => ({
          ...sides[side].ours,
          name: `${kind} ${side}`,
          peerAddress: lab.address(kind),
          sourceAddress: addressOf(side),
          connectTimeMs: 1000,
        })),
      ),
    )
    for (const kind of routerKinds)
      for (const side of names)
        await speaker.routes(
          `${kind} ${side}`,
          { prefix: '192.0.2.1/32' },
          { prefix: '192.0.2.2/32', localPref: 250 },
        )
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('with %s', kind => {
    const router = (): Router => routers.get(kind) as Router

    it.each(['internal', 'anyInternal', 'localInternal'] as const)(
      'sends an empty AS path and the local preference over iBGP: %s',
      async side => {
        await waitForRoutes(router(), addressOf(side), {
          '192.0.2.1/32': { asPath: [], localPref: 100, nextHop: addressOf(side) },
          '192.0.2.2/32': { asPath: [], localPref: 250, nextHop: addressOf(side) },
        })
        const { negotiated, localAs } = await speaker.session(`${kind} ${side}`)
        expect({ ...negotiated, localAs }).toMatchObject({
          internal: true,
          peerAs: routerAs,
          localAs: routerAs,
        })
      },
    )

    it.each(['fourOctets', 'anyExternal', 'local'] as const)(
      'sends its own AS as the path and no local preference over eBGP: %s',
      async side => {
        const asPath = [sides[side].expected]
        await waitForRoutes(router(), addressOf(side), {
          '192.0.2.1/32': { asPath },
          '192.0.2.2/32': { asPath },
        })
        const [path] = (await receivedRoutes(router(), addressOf(side))).values()
        // BIRD shows its own default for an absent value.
        expect(path?.localPref ?? 100).toBe(100)
        expect((await speaker.session(`${kind} ${side}`)).negotiated).toMatchObject({
          internal: false,
          fourOctetAs: true,
        })
      },
    )

    it.each(['wrongForUs', 'notInternal'] as const)(
      'rejects a router whose AS differs from the configured peer AS: %s',
      async side => {
        const { state, lastError } = await speaker.until(
          `${kind} ${side}`,
          'is rejected',
          ({ lastError }) => lastError?.code === 'WRONG_PEER_AS',
        )
        expect(state).not.toBe('Established')
        expect(lastError?.message).toContain(`AS ${routerAs}`)
        await waitForRoutes(router(), addressOf(side), {})
      },
    )

    it('reports the NOTIFICATION of a router that expects a different AS', async () => {
      const { lastError } = await speaker.until(
        `${kind} wrongForThem`,
        'is refused',
        ({ lastError }) => lastError?.code === 'NOTIFICATION_RECEIVED',
      )
      expect(lastError?.message).toMatch(/peer AS/i)
    })
  })

  it('keeps valid sessions up while misconfigured sessions fail', async () => {
    for (const { peer, state, counters } of await speaker.sessions())
      if (!/wrong|not/.test(peer)) {
        expect([peer, state]).toEqual([peer, 'Established'])
        expect([peer, counters.notificationsSent]).toEqual([peer, 0])
      }
  })
})
