import { subscribe } from 'node:diagnostics_channel'
import type { ClientRequest } from 'node:http'
import type { FakeClock } from '@carillon/core/testing'
import { isStalled } from './tcp-proxy.ts'

/** Limits the fake time of one wait. */
const maxSteps = 20_000
/** Real time that one wait may take, even if it has used all its steps. */
const realTimeoutMs = 60_000

/** The HTTP requests of this process that await their response. */
const pending = new Set<ClientRequest>()

subscribe('http.client.request.start', message => {
  const { request } = message as { request: ClientRequest }
  pending.add(request)
  for (const event of ['response', 'close']) request.once(event, () => pending.delete(request))
})

const dueRequest = (): ClientRequest | undefined =>
  [...pending].find(({ socket }) => !socket || !isStalled(socket))

/**
 * Polls until `wanted` is truthy, yielding to I/O in between. If a clock is given, advances it by `stepMs` each time.
 *
 * The clock pauses while a request is in flight, unless the test has stalled its connection. Otherwise, a delay of a
 * few real milliseconds on a busy machine would be seconds of fake time, enough for a Lease to expire.
 */
export async function until(wanted: () => unknown, clock?: FakeClock, stepMs = 1): Promise<void> {
  const deadline = performance.now() + realTimeoutMs
  for (let steps = 0; !(await wanted()); await new Promise(resolve => setImmediate(resolve))) {
    const due = dueRequest()
    if (steps < maxSteps && !due) {
      clock?.advance(stepMs)
      steps++
    } else if (performance.now() > deadline)
      throw new Error(
        `the condition never became true: ${wanted}${due ? `; ${due.path} has no response` : ''}`,
      )
  }
}
