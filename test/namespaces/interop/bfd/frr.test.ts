import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { Bfdd } from './support/bfdd.ts'
import { describeBfd } from './support/needs.ts'
import { disconnect, now, OurBfd } from './support/our-bfd.ts'

// Slow enough for routers on a loaded test machine.
const profile = { transmitIntervalMs: 200, receiveIntervalMs: 200 }
/** For sessions that must stay up: a detection time of 6 s tolerates stalls of the test machine. */
const steady = { ...profile, detectMultiplier: 30 }

describeBfd('BFD with FRR', () => {
  let lab: RouterLab
  let frr: Bfdd
  let ours: OurBfd

  /** FRR's `bfd` configuration block, for both address families. */
  const config = (host: string, more = ''): string => `
bfd
 profile p
  transmit-interval 200
  receive-interval 200
${more}
 exit
 peer ${lab.address(host)} interface eth0
  profile p
 exit
 peer ${lab.address(host, 6)} local-address ${lab.address('router', 6)} interface eth0
  profile p
 exit
 peer fe80::1 local-address fe80::2 interface eth0
  profile p
 exit
exit
`

  beforeAll(async () => {
    lab = await RouterLab.build('bfd-frr', ['ours', 'router'])
    for (const [host, address] of [
      ['ours', 'fe80::1/64'],
      ['router', 'fe80::2/64'],
    ] as const)
      await lab.net.ipIn(host, 'addr', 'add', address, 'dev', 'eth0', 'nodad')
    frr = await Bfdd.start(
      lab.net,
      'router',
      join(lab.routerFolder, 'frr'),
      config('ours', '  detect-multiplier 30'),
    )
    ours = await OurBfd.start(lab.net, 'ours')
  })

  afterAll(async () => {
    await ours?.[Symbol.asyncDispose]()
    await frr?.[Symbol.asyncDispose]()
    await lab?.[Symbol.asyncDispose]()
  })

  const pairs = (): readonly [ours: string, theirs: string, peer: string][] => [
    ['four', lab.address('ours'), lab.address('router')],
    ['six', lab.address('ours', 6), lab.address('router', 6)],
    ['local', 'fe80::1', 'fe80::2%eth0'],
  ]

  test('establishes IPv4, IPv6 and link-local sessions with the negotiated intervals', async () => {
    for (const [name, , peer] of pairs()) await ours.open({ peer, profile: steady }, name)
    for (const [name, theirs] of pairs()) {
      const status = await ours.waitForStatus(name, {
        state: 'up',
        detectionTimeMs: 6000,
        transmitIntervalMs: 200,
      })
      expect(status.remote).toMatchObject({ state: 'up', transmitIntervalMs: 200, detectMultiplier: 30 })
      const seen = await frr.waitForStatus(theirs, { status: 'up', 'remote-transmit-interval': 200 })
      expect(seen).toMatchObject({ 'remote-receive-interval': 200, 'remote-detect-multiplier': 30 })
    }
  })

  test('keeps the session up when Carillon changes its intervals', async () => {
    await ours.change('four', { transmitIntervalMs: 500, receiveIntervalMs: 300, detectMultiplier: 12 })
    await ours.waitForStatus('four', { transmitIntervalMs: 500, detectionTimeMs: 9000 })
    await frr.waitForStatus(lab.address('ours'), {
      status: 'up',
      'remote-transmit-interval': 500,
      'remote-receive-interval': 300,
      'remote-detect-multiplier': 12,
    })
    expect(ours.history('four')).toEqual(['up'])
    expect((await frr.counters(lab.address('ours')))?.['session-down']).toBe(0)
  })

  test('keeps the session up when FRR changes its intervals', async () => {
    await ours.change('four', steady)
    await frr.configure('profile p', 'transmit-interval 400', 'receive-interval 300', 'detect-multiplier 15')
    await ours.waitForStatus('four', { state: 'up', transmitIntervalMs: 300, detectionTimeMs: 6000 })
    await frr.configure('profile p', 'transmit-interval 200', 'receive-interval 200', 'detect-multiplier 30')
    await ours.waitForStatus('four', { state: 'up', transmitIntervalMs: 200, detectionTimeMs: 6000 })
    expect(ours.history('four')).toEqual(['up'])
  })

  test('takes sessions down on both sides when the router is disconnected, and re-establishes them', async () => {
    await frr.configure('profile p', 'detect-multiplier 3')
    for (const [name] of pairs()) {
      await ours.change(name, profile)
      await ours.waitForStatus(name, { state: 'up', detectionTimeMs: 600 })
    }
    const cut = await disconnect(lab, 'router')
    const downs = await Promise.all(pairs().map(([name]) => ours.next(name, cut)))
    expect(downs.map(({ cause }) => cause)).toEqual(['silence', 'silence', 'silence'])
    const took = downs.map(({ at }) => Math.round(at - cut))
    process.stdout.write(`    3 x 200 ms, router cut off: down after ${took.join(', ')} ms\n`)
    for (const [, theirs] of pairs()) await frr.waitForStatus(theirs, { status: 'down' })
    await lab.reconnect('router')
    for (const [name, theirs] of pairs()) {
      await ours.waitForStatus(name, { state: 'up', detectionTimeMs: 600 })
      await frr.waitForStatus(theirs, { status: 'up' })
    }
    // The next tests check why a session ends, so a stall of the machine must not end one first.
    await frr.configure('profile p', 'detect-multiplier 30')
    for (const [name, theirs] of pairs()) {
      await ours.change(name, steady)
      await ours.waitForStatus(name, { state: 'up', detectionTimeMs: 6000 })
      await frr.waitForStatus(theirs, { status: 'up', 'remote-detect-multiplier': 30 })
    }
  })

  test('takes the session down on an AdminDown packet, not a timeout, when FRR shuts it down', async () => {
    const then = now()
    await frr.configure(`peer ${lab.address('ours')} interface eth0`, 'shutdown')
    expect((await ours.next('four', then)).cause).toBe('peer-admin-down')
    await frr.configure(`peer ${lab.address('ours')} interface eth0`, 'no shutdown')
    await ours.waitForStatus('four', { state: 'up' })
  })

  test('signals AdminDown to FRR when a session is closed', async () => {
    await ours.close('six')
    await frr.waitForStatus(lab.address('ours', 6), {
      status: 'down',
      diagnostic: 'neighbor signaled session down',
      'remote-diagnostic': 'administratively down',
    })
  })

  test('establishes a session when either side is in passive mode', async () => {
    await ours.close('four')
    await ours.open({ peer: lab.address('router'), profile: { ...profile, passiveMode: true } }, 'passive')
    await ours.waitForStatus('passive', { state: 'up' })
    await ours.close('passive')
    await frr.configure('profile p', 'passive-mode', 'detect-multiplier 3')
    await ours.open({ peer: lab.address('router'), profile }, 'active')
    await ours.waitForStatus('active', { state: 'up' })
    await frr.configure('profile p', 'no passive-mode')
  })

  test('re-establishes the session after FRR is killed and restarted', async () => {
    const then = now()
    await frr.kill()
    expect((await ours.next('active', then)).cause).toBe('silence')
    frr = await Bfdd.start(lab.net, 'router', join(lab.routerFolder, 'frr'), config('ours'))
    await ours.waitForStatus('active', { state: 'up', detectionTimeMs: 600 })
  })
})
