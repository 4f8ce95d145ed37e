import { CarillonError } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import type { Client } from '../client/client.ts'
import { HedgedRequests } from './hedged-requests.ts'

interface SentRequest {
  readonly resolve: (response: string) => void
  readonly reject: (error: Error) => void
  readonly signal: AbortSignal
}

function begin() {
  const clock = new FakeClock()
  const renewConnections = vi.fn()
  const requests = new HedgedRequests({ clock, client: { renewConnections } as unknown as Client })
  const sent: SentRequest[] = []
  const call = (): Promise<string> =>
    requests.call(signal => new Promise<string>((resolve, reject) => sent.push({ resolve, reject, signal })))
  return { clock, renewConnections, sent, call }
}

it.each([0, 1])('sends an overdue request again on a new connection, and takes response %i', async index => {
  const { clock, renewConnections, sent, call } = begin()
  const result = call()
  await clock.advanceAsync(600)
  expect(renewConnections).toHaveBeenCalledOnce()
  sent[index]?.resolve('done')
  expect(await result).toBe('done')
  await clock.advanceAsync(60_000)
  expect(sent.map(({ signal }) => signal.aborted)).toEqual([false, false])
})

it('sends at most five requests, and fails only when all have lost their connection', async () => {
  const { clock, sent, call } = begin()
  const result = call()
  await clock.advanceAsync(60_000)
  expect(sent).toHaveLength(5)
  for (const { reject } of sent.slice(1)) reject(new CarillonError('API_UNREACHABLE', 'refused'))
  await clock.advanceAsync(1)
  sent[0]?.resolve('done')
  expect(await result).toBe('done')
})

it('keeps at most 30 superseded requests running', async () => {
  const { clock, sent, call } = begin()
  for (let i = 0; i < 40; i++) {
    const result = call()
    await clock.advanceAsync(500)
    sent.at(-1)?.resolve('done')
    await result
  }
  expect(sent.filter(({ signal }) => signal.aborted)).toHaveLength(10)
})
