import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { platformOf } from '@carillon/runtime/unstable'
import { expect, it } from 'vitest'
import { AddressReconciler } from './address-reconciler.ts'

const vips = Array.from({ length: 300 }, (_, i) => `10.0.${i >> 8}.${i & 255}`)
const settings = { port: 0, metric: 747_200, lifetimeSeconds: 8, marker: '127.74.72.1', isFenced: false }

async function host() {
  const clock = new FakeClock()
  const machine = new MemoryNetwork({ clock, random: seededRandom(1) }).machine('a')
  const { loopback } = platformOf(machine.spawn().options.network) ?? expect.unreachable()
  const open = async () => {
    const reconciler = new AddressReconciler(
      { loopback, clock, changed() {}, failed: expect.unreachable },
      settings,
    )
    await reconciler.start()
    return reconciler
  }
  const accepted = (): number => vips.filter(vip => machine.accepts(vip)).length
  const first = await open()
  first.want(vips, [])
  await clock.advanceAsync(20_000)
  return { clock, loopback, open, first, accepted }
}

it('accepts a long list with few addresses, and lets all VIPs expire without the process', async () => {
  const { clock, loopback, first, accepted } = await host()
  expect([accepted(), (await loopback.list()).length]).toEqual([300, 128])
  first.stop()
  await clock.advanceAsync(8000)
  expect(accepted()).toBe(0)
})

it('restores the routes after their anchor was removed', async () => {
  const { clock, loopback, accepted } = await host()
  await loopback.routes(0).remove()
  await clock.advanceAsync(3000)
  expect(accepted()).toBe(300)
})

it('adopts the routes of a crashed process, and removes those that are no longer wanted', async () => {
  const { clock, open, first, accepted } = await host()
  first.stop()
  const next = await open()
  next.want(vips.slice(200), [])
  await clock.advanceAsync(1000)
  expect(accepted()).toBe(100)
})

it('keeps accepting a VIP until its handover ends, for at most three seconds', async () => {
  const { clock, first, accepted } = await host()
  first.want([], vips, vips.slice(0, 10))
  await clock.advanceAsync(2000)
  expect(accepted()).toBe(10)
  first.want([], vips.slice(0, 4))
  await clock.advanceAsync(999)
  expect(accepted()).toBe(6)
  await clock.advanceAsync(10)
  expect(accepted()).toBe(0)
})

it('does not end a handover with the timer of an earlier release', async () => {
  const { clock, first, accepted } = await host()
  const returned = vips.slice(0, 10)
  first.want([], vips)
  first.want(returned, [])
  first.want([], returned, returned)
  await clock.advanceAsync(1000)
  expect(accepted()).toBe(10)
})
