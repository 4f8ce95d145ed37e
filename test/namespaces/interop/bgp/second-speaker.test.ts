import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const kinds: readonly RouterKind[] = ['frr', 'bird', 'gobgp']
const service = '192.0.2.1/32'
const pods = '10.244.1.0/26'

describeLab('alongside the BGP speaker of a CNI plugin on the same node', routerPrograms, () => {
  let lab: RouterLab
  let cni: Router
  let speaker: OurSpeaker
  let ours: { readonly four: string }
  const routers = new Map<string, Router>()

  /** Waits until each router has the Pod route from the CNI plugin, and exactly `prefixes` from Carillon's address. */
  const expectRoutes = async (...prefixes: readonly string[]): Promise<void> => {
    for (const router of routers.values()) {
      await waitForRoutes(router, lab.address('node'), { [pods]: { stale: false } })
      await waitForRoutes(router, ours.four, Object.fromEntries(prefixes.map(prefix => [prefix, {}])))
    }
  }

  const peers = (sourceAddress?: string): Promise<void> =>
    speaker.peers(
      ...kinds.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        connectTimeMs: 1000,
        ...(sourceAddress !== undefined && { sourceAddress }),
      })),
    )

  beforeAll(async () => {
    lab = await RouterLab.build('beside', ['node', ...kinds])
    ours = await lab.alias('node', 100)
    const gracefulRestart = 'full' as const
    for (const kind of kinds) {
      const neighbors = [lab.address('node'), ours.four].map(address => ({
        address,
        remoteAs: ourAs,
        localAddress: lab.address(kind),
        gracefulRestart,
      }))
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    // As Calico configures it.
    const neighbors = kinds.map(kind => ({
      address: lab.address(kind),
      remoteAs: routerAs,
      localAddress: lab.address('node'),
      gracefulRestart,
    }))
    const config = { as: ourAs, routerId: lab.address('node'), neighbors, routes: [{ prefix: pods }] }
    cni = await lab.start('bird', 'node', config)
    await expectRoutes()
    speaker = await lab.speaker('node')
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('leaves the sessions and routes of the CNI plugin intact and reports SESSION_TAKEN', async () => {
    await peers()
    for (const kind of kinds) {
      await speaker.routes(kind, { prefix: service })
      const { lastError } = await speaker.until(
        kind,
        'reports an error',
        status => status.lastError !== undefined,
      )
      expect([kind, lastError?.code]).toEqual([kind, 'SESSION_TAKEN'])
    }
    // Longer than several attempts.
    await pause(3000)
    expect((await cni.sessions()).map(({ state }) => state)).toEqual(kinds.map(() => 'Established'))
    await expectRoutes()
  })

  it('yields established sessions when the speaker of the CNI plugin starts later', async () => {
    await cni.stop()
    // Start a new process, which has not yet seen the speaker of the CNI plugin.
    await speaker.stop()
    speaker = await lab.speaker('node')
    await peers()
    for (const kind of kinds) {
      await speaker.routes(kind, { prefix: service })
      await speaker.established(kind)
    }
    await cni.start()
    await expectRoutes()
    for (const kind of kinds) expect((await speaker.session(kind)).lastError?.code).toBe('SESSION_TAKEN')
  })

  it('announces alongside the CNI plugin when given its own source address', async () => {
    await peers(ours.four)
    for (const kind of kinds) await speaker.established(kind)
    await expectRoutes(service)
  })
})
