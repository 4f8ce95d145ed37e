import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { RateLimiter } from './rate-limiter.ts'
import { Lab, minute } from './test-support/lab.ts'

/** The highest number of events in any second. */
const peak = (times: readonly number[]): number =>
  Math.max(...times.map(from => times.filter(at => at >= from && at < from + 998).length))

it('sends urgent packets first, and drops cancelled ones', () => {
  const clock = new FakeClock()
  const limiter = new RateLimiter(clock)
  const sent: string[] = []
  for (let i = 0; i < 10; i++) limiter.schedule(() => {})
  limiter.schedule(() => sent.push('normal'))
  const cancel = limiter.schedule(() => sent.push('cancelled'))
  limiter.schedule(() => sent.push('urgent'), true)
  cancel()
  clock.advance(999)
  expect(sent).toEqual([])
  clock.advance(1)
  expect(sent).toEqual(['urgent', 'normal'])
})

it('60 leases of one host send ten messages and ten probes per second, and none fails while queued', async () => {
  const pool = Array.from({ length: 60 }, (_, i) => `10.0.0.${100 + i}`)
  const lab = await Lab.build({ pool })
  const messages = await lab.capture()
  const probes: number[] = []
  const arp = await lab.host('switch').frames(1, 0x0806)
  arp.receive(() => probes.push(lab.clock.now()))
  const network = lab.host('a')
  for (const wanted of pool) await lab.open(wanted, { network, identifier: wanted, wanted })
  await lab.pass(minute)
  const sent = messages.filter(({ type }) => type === 'discover' || type === 'request').map(({ at }) => at)
  expect(lab.each()).toEqual(pool)
  expect([sent.length, peak(sent), peak(probes)]).toEqual([120, 10, 10])
  expect(lab.log.lines.filter(({ level }) => level === 'warn')).toEqual([])
})
