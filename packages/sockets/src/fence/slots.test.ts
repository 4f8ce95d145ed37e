import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Slot, Slots, slotTimeoutsMs } from './slots.ts'

/** Slots on a kernel whose caller is paused for the next of `pausesMs` before each command and each reading of the lease. */
function kernel(pausesMs: number[] = []) {
  const time = { now: 0, leaseEnd: 0, latestPass: 0 }
  const slots = [0, 1].map(() => ({ end: 0, isConfirmed: false }))
  const passesUntil = (): number =>
    Math.max(0, ...slots.map(({ end, isConfirmed }) => (isConfirmed ? end : 0)))
  const apply = (slot: Slot, change: () => Partial<(typeof slots)[0]>): void => {
    time.now += pausesMs.shift() ?? 0
    Object.assign(slots[slot] ?? {}, change())
    if (passesUntil() > time.now) time.latestPass = Math.max(time.latestPass, passesUntil() - time.leaseEnd)
  }
  const following = new Slots(
    {
      arm: (slot, step) =>
        apply(slot, () => ({ isConfirmed: false, end: time.now + (slotTimeoutsMs[step] ?? 0) })),
      confirm: slot => apply(slot, () => ({ isConfirmed: true })),
      revoke: slot => apply(slot, () => ({ isConfirmed: false })),
    },
    { now: () => time.now },
  )
  const renew = (ms: number): void => {
    time.leaseEnd = time.now + ms
    following.follow(() => {
      time.now += pausesMs.shift() ?? 0
      return time.leaseEnd - time.now
    })
  }
  return { time, renew, passesUntil }
}

it('never passes traffic beyond the lease, wherever the process is paused', () => {
  const pauses = fc.array(fc.oneof(fc.constant(0), fc.nat(30), fc.nat(3000)), { maxLength: 40 })
  fc.assert(
    fc.property(pauses, pausesMs => {
      const { time, renew } = kernel([...pausesMs])
      for (let i = 0; i < 8; i++) renew(1350)
      expect(time.latestPass).toBe(0)
    }),
  )
})

it('passes traffic for at least five sixths of the lease', () => {
  for (const ms of [90, 450, 1350, 9000]) {
    const { renew, passesUntil } = kernel()
    renew(ms)
    expect(passesUntil()).toBeGreaterThan((5 * ms) / 6)
  }
})

it('follows a lease that becomes shorter, or ends', () => {
  const { renew, passesUntil } = kernel()
  for (const ms of [5000, 5000, 100]) renew(ms)
  expect(passesUntil()).toBe(95)
  renew(0)
  expect(passesUntil()).toBe(0)
})
