import type { AddressConflict } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { OwnedAddress } from '../owned.ts'
import { CONFLICT_OVER_MS, ConflictTracker, DEFEND_AFTER_MS, DEFEND_INTERVAL_MS } from './conflict-tracker.ts'

const setUp = (graceMs = 1000) => {
  const clock = new FakeClock()
  const reported: [at: number, mac: string][] = []
  const over: number[] = []
  const [asked, defended]: [number[], number[]] = [[], []]
  const watch = new ConflictTracker(clock, graceMs, {
    reported: (_, { mac }: AddressConflict) => reported.push([clock.now(), mac]),
    ended: () => over.push(clock.now()),
    probe: () => asked.push(clock.now()),
    defend: () => defended.push(clock.now()),
  })
  const owned = new OwnedAddress('10.0.0.1', 'all')
  const claim = (mac = 'm1'): void => watch.recordForeignClaim(owned, 'eth0', () => mac)
  return { clock, watch, owned, claim, reported, over, asked, defended }
}

describe('ConflictTracker', () => {
  it('probes after the grace period and reports the host that replies', () => {
    const { clock, claim, reported, watch, owned, asked, defended } = setUp()
    claim()
    clock.advance(999)
    expect(asked).toEqual([])
    clock.advance(1)
    expect([asked, defended, reported]).toEqual([[1000], [DEFEND_AFTER_MS], []])
    expect(watch.of(owned)).toBeUndefined()
    claim('m2')
    expect(reported).toEqual([[1000, 'm2']])
    expect(watch.of(owned)).toEqual({ address: '10.0.0.1', interface: 'eth0', mac: 'm2' })
    expect(defended).toEqual([DEFEND_AFTER_MS])
  })

  it('defends once, without delay, when the other host has released the address', () => {
    const { clock, claim, watch, owned, defended } = setUp()
    claim()
    clock.advance(50)
    watch.recheck(owned)
    clock.advance(50)
    watch.recheck(owned)
    clock.advance(60_000)
    expect(defended).toEqual([50])
  })

  it('does not report a claim that preceded a recheck', () => {
    const { clock, claim, watch, owned, reported } = setUp()
    claim()
    clock.advance(5000)
    claim()
    watch.recheck(owned)
    clock.advance(20_000)
    expect([reported, clock.pending]).toEqual([[], 0])
  })

  it('forgets a claim after two unanswered probes', () => {
    const { clock, claim, reported, over, asked } = setUp()
    claim()
    clock.advance(11_000)
    expect([asked, reported, over, clock.pending]).toEqual([[1000, 2000], [], [], 0])
  })

  it('defends the address after the last of repeated claims', () => {
    const { clock, claim, defended } = setUp()
    for (let ms = 0; ms < 9000; ms += 100) {
      claim()
      clock.advance(100)
    }
    clock.advance(60_000)
    // The last claim came at 8900 ms.
    expect(defended).toEqual([DEFEND_AFTER_MS, 8900 + 3000])
  })

  it('ignores a claim if the address is withdrawn within the grace period', () => {
    const { clock, claim, reported, watch, owned } = setUp()
    claim()
    clock.advance(300)
    watch.release(owned)
    clock.advance(120_000)
    expect(reported).toEqual([])
    expect(clock.pending).toBe(0)
  })

  it('reports a flood of claims once in ten seconds, with the latest MAC', () => {
    const { clock, claim, reported, defended } = setUp()
    for (let ms = 0; ms <= 25_000; ms += 10) {
      claim(ms < 5000 ? 'm1' : 'm2')
      clock.advance(10)
    }
    expect(reported).toEqual([
      [1000, 'm1'],
      [1000 + DEFEND_INTERVAL_MS, 'm2'],
      [1000 + 2 * DEFEND_INTERVAL_MS, 'm2'],
    ])
    expect(defended).toEqual([0, 1, 2].map(times => DEFEND_AFTER_MS + times * DEFEND_INTERVAL_MS))
    // One timer for the next defence and one for the end of the conflict.
    expect(clock.pending).toBe(2)
  })

  it('ends a conflict a minute after the last claim and reports a later conflict as new', () => {
    const { clock, claim, reported, over, watch, owned, asked } = setUp()
    claim()
    clock.advance(1000)
    claim()
    clock.advance(5000)
    claim()
    clock.advance(CONFLICT_OVER_MS)
    expect(asked).toEqual([1000, 6000 + CONFLICT_OVER_MS / 2])
    expect(over).toEqual([6000 + CONFLICT_OVER_MS])
    expect(watch.of(owned)).toBeUndefined()
    claim('m3')
    clock.advance(1000)
    claim('m3')
    expect(reported.at(-1)).toEqual([67_000, 'm3'])
  })
})
