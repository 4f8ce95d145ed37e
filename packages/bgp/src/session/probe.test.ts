import { describe, expect, it } from 'vitest'
import { routerOpen, SessionLab } from '../test-support/scripted-router.ts'

const router = '10.0.0.254'

/** A session that has just sent its first KEEPALIVE. Times are milliseconds since then. */
async function established(holdTime = 90, keepaliveTimeMs = 2000) {
  const lab = new SessionLab({ random: () => 1 })
  const ends = await lab.router(router)
  await lab.start({ keepaliveTimeMs })
  const startedAt = lab.clock.now()
  const elapsed = () => lab.clock.now() - startedAt
  ends[0]?.send({ ...routerOpen, holdTime }, { type: 'keepalive' })
  await lab.settle(100)
  expect(lab.state()).toBe('Established')

  /** When the router has received each further KEEPALIVE. */
  const keepalives: number[] = []
  ends[0]?.stream.on('data', () => {
    if (ends[0]?.messages.at(-1)?.type === 'keepalive') keepalives.push(elapsed())
  })
  const results: [isAcknowledged: boolean, at: number][] = []
  const runUntil = (ms: number) => lab.clock.run(ms - elapsed())
  async function probeAt(...times: readonly number[]): Promise<void> {
    for (const ms of times) {
      await runUntil(ms)
      void lab.speaker.probeSessions().then(isAcknowledged => results.push([isAcknowledged, elapsed()]))
    }
  }
  return { lab, ends, keepalives, results, runUntil, probeAt }
}

describe('the probe of a router', () => {
  it('goes out at once the first time, and restarts the keepalive timer', async () => {
    const { keepalives, results, runUntil, probeAt } = await established()
    await probeAt(200)
    await runUntil(4500)
    expect(keepalives).toEqual([200, 2200, 4200])
    expect(results).toEqual([[true, 210]])
  })

  it('waits for a second after the previous probe, and restarts the timer again', async () => {
    const { keepalives, results, runUntil, probeAt } = await established()
    await probeAt(200, 500)
    await runUntil(3500)
    expect(keepalives).toEqual([200, 1200, 3200])
    expect(results.at(-1)).toEqual([true, 1210])
  })

  it('waits for a second after a periodic KEEPALIVE', async () => {
    const { keepalives, runUntil, probeAt } = await established()
    await probeAt(200, 2300)
    await runUntil(4000)
    expect(keepalives).toEqual([200, 2200, 3200])
  })

  it('does not wait if the last KEEPALIVE is a second old', async () => {
    const { keepalives, runUntil, probeAt } = await established()
    await probeAt(200, 1300)
    await runUntil(2000)
    expect(keepalives).toEqual([200, 1300])
  })

  it('goes out at once again in a later outage', async () => {
    const { keepalives, runUntil, probeAt } = await established()
    await probeAt(200, 6300)
    await runUntil(7000)
    expect(keepalives).toEqual([200, 2200, 4200, 6200, 6300])
  })

  it('shares its KEEPALIVE with the probes that wait too', async () => {
    const { keepalives, results, runUntil, probeAt } = await established()
    await probeAt(200, 300, 400, 500)
    await runUntil(3000)
    expect(keepalives).toEqual([200, 1200])
    expect(results.map(([, at]) => at)).toEqual([210, 1210, 1210, 1210])
  })

  it.each([2000, 500])(
    'counts only its own acknowledgement, with a keepalive time of %i ms',
    async keepaliveTimeMs => {
      const { lab, keepalives, results, runUntil, probeAt } = await established(90, keepaliveTimeMs)
      await probeAt(200, 300)
      await runUntil(1100)
      lab.network.path('node-a', router, { cut: true })
      await runUntil(2000)
      expect(keepalives).toEqual([200])
      expect(results.at(-1)).toEqual([false, 1700])
    },
  )

  it('fails if the session ends while it waits', async () => {
    const { ends, results, runUntil, probeAt } = await established()
    await probeAt(200, 300)
    ends[0]?.stream.destroy()
    await runUntil(2000)
    expect(results.map(([isAcknowledged]) => isAcknowledged)).toEqual([true, false])
  })

  it('sends nothing with a hold time of 0, and trusts the established session', async () => {
    const { ends, keepalives, results, runUntil, probeAt } = await established(0)
    await probeAt(200, 300)
    await runUntil(10_000)
    expect(keepalives).toEqual([])
    ends[0]?.stream.destroy()
    await probeAt(10_100)
    await runUntil(11_000)
    expect(results.map(([isAcknowledged]) => isAcknowledged)).toEqual([true, true, false])
  })
})
