import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { LocalLag } from '../local-lag.ts'
import { profiles, type WatchSettings } from '../profile.ts'
import { SuspicionTimeouts } from './suspicion-timeouts.ts'
import { WatchedMember } from './watched-member.ts'

const watch = profiles.fast.watch as WatchSettings
const silentSince = (at: number): WatchedMember =>
  new WatchedMember('a', at, at, at, new LocalLag(new FakeClock(), () => 3))

it('a member whose host accepts connections gets the longer timeout', () => {
  const limits = new SuspicionTimeouts(watch, new LocalLag(new FakeClock(), () => 3))
  const member = silentSince(0)
  expect(limits.of(member, 0)).toBe(watch.accuseMs)
  member.hostResponds = true
  expect(limits.of(member, 0)).toBe(watch.stalledMs)
})

it('both timeouts are equal without `stalledMs`', () => {
  const { stalledMs: _, ...rest } = watch
  const member = silentSince(0)
  member.hostResponds = true
  expect(new SuspicionTimeouts(rest, new LocalLag(new FakeClock(), () => 3)).of(member, 0)).toBe(
    watch.accuseMs,
  )
})

it('a process stall does not lengthen the timeout for a host failure', () => {
  const limits = new SuspicionTimeouts(watch, new LocalLag(new FakeClock(), () => 3))
  const member = silentSince(0)
  member.hostResponds = true
  limits.silenceEnded(member, 900)
  expect(limits.of(member, 900)).toBe(1350)
  member.onLifeSign('heartbeat', 900)
  expect(limits.of(member, 900)).toBe(watch.accuseMs)
})

it('a long round trip lengthens the timeout, unless an overload explains it', () => {
  const member = silentSince(0)
  member.rttMs = 80
  const timeoutWith = (lagMs: number) =>
    new SuspicionTimeouts(
      watch,
      new LocalLag(
        new FakeClock(),
        () => 3,
        () => lagMs,
      ),
    ).of(member, 0)
  expect([timeoutWith(0), timeoutWith(40)]).toEqual([watch.alarmMs + 160, watch.accuseMs])
})
