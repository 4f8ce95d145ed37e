import { FakeClock } from '@carillon/runtime/testing'
import type { VipRoute } from '@carillon/sockets/unstable'
import { EventEmitter } from 'eventemitter3'
import { beforeEach, expect, it, vi } from 'vitest'
import { type RoutedVip, VipRoutes } from './vip-routes.ts'

const kernel = {
  publishRouteSources: vi.fn(),
  setVipRoute: vi.fn(async (_route: VipRoute, _isAdded: boolean) => {}),
}
beforeEach(() => void vi.clearAllMocks())

const viaRouter = { to: '0.0.0.0/0', via: '198.51.100.1' }
const toRouter = { to: '198.51.100.1/32', interface: 'eth1' }
const address = '203.0.113.2'

/** Applies each list in turn, and returns the changes of routes. */
async function apply(...lists: readonly (readonly RoutedVip[])[]): Promise<readonly string[]> {
  const clock = new FakeClock()
  const delivery = { isSetUp: () => true, events: new EventEmitter() } as never
  const routes = new VipRoutes({
    clock,
    delivery,
    awaitsInterface: () => false,
    links: () => [],
    report() {},
    kernel,
  })
  for (const vips of lists) {
    routes.set(vips)
    await clock.advanceAsync(0)
  }
  return kernel.setVipRoute.mock.calls.map(([{ to }, isAdded]) => `${isAdded ? 'add' : 'remove'} ${to}`)
}

it.each([
  ['first', [{ address, routes: [toRouter, viaRouter] }]],
  ['last', [{ address, routes: [viaRouter, toRouter] }]],
  [
    'under a later VIP',
    [
      { address, routes: [viaRouter] },
      { address: '203.0.113.3', routes: [toRouter] },
    ],
  ],
])('adds the route to a router first and removes it last, if it is listed %s', async (_, vips) => {
  expect(await apply(vips, [])).toEqual([
    'add 198.51.100.1/32',
    'add 0.0.0.0/0',
    'remove 0.0.0.0/0',
    'remove 198.51.100.1/32',
  ])
})

it('publishes the VIP as a source only while it has routes, also those of a reload', async () => {
  await apply([{ address }], [{ address, routes: [toRouter] }], [], [])
  expect(kernel.publishRouteSources.mock.calls).toEqual([[new Set([address])], [new Set()]])
})
