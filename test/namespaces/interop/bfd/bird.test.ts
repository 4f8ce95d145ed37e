import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { BirdBfd } from './support/bird-bfd.ts'
import { describeBfd } from './support/needs.ts'
import { disconnect, OurBfd } from './support/our-bfd.ts'

// Slow enough for routers on a loaded test machine.
const profile = { transmitIntervalMs: 200, receiveIntervalMs: 200 }
/** For sessions that must stay up: a detection time of 6 s tolerates stalls of the test machine. */
const steady = { ...profile, detectMultiplier: 30 }

describeBfd('BFD with BIRD', () => {
  let lab: RouterLab
  let bird: BirdBfd
  let ours: OurBfd

  const lines = (intervals: string): readonly string[] => [
    `interface "eth0" { ${intervals} };`,
    `neighbor ${lab.address('ours')} dev "eth0";`,
    `neighbor ${lab.address('ours', 6)} dev "eth0";`,
  ]

  beforeAll(async () => {
    lab = await RouterLab.build('bfd-bird', ['ours', 'router'])
    bird = await BirdBfd.start(
      lab.net,
      'router',
      join(lab.routerFolder, 'bird'),
      lines('interval 200 ms; multiplier 30;'),
    )
    ours = await OurBfd.start(lab.net, 'ours')
  })

  afterAll(async () => {
    await ours?.[Symbol.asyncDispose]()
    await bird?.[Symbol.asyncDispose]()
    await lab?.[Symbol.asyncDispose]()
  })

  test('establishes IPv4 and IPv6 sessions with the negotiated intervals', async () => {
    await ours.open({ peer: lab.address('router'), profile: steady }, 'four')
    await ours.open({ peer: lab.address('router', 6), profile: steady }, 'six')
    for (const [name, family] of [
      ['four', 4],
      ['six', 6],
    ] as const) {
      const status = await ours.waitForStatus(name, {
        state: 'up',
        detectionTimeMs: 6000,
        transmitIntervalMs: 200,
      })
      expect(status.remote).toMatchObject({ state: 'up', detectMultiplier: 30, echoReceiveIntervalMs: 0 })
      await bird.waitForStatus(lab.address('ours', family), { state: 'Up', transmitMs: 200, detectMs: 6000 })
    }
  })

  test('keeps the session up when either side changes its intervals', async () => {
    await ours.change('four', { transmitIntervalMs: 500, receiveIntervalMs: 300, detectMultiplier: 12 })
    await bird.waitForStatus(lab.address('ours'), { state: 'Up', transmitMs: 300, detectMs: 6000 })
    await bird.configure(lines('min rx interval 600 ms; min tx interval 400 ms; multiplier 15;'))
    await ours.waitForStatus('four', { state: 'up', transmitIntervalMs: 600, detectionTimeMs: 6000 })
    await bird.waitForStatus(lab.address('ours'), { state: 'Up', transmitMs: 400, detectMs: 7200 })
    await bird.configure(lines('interval 200 ms; multiplier 30;'))
    await ours.change('four', steady)
    await ours.waitForStatus('four', { state: 'up', transmitIntervalMs: 200, detectionTimeMs: 6000 })
    expect(ours.history('four')).toEqual(['up'])
  })

  test('detects a disconnected router and re-establishes the session afterwards', async () => {
    await bird.configure(lines('interval 200 ms; multiplier 3;'))
    for (const name of ['four', 'six']) {
      await ours.change(name, profile)
      await ours.waitForStatus(name, { state: 'up', detectionTimeMs: 600 })
    }
    const cut = await disconnect(lab, 'router')
    const downs = await Promise.all(['four', 'six'].map(name => ours.next(name, cut)))
    const took = downs.map(({ at }) => Math.round(at - cut))
    process.stdout.write(`    3 x 200 ms, router cut off: down after ${took.join(', ')} ms\n`)
    expect(downs.map(({ cause }) => cause)).toEqual(['silence', 'silence'])
    await lab.reconnect('router')
    await ours.waitForStatus('four', { state: 'up' })
    await bird.waitForStatus(lab.address('ours'), { state: 'Up' })
  })

  test('establishes a session when Carillon is in passive mode', async () => {
    await ours.close('four')
    await ours.open({ peer: lab.address('router'), profile: { ...profile, passiveMode: true } }, 'passive')
    await ours.waitForStatus('passive', { state: 'up' })
  })

  test('establishes a session when BIRD is in passive mode', async () => {
    await bird.configure([`interface "eth0" { interval 200 ms; passive; };`, ...lines('').slice(1)])
    await ours.close('passive')
    await ours.open({ peer: lab.address('router'), profile }, 'active')
    await ours.waitForStatus('active', { state: 'up' })
  })
})
