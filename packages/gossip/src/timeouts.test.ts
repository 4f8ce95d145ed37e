import { expect, it } from 'vitest'
import { profiles, type WatchSettings } from './profile.ts'
import * as timeouts from './timeouts.ts'

const { watchers, intervalMs, accuseMs, stalledMs = 0 } = profiles.fast.watch as WatchSettings
const heartbeatMs = watchers * intervalMs

it('the pings of a healthy member still count after one lost heartbeat', () => {
  expect(timeouts.oneWayMs).toBeGreaterThan(2 * heartbeatMs)
})

it.each([
  ['cannot receive', heartbeatMs + timeouts.oneWayMs + 2 * accuseMs],
  ['is stalled', heartbeatMs + stalledMs],
  ['has just joined', timeouts.startupMs + accuseMs],
])('a single watcher declares a member that %s dead within two seconds', (_, suspectedMs) => {
  expect(suspectedMs + timeouts.secondVoteMs).toBeLessThan(2000)
})

it('a vote outlasts the wait for a second vote, and several lost repeats', () => {
  expect(timeouts.voteLifetimeMs).toBeGreaterThan(timeouts.secondVoteMs + 5 * timeouts.resendSuspectMs)
})

it('replayed heartbeats keep a failed member alive for less than ten seconds', () => {
  expect(timeouts.proofIntervalMs + timeouts.proofTimeoutMs + stalledMs + timeouts.secondVoteMs).toBeLessThan(
    10_000,
  )
})

it('the notifications of a dead member alone do not keep it alive', () => {
  expect(timeouts.notifyDeadMs).toBeGreaterThan(accuseMs)
})
