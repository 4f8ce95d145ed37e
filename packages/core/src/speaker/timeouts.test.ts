import { expect, it } from 'vitest'
import {
  handoverMs,
  listenMs,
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

it('the only survivor has taken over when it stops listening, within the two seconds of the guarantee', () => {
  expect(survivorMs).toBeLessThan(listenMs)
  expect(listenMs + reannounceMs).toBeLessThan(2000)
})
