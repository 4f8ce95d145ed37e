import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import type { InterfaceAddress } from '../interface-responder.ts'
import { ProbeGate } from './probe-gate.ts'

it.each([
  [0, 300],
  [100, 3300],
  [5000, 10_300],
])('with a run queue delay of %i ms, defers a claimed address for %i ms', (delayMs, deferredMs) => {
  const clock = new FakeClock()
  const start = clock.now()
  const probedAt: number[] = []
  const gate = new ProbeGate({
    clock,
    runQueueDelayMs: () => delayMs,
    probe: () => probedAt.push(clock.now() - start),
    unanswered: () => expect.unreachable(),
    checkReception: () => expect.unreachable(),
    acquired: () => expect.unreachable(),
  })
  const entry = {} as InterfaceAddress
  gate.setEnabled(true, [])
  expect(gate.allow(entry, new Uint8Array(42))).toBe(false)
  gate.onClaim(entry)
  clock.advance(deferredMs)
  expect(probedAt).toEqual([0, deferredMs])
})
