import { type IncomingMessage, request } from 'node:http'
import { json } from 'node:stream/consumers'
import type { SpeakerStatus } from '@carillon/core'
import { CarillonError, type Endpoint, formatEndpoint } from '@carillon/runtime'
import { parseEndpoint } from './endpoint.ts'

/** Gets the status of a speaker; `of` restricts it to a Service or address. Throws `NO_SPEAKER` or `BAD_ANSWER`. */
export type GetStatus = (of?: string) => Promise<SpeakerStatus>

/** Value for `of` that returns the status without any Services. */
export const noService = '-'

/** Queries the speaker at an HTTP address (default port 7472). The address is parsed on each call, not up front. */
export const speakerAt =
  (http: string): GetStatus =>
  of =>
    fetchStatus(parseEndpoint('--http', http, 7472), of)

/** URL path of the status. */
export const statusPath = (of: string | undefined): string =>
  of === undefined ? '/api/v1/status' : `/api/v1/status?of=${encodeURIComponent(of)}`

/** Gets the status of a speaker; `of` restricts it to a Service or address. Throws `NO_SPEAKER` or `BAD_ANSWER`. */
export async function fetchStatus(at: Endpoint, of?: string, timeoutMs = 5000): Promise<SpeakerStatus> {
  const where = formatEndpoint(at)
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    return (await json(await get(where, statusPath(of), signal))) as SpeakerStatus
  } catch (error) {
    if (signal.aborted) throw timedOut(where, timeoutMs, error)
    throw error instanceof CarillonError ? error : badResponse(where, error)
  }
}

/**
 * Sends a GET request to a speaker. Throws `NO_SPEAKER`, or `BAD_ANSWER` for an error status.
 *
 * Avoids `fetch`, whose first call loads and compiles an HTTP parser. That costs more CPU time than the rest of a
 * command, and on an overloaded host it uses up the timeout.
 */
export async function get(where: string, path: string, signal: AbortSignal): Promise<IncomingMessage> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`http://${where}${path}`, { signal, agent: false }, resolve).on('error', reject).end()
  }).catch(error => {
    throw noSpeaker(where, error)
  })
  if (response.statusCode === 200) return response
  response.destroy()
  throw new CarillonError(
    'BAD_ANSWER',
    `${where} returned HTTP status ${response.statusCode}: check that it is a speaker`,
    { address: where },
  )
}

/** The error for a response that no speaker sends. */
export const badResponse = (where: string, cause?: unknown): CarillonError =>
  new CarillonError(
    'BAD_ANSWER',
    `${where} did not return a valid speaker response`,
    { address: where },
    { cause },
  )

const timedOut = (where: string, timeoutMs: number, cause: unknown): CarillonError =>
  new CarillonError(
    'NO_SPEAKER',
    `no response from a speaker at ${where} within ${timeoutMs / 1000} s: it is paused or overloaded, or a firewall drops the request`,
    { address: where },
    { cause },
  )

/** The error for a failed connection. */
export const noSpeaker = (where: string, cause: unknown): CarillonError =>
  new CarillonError(
    'NO_SPEAKER',
    `cannot connect to a speaker at ${where}: start one with "carillon run", or set its address with --http`,
    { address: where },
    { cause },
  )
