import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { beforeDefaultTimers, receivedRoutes, waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
/** How long routers retain the routes of an absent speaker. GoBGP needs more: it refuses connections for 5 s. */
const RESTART_SECONDS = 5
const LONG_RESTART_SECONDS = 30
// ExaBGP does not support graceful restart as a helper.
const kinds: readonly RouterKind[] = ['frr', 'bird', 'gobgp']
const fastRouters = kinds.filter(kind => kind !== 'gobgp')
/** Time without a session, much shorter than the restart time. */
const AWAY_MS = 1000
const prefixes = ['192.0.2.1/32', '192.0.2.2/32', '2001:db8::1/128']
const remaining = prefixes.slice(1)
const fresh = Object.fromEntries(prefixes.map(prefix => [prefix, { stale: false }]))

/** Polls the routes of routers until it is stopped; returns the smallest number of routes by router. */
function watch(
  routers: ReadonlyMap<string, Router>,
  neighbor: string,
): () => Promise<Record<string, number>> {
  let polling = true
  const loop = async ([kind, router]: readonly [string, Router]): Promise<readonly [string, number]> => {
    let least = Number.POSITIVE_INFINITY
    while (polling) {
      least = Math.min(least, (await receivedRoutes(router, neighbor)).size)
      await pause(10)
    }
    return [kind, least]
  }
  const loops = Promise.all([...routers].map(loop))
  return async () => {
    polling = false
    return Object.fromEntries(await loops)
  }
}

describeLab('graceful restart', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  const connect = async (routes: readonly string[]): Promise<void> => {
    await speaker.peers(
      ...kinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        dualStackAddressFamily: true,
        connectTimeMs: 1000,
        gracefulRestart: true,
        restartTimeMs: (kind === 'gobgp' ? LONG_RESTART_SECONDS : RESTART_SECONDS) * 1000,
      })),
    )
    for (const kind of kinds) await speaker.routes(kind, ...routes.map(prefix => ({ prefix })))
  }
  /**
   * Stops or kills the speaker and connects a new one after `awayMs`. The new process is started first,
   * because startup on a loaded machine can outlast the restart time.
   */
  const restart = async (end: 'kill' | 'stop', awayMs: number, routes: readonly string[]): Promise<void> => {
    const next = await lab.speaker('we')
    await speaker[end]()
    await pause(awayMs)
    speaker = next
    await connect(routes)
  }
  const of = (some: readonly RouterKind[]): ReadonlyMap<string, Router> =>
    new Map([...routers].filter(([kind]) => some.some(wantedKind => wantedKind === kind)))
  const expectRoutes = (
    some: readonly RouterKind[],
    wanted: Readonly<Record<string, object>>,
  ): Promise<unknown> =>
    Promise.all([...of(some).values()].map(router => waitForRoutes(router, lab.address('we'), wanted)))
  const count = (some: readonly RouterKind[], number: number): Record<string, number> =>
    Object.fromEntries(some.map(kind => [kind, number]))

  beforeAll(async () => {
    lab = await RouterLab.build('graceful', ['we', ...kinds])
    speaker = await lab.speaker('we')
    await connect(prefixes)
    for (const kind of kinds) {
      const neighbors = [
        {
          address: lab.address('we'),
          remoteAs: ourAs,
          localAddress: lab.address(kind),
          families: ['ipv4', 'ipv6'] as const,
          gracefulRestart: 'helper' as const,
        },
      ]
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    await expectRoutes(kinds, fresh)
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('routers receive the graceful restart capability', async () => {
    for (const [kind, router] of routers) {
      const [session] = await router.sessions()
      expect([kind, session?.capabilities]).toEqual([kind, expect.arrayContaining(['gracefulRestart'])])
    }
  })

  it('routers retain all routes across a speaker crash, then drop routes that are not announced again', async () => {
    const stop = watch(routers, lab.address('we'))
    await restart('kill', AWAY_MS, prefixes)
    await expectRoutes(kinds, fresh)
    // GoBGP shows the retained routes before it accepts a new session.
    await speaker.established('gobgp')
    await expectRoutes(kinds, fresh)
    expect(await stop()).toEqual(count(kinds, prefixes.length))

    await restart('kill', 0, remaining)
    await expectRoutes(fastRouters, Object.fromEntries(remaining.map(prefix => [prefix, { stale: false }])))
  })

  it('routers retain all routes across an orderly speaker restart', async () => {
    const stop = watch(of(fastRouters), lab.address('we'))
    await restart('stop', AWAY_MS, remaining)
    for (const kind of fastRouters)
      await speaker.until(
        kind,
        'has received all routes',
        ({ routes }) => routes.announced === remaining.length,
      )
    expect(await stop()).toEqual(count(fastRouters, remaining.length))
  })

  describe('a speaker that does not restart', () => {
    it('routers drop the routes when the advertised restart time expires', async () => {
      const from = performance.now()
      await speaker.kill()
      await Promise.all(
        [...of(fastRouters).values()].map(router =>
          waitForRoutes(router, lab.address('we'), {}, beforeDefaultTimers),
        ),
      )
      expect(performance.now() - from).toBeGreaterThan((RESTART_SECONDS - 1) * 1000)
    })
  })
})
