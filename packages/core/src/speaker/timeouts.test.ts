import { expect, it } from 'vitest'
import {
  coldStartMs,
  defenceMs,
  handoverMs,
  peerConfirmationMs,
  reannounceMs,
  refutationMs,
  settleMs,
  survivorMs,
} from './timeouts.ts'

it('a failback is complete before the previous owner would announce again', () => {
  expect(2 * settleMs + handoverMs).toBeLessThan(reannounceMs)
})

it('a rejoining node waits for peers whose refutation is still to come', () => {
  expect(settleMs + refutationMs).toBeLessThan(peerConfirmationMs)
})

it('a node that waits for its peers still takes over within the two seconds of the guarantee', () => {
  expect(Math.max(survivorMs, coldStartMs) + reannounceMs).toBeLessThan(2000)
})

it('a sticky owner defends its VIPs for as long as refutations and all bids take', () => {
  expect(refutationMs + 6 * settleMs).toBeLessThan(defenceMs)
})
