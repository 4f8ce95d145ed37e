import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { type MarkedAddress, platformOf } from '@carillon/runtime/unstable'
import { expect, it, vi } from 'vitest'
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

it('removes the route of an IPv6 VIP that has expired while the process was paused', async () => {
  const { clock, loopback, open, first } = await host()
  await Promise.all([first.close(), clock.advanceAsync(1000)])
  const remove = vi.fn(async (_routes: readonly MarkedAddress[]) => [])
  Object.assign(loopback, { addressRoutes: { list: async () => [], remove } })
  const reconciler = await open()
  reconciler.want(['fd00::1', '10.0.0.1'], [])
  await clock.advanceAsync(1000)
  remove.mockClear()

  await loopback.change(['fd00::1', '10.0.0.1'].map(address => ({ add: false, address })))
  reconciler.want([], ['fd00::1', '10.0.0.1'])
  await clock.advanceAsync(1000)
  expect(remove.mock.calls).toEqual([[[{ address: 'fd00::1', metric: settings.metric }]]])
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

const established = { ms: 90_000, hasStaleRoutes: false }
/** Addresses and local routes. */
const routed = vips.filter((_, i) => i % 3 === 0)

it('lets routed VIPs outlast the process for the retention, and no others', async () => {
  const { clock, first, accepted } = await host()
  first.route({ added: routed, retention: established })
  await clock.advanceAsync(100)
  expect(accepted()).toBe(300)
  first.stop()
  await clock.advanceAsync(8000)
  expect(accepted()).toBe(100)
  await clock.advanceAsync(83_000)
  expect(accepted()).toBe(100)
  await clock.advanceAsync(5000)
  expect(accepted()).toBe(0)
})

it('shortens the lifetime again when a VIP loses its route, or has a lease', async () => {
  const { clock, first, accepted } = await host()
  first.route({ added: routed, retention: established })
  await clock.advanceAsync(100)
  first.route({ removed: routed.slice(10), leased: routed.slice(0, 10) })
  await clock.advanceAsync(1100)
  expect(accepted()).toBe(300)
  first.stop()
  await clock.advanceAsync(8000)
  expect(accepted()).toBe(0)
})

it('accepts a withdrawn VIP while a router may have stale routes, and until the routers have converged', async () => {
  const { clock, first, accepted } = await host()
  first.route({ added: routed, retention: { ms: 90_000, hasStaleRoutes: true } })
  first.route({ removed: routed })
  first.want([], vips)
  await clock.advanceAsync(30_000)
  expect(accepted()).toBe(100)
  first.route({ retention: established })
  await clock.advanceAsync(1000)
  expect(accepted()).toBe(100)
  await clock.advanceAsync(400)
  expect(accepted()).toBe(0)
})

it('leaves routed VIPs to the next process, which keeps their lifetime until it knows its sessions', async () => {
  const { clock, open, first, accepted } = await host()
  first.route({ added: routed, retention: established })
  const closed = first.close(true)
  await clock.advanceAsync(1000)
  expect([await closed, accepted()]).toEqual([true, 100])

  const next = await open()
  next.want([], [])
  await clock.advanceAsync(5000)
  next.stop()
  await clock.advanceAsync(60_000)
  expect(accepted()).toBe(100)

  const last = await open()
  last.route({ retention: established })
  await clock.advanceAsync(1400)
  expect(accepted()).toBe(0)
})

it('removes a borrowed VIP at its deadline, and adds none after it', async () => {
  const { clock, first, accepted } = await host()
  await first.evict(vips)
  const until = { timeoutMs: 5000, notAfter: clock.date().getTime() + 5000 }
  await first.borrow(vips, until)
  await clock.advanceAsync(4999)
  expect(accepted()).toBe(300)
  await clock.advanceAsync(51)
  expect(accepted()).toBe(0)
  await first.borrow(vips, until)
  expect(accepted()).toBe(0)
})
