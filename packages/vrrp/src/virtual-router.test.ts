import { parseAddress } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { drive } from '@carillon/runtime/unstable'
import { describe, expect, it } from 'vitest'
import {
  activeDownMs,
  type RouterEvent,
  type RouterOutput,
  step,
  type VirtualRouter,
} from './virtual-router.ts'

const source = parseAddress('10.0.0.5')

/** A started router that records its advertised priorities and its states. */
const setUp = (given: Partial<VirtualRouter> = {}) => {
  const clock = new FakeClock()
  const log: (string | number)[] = []
  const machine = drive<VirtualRouter, RouterEvent, RouterOutput>({
    initial: {
      state: 'initialize',
      version: 3,
      priority: 100,
      elected: false,
      standsBy: true,
      isFree: false,
      preempt: true,
      intervalMs: 1000,
      activeIntervalMs: undefined,
      activePriority: 0,
      source,
      ...given,
    },
    step,
    clock,
    output: output => {
      log.push(output.type === 'advertise' ? output.priority : machine.state.state)
    },
  })
  const hear = (priority: number, from = '10.0.0.1', intervalMs = 1000): void =>
    machine.handle({ type: 'advertisement', heard: { priority, intervalMs, source: parseAddress(from) } })
  machine.handle({ type: 'startup' })
  return { clock, machine, hear, seen: () => log.splice(0) }
}

describe('a virtual router', () => {
  it('becomes active after three intervals and its skew without an advertisement, and then advertises', () => {
    const { clock, seen } = setUp()
    expect(seen()).toEqual(['backup'])
    // (256 - 100) / 256 of an interval.
    clock.advance(3609)
    expect(seen()).toEqual([])
    clock.advance(1)
    expect(seen()).toEqual([100, 'active'])
    clock.advance(2000)
    expect(seen()).toEqual([100, 100])
  })

  it('is active from the start if it owns the address', () => {
    const { clock, hear, seen } = setUp({ priority: 255 })
    expect(seen()).toEqual([255, 'active'])
    hear(254)
    expect(seen()).toEqual([255])
    clock.advance(1000)
    expect(seen()).toEqual([255])
  })

  it('stays a backup while it receives advertisements of equal or higher priority', () => {
    const { clock, hear, seen } = setUp()
    seen()
    for (const priority of [100, 200, 100]) {
      clock.advance(3000)
      hear(priority)
    }
    clock.advance(3609)
    expect(seen()).toEqual([])
    clock.advance(1)
    expect(seen()).toEqual([100, 'active'])
  })

  it('derives its timeout from the interval of the active router', () => {
    const { clock, hear, seen, machine } = setUp()
    seen()
    hear(200, '10.0.0.1', 10_000)
    expect(activeDownMs(machine.state)).toBe(36_093.75)
    clock.advance(36_093)
    expect(seen()).toEqual([])
    clock.advance(1)
    expect(seen()).toEqual([100, 'active'])
  })

  it('has a skew of up to a second in version 2, whatever the interval', () => {
    const { machine } = setUp({ version: 2, priority: 192, intervalMs: 3000 })
    expect(activeDownMs(machine.state)).toBe(9250)
  })

  it('takes over after only the skew time when the active router shuts down', () => {
    const { clock, hear, seen } = setUp({ priority: 128 })
    hear(200)
    hear(0)
    seen()
    clock.advance(499)
    expect(seen()).toEqual([])
    clock.advance(1)
    expect(seen()).toEqual([128, 'active'])
  })

  it('preempts a router of lower priority unless preemption is off', () => {
    for (const [preempt, expected] of [
      [true, [100, 'active']],
      [false, []],
    ] as const) {
      const { clock, hear, seen } = setUp({ preempt })
      seen()
      for (let i = 0; i < 4; i++) {
        clock.advance(1000)
        hear(50)
      }
      expect(seen()).toEqual(expected.length > 0 ? [...expected, 100] : [])
    }
  })

  it('yields to a higher priority, and among equals to the higher address', () => {
    const { clock, hear, seen } = setUp()
    clock.advance(4000)
    seen()
    hear(100, '10.0.0.4')
    // The router advertises immediately, so that the other router yields.
    expect(seen()).toEqual([100])
    hear(100, '10.0.0.40')
    expect(seen()).toEqual(['backup'])
    clock.advance(4000)
    seen()
    hear(101, '10.0.0.1')
    expect(seen()).toEqual(['backup'])
  })

  it('advertises priority 0 on shutdown only if it is active', () => {
    const { clock, machine, seen } = setUp()
    seen()
    machine.handle({ type: 'shutdown' })
    expect(seen()).toEqual(['initialize'])
    clock.advance(10_000)
    expect(seen()).toEqual([])
    machine.handle({ type: 'startup' })
    clock.advance(3610)
    seen()
    machine.handle({ type: 'shutdown' })
    expect(seen()).toEqual([0, 'initialize'])
    clock.advance(10_000)
    expect(seen()).toEqual([])
  })
})

describe('the election of the cluster', () => {
  const elected = { type: 'election', priority: 200, elected: true } as const

  it('makes the elected node take over immediately from a silent router', () => {
    const { machine, hear, seen } = setUp({ priority: 150 })
    hear(200)
    seen()
    machine.handle(elected)
    expect(seen()).toEqual([200, 'active'])
  })

  it('does not preempt a router of higher priority, such as keepalived', () => {
    const { machine, hear, seen } = setUp()
    hear(250)
    machine.handle(elected)
    expect([machine.state.state, seen()]).toEqual(['backup', ['backup']])
  })

  it('does not skip the initial wait for an active router', () => {
    const { clock, machine, seen } = setUp()
    seen()
    machine.handle(elected)
    expect(seen()).toEqual([])
    clock.advance(3610)
    expect(seen()).toEqual([200, 'active'])
  })

  it('hands over without a gap: the old node stays active until the new node is', () => {
    const [before, after] = [setUp({ priority: 200, elected: true }), setUp()]
    before.clock.advance(4000)
    after.hear(200)
    before.seen()
    after.seen()
    before.machine.handle({ type: 'election', priority: 150, elected: false })
    expect(before.seen()).toEqual([150])
    // The advertisement arrives first before the local election result, then after it.
    after.hear(150)
    after.machine.handle(elected)
    expect(after.seen()).toEqual([200, 'active'])
    before.hear(200)
    expect(before.seen()).toEqual(['backup'])
  })

  it('lets only the elected node become active if others do not stand by, with immediate takeover', () => {
    const { clock, machine, seen } = setUp({ standsBy: false })
    clock.advance(10_000)
    expect(seen()).toEqual(['backup'])
    machine.handle({ ...elected, standsBy: false })
    expect(seen()).toEqual([200, 'active'])
    machine.handle({ type: 'election', priority: 100, elected: false, standsBy: false })
    expect(seen()).toEqual([0, 'backup'])
    clock.advance(10_000)
    expect(seen()).toEqual([])
    // Now the other nodes stand by.
    machine.handle({ type: 'election', priority: 100, elected: false })
    clock.advance(4000)
    expect(seen()).toEqual([100, 'active'])
  })

  it('takes effect with the next advertisement of a lower priority', () => {
    const { machine, hear, seen } = setUp({ preempt: true })
    machine.handle(elected)
    seen()
    hear(150)
    expect(seen()).toEqual([200, 'active'])
  })
})
