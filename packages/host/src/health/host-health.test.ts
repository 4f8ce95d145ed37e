import type { Service } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { type Check, defaultTiming } from './check.ts'
import { HostHealth } from './host-health.ts'

const service = { metadata: { name: 'web', namespace: 'default' } } as Service
const addressOf = (i: number): string => `10.0.${i >> 8}.${i & 255}`

/** Checks that start to fail a millisecond apart. Each report takes 20 ms, as a plan would. */
async function failInTurn(count: number) {
  const fake = new FakeClock()
  let busyMs = 0
  const clock: Clock = {
    now: () => fake.now() + busyMs,
    date: () => fake.date(),
    after: (ms, run) => fake.after(ms, run),
  }
  let isBroken = false
  const resultsAt: number[] = []
  const checks = Array.from(
    { length: count },
    (_, i): Check => ({
      ...defaultTiming(100),
      failureThreshold: 1,
      address: addressOf(i),
      async ask() {
        if (!isBroken) return undefined
        await new Promise<void>(resolve => fake.after(i, resolve))
        resultsAt.push(fake.now())
        return 'refused'
      },
    }),
  )
  using health = new HostHealth({ clock, checks })
  const reports: { at: number; addresses: readonly string[] }[] = []
  health.events.on('health:changed', addresses => {
    reports.push({ at: fake.now(), addresses: [...(addresses ?? [])] })
    busyMs += 20
  })
  await health.start()
  isBroken = true
  await fake.advanceAsync(102_000)
  return { reports, resultsAt }
}

it('reports the first failure of a burst at once, and the others in batches', async () => {
  const { reports, resultsAt } = await failInTurn(400)
  expect(reports[0]).toEqual({ at: resultsAt[0], addresses: ['10.0.0.0'] })
  expect(reports.flatMap(({ addresses }) => addresses)).toEqual(
    Array.from({ length: 400 }, (_, i) => addressOf(i)),
  )
  // The cooldown is four times the 20 ms of a report.
  expect(reports.map(({ at }) => at - (resultsAt[0] as number))).toEqual([0, 80, 160, 240, 320, 400])
})

it('names the first failing check of a VIP, whether that check is its own or of all VIPs', async () => {
  const failing = (why: string, address?: string): Check => ({
    ...defaultTiming(1),
    ...(address && { address }),
    ask: async () => why,
  })
  const checks = [failing('first', '10.0.0.1'), failing('general'), failing('last', '10.0.0.2')]
  using health = new HostHealth({ clock: new FakeClock(), checks })
  await health.start()
  expect([1, 2, 3].map(i => health.failureOf(service, addressOf(i)))).toEqual(['first', 'general', 'general'])
})
