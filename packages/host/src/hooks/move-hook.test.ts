import { getEventListeners } from 'node:events'
import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { type Move, MoveHook } from './move-hook.ts'

type Plan = Parameters<MoveHook['update']>[0]

const plan = (owners: Readonly<Record<string, string | undefined>>): Plan => ({
  addresses: new Map(
    Object.entries(owners).map(([address, node]) => [
      address,
      { address, node, services: ['default/web'], decidedBy: undefined, advertisement: undefined },
    ]),
  ),
})

it('retries the notification for an acquired VIP until it succeeds or the VIP moves away', async () => {
  const clock = new FakeClock()
  const told: Move[] = []
  let isDown = true
  const hook = new MoveHook({
    node: 'a',
    clock,
    log: silentLogger,
    tell: async move => {
      told.push(move)
      if (isDown) throw new Error('is down')
    },
  })
  const [one, two] = ['10.0.0.1', '10.0.0.2']
  hook.update(plan({ [one]: 'b', [two]: 'a' }))
  hook.update(plan({ [one]: 'a', [two]: 'a' }))
  await clock.advanceAsync(2500)
  const first = { address: two, service: 'default/web', from: null, to: 'a' }
  const second = { address: one, service: 'default/web', from: 'b', to: 'a' }
  expect(told).toEqual([first, second, first, second])
  hook.update(plan({ [one]: 'a', [two]: 'c' }))
  isDown = false
  told.length = 0
  await clock.advanceAsync(120_000)
  expect(told).toEqual([second])
  hook[Symbol.dispose]()
})

it('notifies again for all held VIPs on affirm', async () => {
  const clock = new FakeClock()
  const told: Move[] = []
  const tell = async (move: Move): Promise<void> => void told.push(move)
  const hook = new MoveHook({ node: 'a', clock, log: silentLogger, tell })
  hook.update(plan({ '10.0.0.1': 'a', '10.0.0.2': 'b' }))
  await clock.advanceAsync(10_000)
  told.length = 0
  hook.affirm()
  await clock.advanceAsync(10_000)
  expect(told).toEqual([{ again: true, address: '10.0.0.1', service: 'default/web', from: null, to: 'a' }])
  hook[Symbol.dispose]()
})

it('leaks no abort listeners across retries', async () => {
  const clock = new FakeClock()
  const listeners: number[] = []
  const hook = new MoveHook({
    node: 'a',
    clock,
    log: silentLogger,
    tell: async (_, signal) => {
      listeners.push(getEventListeners(signal, 'abort').length)
      throw new Error('is down')
    },
  })
  hook.update(plan({ '10.0.0.1': 'a' }))
  await clock.advanceAsync(10_000)
  expect(listeners).toEqual([0, 0, 0, 0])
  hook[Symbol.dispose]()
})

it('runs at most eight notifications at a time', async () => {
  const clock = new FakeClock()
  const ends: (() => void)[] = []
  const tell = (): Promise<void> => new Promise(resolve => ends.push(resolve))
  const hook = new MoveHook({ node: 'a', clock, log: silentLogger, tell })
  hook.update(plan(Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`10.0.0.${i}`, 'a']))))
  await clock.advanceAsync(1000)
  expect(ends).toHaveLength(8)
  ends[0]?.()
  await clock.advanceAsync(0)
  expect(ends).toHaveLength(9)
  hook[Symbol.dispose]()
})
