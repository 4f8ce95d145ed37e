import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BfdSettings } from '@carillon/bgp/bfd'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { describeBfd } from './support/needs.ts'
import { now, OurBfd, type Where } from './support/our-bfd.ts'

const fast: Partial<BfdSettings> = { transmitIntervalMs: 50, receiveIntervalMs: 50 }
/** A detection time long enough for a replacement thread to start on a loaded machine. */
const slow: Partial<BfdSettings> = {
  transmitIntervalMs: 1000,
  receiveIntervalMs: 1000,
  detectMultiplier: 6,
}

describeBfd('BFD worker thread', () => {
  let lab: RouterLab
  let running: OurBfd[]
  let broken: string

  beforeAll(async () => {
    lab = await RouterLab.build('bfd-thread', ['a', 'b', 'c'])
    broken = join(lab.routerFolder, 'broken')
  })

  afterAll(async () => {
    await lab?.[Symbol.asyncDispose]()
  })

  beforeEach(() => {
    running = []
  })

  afterEach(async () => {
    await rm(broken, { force: true })
    await Promise.all(running.map(instance => instance[Symbol.asyncDispose]()))
  })

  async function start(host: string, where: Where): Promise<OurBfd> {
    const bfd = await OurBfd.start(lab.net, host, where, broken)
    running.push(bfd)
    return bfd
  }

  /** Establishes a session between two hosts. On each side the session is named after the other host. */
  async function establish(
    first: readonly [host: string, bfd: OurBfd, profile: Partial<BfdSettings>],
    second: readonly [host: string, bfd: OurBfd, profile: Partial<BfdSettings>],
    detectionTimeMs?: number,
  ): Promise<void> {
    for (const [[, bfd, profile], [peer]] of [
      [first, second],
      [second, first],
    ] as const)
      await bfd.open({ peer: lab.address(peer), profile }, peer)
    for (const [[, bfd], [peer]] of [
      [first, second],
      [second, first],
    ] as const)
      await bfd.waitForStatus(peer, {
        state: 'up',
        ...(detectionTimeMs !== undefined && { detectionTimeMs }),
      })
  }

  test('keeps sessions up while the main thread is blocked for ten detection times, unlike BFD on the main thread', async () => {
    const [a, b, c] = [await start('a', 'thread'), await start('b', 'thread'), await start('c', 'main')]
    await establish(['a', a, fast], ['b', b, fast], 150)
    await establish(['b', b, fast], ['c', c, fast], 150)
    const { counters } = await a.status('b')
    const then = now()
    await Promise.all([a.block(1500), c.block(1500)])
    expect((await b.next('c', then)).cause).toBe('silence')
    expect([a.history('b'), b.history('a')]).toEqual([['up'], ['up']])
    const more = async (): Promise<true | undefined> =>
      (await a.status('b')).counters.controlIn > counters.controlIn + 20 || undefined
    await eventually('more control packets', more)
  })

  test('reads queued packets after a stall before declaring a timeout', async () => {
    const [a, b] = [await start('a', 'main'), await start('b', 'thread')]
    // The blocked process does not send: the other end gets a longer detection time.
    await establish(['a', a, { ...fast, detectMultiplier: 60 }], ['b', b, fast])
    await a.waitForStatus('b', { detectionTimeMs: 150 })
    await a.block(400, 5)
    expect([a.history('b'), b.history('a')]).toEqual([['up'], ['up']])
  })

  test('replaces a crashed thread without a session flap on either side', async () => {
    const [a, b] = [await start('a', 'fragile'), await start('b', 'thread')]
    await establish(['a', a, slow], ['b', b, slow], 6000)
    const before = await a.status('b')
    await a.kill()
    const failure = await a.next('', 0)
    expect(failure.reason).toContain('exited with code 7')
    await a.waitForStatus('b', { problem: undefined })
    const { controlIn } = (await a.status('b')).counters
    const more = async (): Promise<true | undefined> =>
      (await a.status('b')).counters.controlIn > controlIn + 6 || undefined
    await eventually('control packets to resume', more)
    expect([a.history('b'), b.history('a')]).toEqual([['up'], ['up']])
    const { discriminator, since } = before
    expect(await a.status('b')).toMatchObject({ state: 'up', discriminator, since })
  })

  test('takes sessions down after the detection time if a crashed thread cannot be replaced', async () => {
    const [a, b] = [await start('a', 'fragile'), await start('b', 'thread')]
    await establish(['a', a, fast], ['b', b, fast], 150)
    await writeFile(broken, '')
    const then = now()
    await a.kill()
    const down = await a.next('b', then)
    expect(down).toMatchObject({
      event: 'down',
      cause: 'thread',
      reason: `the BFD worker thread did not run the session with ${lab.address('b')} for 150 ms`,
    })
    expect((await a.status('b')).problem?.code).toBe('BFD_THREAD_FAILED')
    const first = await a.next('', then)
    const second = await a.next('', first.at)
    const third = await a.next('', second.at)
    // The first failure is the crash. Restart attempts follow at most once a second, and each may be slow.
    expect(third.at - first.at).toBeGreaterThan(900)
    expect(third.reason).toContain('the network is broken')
    await rm(broken)
    await a.waitForStatus('b', { state: 'up', problem: undefined })
  })
})
