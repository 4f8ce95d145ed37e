import { setTimeout as pause } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const kinds: readonly RouterKind[] = ['frr', 'bird', 'gobgp']
const TABLE = 100
/** Longer than a process takes to start, and much shorter than the restart time of two minutes. */
const AWAY_MS = 1000

describeLab('route import with graceful restart', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<RouterKind, Router>()

  /** The imported kernel routes, each with the routers that are its next hops. */
  const table = async (): Promise<Readonly<Record<string, readonly RouterKind[]>>> => {
    const found: Record<string, readonly RouterKind[]> = {}
    for (const family of [4, 6] as const) {
      const args = [`-${family}`, '-json', 'route', 'show', 'table', String(TABLE)]
      const { code, stdout } = await lab.net.exec('node', 'ip', args)
      // It fails while the table does not exist.
      const routes = JSON.parse(code === 0 ? stdout : '[]') as readonly {
        readonly dst: string
        readonly gateway?: string
        readonly nexthops?: readonly { readonly gateway: string }[]
      }[]
      for (const { dst, gateway, nexthops = [{ gateway }] } of routes)
        found[dst === 'default' ? `default${family}` : dst] = kinds.filter(kind =>
          nexthops.some(hop => hop.gateway === lab.address(kind, family)),
        )
    }
    return found
  }
  const own = (kind: RouterKind): string => `172.${16 + kinds.indexOf(kind)}.0.0/16`
  const all = {
    default4: kinds,
    default6: kinds,
    ...Object.fromEntries(kinds.map(kind => [own(kind), [kind]])),
  }
  const until = (wanted: object): Promise<unknown> => {
    let last = {}
    return eventually('the expected kernel routes', async () => {
      last = await table()
      return isDeepStrictEqual(last, wanted) || undefined
    }).catch((error: Error) => {
      throw new Error(`${error.message}: ${JSON.stringify(last)}\n${speaker.log}`)
    })
  }

  /** Reads the kernel's routes until it is stopped; returns those that were missing at some time. */
  const watch = (): (() => Promise<readonly string[]>) => {
    let polling = true
    const missing = new Set<string>()
    const loop = (async () => {
      while (polling) {
        const present = await table()
        for (const prefix of Object.keys(all)) if (!present[prefix]) missing.add(prefix)
        await pause(10)
      }
    })()
    return async () => {
      polling = false
      await loop
      return [...missing]
    }
  }

  const start = async (): Promise<void> => {
    speaker = await lab.speaker('node', {
      importRoutes: { prefixes: ['0.0.0.0/0', '::/0', '172.16.0.0/12+'], table: TABLE },
    })
    await speaker.peers(
      ...kinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        dualStackAddressFamily: true,
        connectTimeMs: 1000,
        gracefulRestart: true,
      })),
    )
    for (const kind of kinds) await speaker.routes(kind, { prefix: '192.0.2.1/32' })
  }
  const routesOf = (kind: RouterKind): readonly { readonly prefix: string }[] =>
    ['0.0.0.0/0', '::/0', own(kind)].map(prefix => ({ prefix }))

  beforeAll(async () => {
    lab = await RouterLab.build('restarts', ['node', ...kinds])
    for (const kind of kinds) {
      const neighbors = [
        {
          address: lab.address('node'),
          remoteAs: ourAs,
          localAddress: lab.address(kind),
          families: ['ipv4', 'ipv6'] as const,
          nextHop6: lab.address(kind, 6),
          gracefulRestart: kind === 'gobgp' ? ('helper' as const) : ('full' as const),
        },
      ]
      const config = { as: routerAs, routerId: lab.address(kind), neighbors, routes: routesOf(kind) }
      routers.set(kind, await lab.start(kind, kind, { ...config, returning: kind === 'frr' }))
    }
    await start()
    await until(all)
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  // GoBGP sends End-of-RIB before the lab has added its routes.
  it.each(kinds.filter(kind => kind !== 'gobgp'))('keeps imported routes while %s restarts', async kind => {
    const stop = watch()
    const from = performance.now()
    await routers.get(kind)?.kill()
    await speaker.lost(kind, from)
    await pause(AWAY_MS)
    expect(await table()).toEqual(all)
    await routers.get(kind)?.start({ returning: true })
    await speaker.established(kind)
    await pause(AWAY_MS)
    expect(await table()).toEqual(all)
    expect(await stop()).toEqual([])
  })

  it('keeps imported routes across a speaker restart, then removes routes withdrawn in the meantime', async () => {
    const stop = watch()
    await speaker.stop()
    await pause(AWAY_MS)
    expect(await table()).toEqual(all)
    await start()
    for (const kind of kinds) await speaker.established(kind)
    await until(all)
    expect(await stop()).toEqual([])

    await speaker.stop()
    await routers.get('frr')?.originate(routesOf('frr').slice(0, 2))
    await start()
    await until(Object.fromEntries(Object.entries(all).filter(([prefix]) => prefix !== own('frr'))))
  })
})
