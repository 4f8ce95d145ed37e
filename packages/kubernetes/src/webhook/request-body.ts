import { Buffer } from 'node:buffer'
import type { IncomingMessage } from 'node:http'
import type { Clock } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

/** The body of a request, or why it was not received. */
export type ReceivedBody =
  { readonly text: string } | { readonly failed: 'too-large' | 'too-slow' | 'broken-off' }

/** Limits on the body of a request. */
export interface BodyLimits {
  readonly maxBytes: number
  /** Milliseconds */
  readonly timeoutMs: number
  readonly clock: Clock
}

/** Receives the body of a request, within limits. Never rejects. */
export async function receiveBody(request: IncomingMessage, limits: BodyLimits): Promise<ReceivedBody> {
  const { maxBytes, timeoutMs, clock } = limits
  const body = sleep<ReceivedBody>(clock, timeoutMs)
  const chunks: Buffer[] = []
  let size = 0
  request.on('data', (chunk: Buffer) => {
    size += chunk.length
    if (size > maxBytes) body.wake({ failed: 'too-large' })
    else chunks.push(chunk)
  })
  request.on('end', () => body.wake({ text: Buffer.concat(chunks).toString('utf8') }))
  for (const event of ['error', 'close']) request.on(event, () => body.wake({ failed: 'broken-off' }))
  const received = await body
  // Discard the rest.
  request.removeAllListeners('data').resume()
  return received ?? { failed: 'too-slow' }
}
