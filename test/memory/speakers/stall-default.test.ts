import { silentLogger } from '@carillon/core'
import { systemClock } from '@carillon/runtime'
import { arp, bgp, type CreateSpeakerOptions } from '@carillon/speaker'
import { afterEach, expect, it, vi } from 'vitest'
import { routerAddress } from '../../support/memory/controllers.ts'
import { embedded } from '../../support/simulator/site/programs.ts'
import { Router, routerAs } from '../../support/simulator/site/router.ts'
import { Site } from '../../support/simulator/site/site.ts'

const vip = '10.9.1.1'

afterEach(() => void vi.restoreAllMocks())

/** A pair whose owner `a` has a blocked main thread. It has no option `clock`, unless `injectsClock`: the system's clock is simulated. */
async function blockedOwner(options: CreateSpeakerOptions, injectsClock = false) {
  const site = new Site(1, async environment => {
    const { name, clock } = environment
    const usesSystemClock = name === 'a' && !injectsClock
    if (usesSystemClock) {
      vi.spyOn(systemClock, 'now').mockImplementation(() => clock.now())
      vi.spyOn(systemClock, 'date').mockImplementation(() => clock.date())
      vi.spyOn(systemClock, 'after').mockImplementation((ms, run) => clock.after(ms, run))
    }
    const instance = await embedded(environment, {
      log: silentLogger,
      announcers: [arp(), bgp({ asn: 65001, peers: [{ address: routerAddress, asn: routerAs }] })],
      ...(usesSystemClock && { clock: undefined }),
      ...options,
    })
    instance.speaker.setAddresses([{ key: 'web', address: vip, preferredNodes: ['a'] }])
    return instance
  })
  const router = new Router(site.addMachine('router'), site.clock, { holdTimeMs: 90_000 })
  await site.form(['a', 'b'], 5000)
  const { machine, process, address } = site.node('a')
  const resume = process?.mainThread.pause()
  const state = () => ({
    owner: site.on('b').speaker.state('web')?.owner,
    isRouted: router.routes(vip, address),
    isAccepted: machine.accepts(vip),
  })
  return { site, state, resume }
}

it('a blocked program gives up its VIP after 30 s, and accepts it until its route has expired', async () => {
  const { site, state, resume } = await blockedOwner({})
  await site.run(29_000)
  expect(state()).toEqual({ owner: 'a', isRouted: true, isAccepted: true })
  await site.run(3000)
  expect(state()).toEqual({ owner: 'b', isRouted: true, isAccepted: true })
  await site.run(25_000)
  expect(state().isRouted).toBe(true)
  await site.run(35_000, () => expect(state().isAccepted).toBe(true), 500)
  expect(state().isRouted).toBe(false)
  await site.run(32_000)
  expect(state()).toEqual({ owner: 'b', isRouted: false, isAccepted: false })
  resume?.()
  await site.run(60_000)
  expect(state()).toEqual({ owner: 'a', isRouted: true, isAccepted: true })
})

it('an explicit stallTimeoutMs of 30 s also limits the hold time', async () => {
  const { site, state } = await blockedOwner({ stallTimeoutMs: 30_000 })
  await site.run(34_000)
  expect(state()).toEqual({ owner: 'b', isRouted: false, isAccepted: false })
})

it.each([
  ['stallTimeoutMs: Infinity', { stallTimeoutMs: Number.POSITIVE_INFINITY }, false],
  ['an injected clock', {}, true],
])('a blocked program keeps its VIP with %s', async (_, options, injectsClock) => {
  const { site, state } = await blockedOwner(options, injectsClock)
  await site.run(50_000)
  expect(state()).toEqual({ owner: 'a', isRouted: true, isAccepted: true })
})
