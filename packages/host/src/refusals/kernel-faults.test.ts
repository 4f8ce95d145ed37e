import type { Network } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it, vi } from 'vitest'
import { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { reconcileRoutes } from '../reconciler/reconcile-routes.ts'
import { KernelFaults } from './kernel-faults.ts'

function setUp() {
  const messages = new Map<string, string>()
  const services = new Map(
    ['10.0.0.1', '10.0.0.2'].map(key => [key, { key, state: 'assigned', addresses: [key] }]),
  )
  const events = new EventEmitter()
  const faults = new KernelFaults()
  faults.follow({
    node: 'a',
    events,
    plan: { services },
    faults: {
      report: ({ address, message }: { address: string; message: string }) => messages.set(address, message),
      resolve: (address: string) => messages.delete(address),
    },
  } as never)
  return { faults, messages, services, events }
}

it('names every refused feature of a VIP, until its reporter ends the refusal', () => {
  const { faults, messages } = setUp()
  const [first, second] = [faults.reporter(), faults.reporter()]
  first([{ feature: 'DSR', cause: 'too old', addresses: ['10.0.0.1'] }])
  second([{ feature: 'egress', cause: 'no module', addresses: ['10.0.0.1'] }])
  expect([...messages]).toEqual([
    ['10.0.0.1', 'node "a" cannot set up DSR: too old; cannot set up egress: no module'],
  ])
  first([])
  expect([...messages.values()]).toEqual(['node "a" cannot set up egress: no module'])
  second([])
  expect(messages.size).toBe(0)
})

it('reports a refusal without addresses for the VIPs of each plan', () => {
  const { faults, messages, services, events } = setUp()
  faults.reporter()([{ feature: 'the settings of ARP', cause: 'read-only' }])
  expect([...messages.keys()]).toEqual(['10.0.0.1', '10.0.0.2'])
  services.delete('10.0.0.1')
  events.emit('plan:changed')
  expect([...messages.keys()]).toEqual(['10.0.0.2'])
})

it('reports kernel state that cannot be restored, until it is', async () => {
  const { faults, messages } = setUp()
  const clock = new FakeClock()
  const watch = () => ({ [Symbol.asyncDispose]: async () => {} })
  await using reconciler = new KernelReconciler({ clock, watch, reportRefusals: faults.reporter() })
  const look = vi.fn(async () => 1).mockRejectedValueOnce(new Error('read-only'))
  reconciler.add({ name: 'the settings of ARP', checkMs: 1000, isHit: () => false, look })
  clock.advance(1000)
  await vi.waitFor(() => expect(messages.get('10.0.0.1')).toMatch(/the settings of ARP: .*read-only/))
  clock.advance(1000)
  await vi.waitFor(() => expect(messages.size).toBe(0))
})

it('reports imported routes that the kernel refuses, until it accepts them', async () => {
  const { faults, messages } = setUp()
  const set = vi.fn(async () => {}).mockRejectedValueOnce(new Error('invalid gateway'))
  const network = { routeTable: async () => ({ set }) } as unknown as Network
  const keeper = { add: () => ({ [Symbol.dispose]: () => {} }) }
  const table = await reconcileRoutes(network, keeper, { reportRefusals: faults.reporter() }).routeTable?.(
    7946,
  )
  await expect(table?.set([])).rejects.toThrow('invalid gateway')
  expect(messages.get('10.0.0.1')).toMatch(/the routes of BGP peers: .*invalid gateway/)
  await table?.set([])
  expect(messages.size).toBe(0)
})
