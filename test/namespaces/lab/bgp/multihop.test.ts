import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020

/** TTL settings of both sides for a path of two hops. Each case uses its own source address. */
const sides = {
  multihop: { number: 101, myAsn: ourAs, ours: { ebgpMultiHop: true }, theirs: { multihop: 5 } },
  multihop6: { number: 102, myAsn: ourAs, ours: { ebgpMultiHop: true }, theirs: { multihop: 5 } },
  internal: { number: 103, myAsn: routerAs, ours: {}, theirs: { multihop: 5 } },
  untold: { number: 104, myAsn: ourAs, ours: {}, theirs: { multihop: 5 } },
  secured: { number: 105, myAsn: ourAs, ours: { ttlSecurity: 2 }, theirs: { ttlSecurity: 2 } },
  tooFar: { number: 106, myAsn: ourAs, ours: { ttlSecurity: 1 }, theirs: { ttlSecurity: 2 } },
} as const

type Side = keyof typeof sides
const names = Object.keys(sides) as readonly Side[]
const family = (side: Side): 4 | 6 => (side === 'multihop6' ? 6 : 4)
const addressOf = (side: Side): string =>
  family(side) === 6 ? `fd80::${sides[side].number}` : `10.80.0.${sides[side].number}`

describeLab('router two hops away', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()
  const far = (kind: RouterKind, side?: Side): string => {
    const number = 11 + routerKinds.indexOf(kind)
    return side !== undefined && family(side) === 6 ? `fd81::${number}` : `10.81.0.${number}`
  }

  beforeAll(async () => {
    lab = await RouterLab.build('distance', ['we', 'gateway'])
    await lab.behind('gateway', routerKinds)
    for (const side of names) await lab.alias('we', sides[side].number)
    for (const kind of routerKinds) {
      const neighbors = names.map(side => ({
        address: addressOf(side),
        remoteAs: sides[side].myAsn,
        localAddress: far(kind, side),
        passive: true,
        ...sides[side].theirs,
      }))
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: far(kind), neighbors }))
    }
    speaker = await lab.speaker('we')
    await speaker.peers(
      ...routerKinds.flatMap(kind =>
        names.map(side => ({
          name: `${kind} ${side}`,
          myAsn: sides[side].myAsn,
          peerAsn: routerAs,
          peerAddress: far(kind, side),
          sourceAddress: addressOf(side),
          connectTimeMs: 1000,
          ...sides[side].ours,
        })),
      ),
    )
    for (const kind of routerKinds)
      for (const side of names)
        await speaker.routes(`${kind} ${side}`, { prefix: '192.0.2.1/32' }, { prefix: '2001:db8::1/128' })
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('%s', kind => {
    const router = (): Router => routers.get(kind) as Router
    const expectRoute = (side: Side, prefix: string) =>
      waitForRoutes(router(), addressOf(side), { [prefix]: { nextHop: addressOf(side) } })

    it('establishes a session with ebgpMultiHop or over iBGP', async () => {
      await expectRoute('multihop', '192.0.2.1/32')
      await expectRoute('multihop6', '2001:db8::1/128')
      await expectRoute('internal', '192.0.2.1/32')
    })

    it('establishes no eBGP session without ebgpMultiHop', async () => {
      const { state, lastError } = await speaker.until(
        `${kind} untold`,
        'cannot connect',
        status => status.lastError !== undefined,
      )
      expect(state).not.toBe('Established')
      expect(lastError?.code).toBe('PEER_UNREACHABLE')
    })

    // ExaBGP does not set the TTL on connections that it accepts.
    if (kind === 'exabgp') return

    it('establishes a session if ttlSecurity allows two hops, but not if it allows one', async () => {
      await expectRoute('secured', '192.0.2.1/32')
      const { state, lastError } = await speaker.until(
        `${kind} tooFar`,
        'cannot connect',
        status => status.lastError !== undefined,
      )
      expect([state === 'Established', lastError?.code]).toEqual([false, 'PEER_UNREACHABLE'])
    })
  })
})
