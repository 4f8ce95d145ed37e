import type { SpeakerEvent } from '@carillon/core'
import { CarillonError, formatEndpoint } from '@carillon/runtime'
import { badResponse, get, noSpeaker } from './client.ts'
import { parseEndpoint } from './endpoint.ts'

/** A message in the event stream of a speaker. */
export type StreamMessage =
  | { readonly says: 'speaker'; readonly node: string }
  | { readonly says: 'happened'; readonly id: string; readonly event: SpeakerEvent }
  /** A keepalive. */
  | { readonly says: 'beat' }

/**
 * Follows the events of a speaker after the event id `last`; without it, from the latest ones. Ends when the
 * speaker closes the stream. Throws `NO_SPEAKER` or `BAD_ANSWER`.
 */
export type FollowEvents = (last: string | undefined, signal: AbortSignal) => AsyncIterable<StreamMessage>

/** URL path of the event stream. */
export const eventsPath = (last: string | undefined): string =>
  `/api/v1/stream?only=events${last === undefined ? '' : `&since=${encodeURIComponent(last)}`}`

/** Maximum event size in characters. A speaker never sends more. */
const maxEvent = 1 << 20

/** The events of the speaker that serves HTTP at an address, by default at port 7472. */
export const eventsAt = (http: string): FollowEvents =>
  async function* listen(last, signal) {
    const where = formatEndpoint(parseEndpoint('--http', http, 7472))
    const response = await get(where, eventsPath(last), signal)
    try {
      if (!response.headers['content-type']?.startsWith('text/event-stream')) throw badResponse(where)
      yield* readEvents(response, where)
    } catch (error) {
      throw error instanceof CarillonError ? error : noSpeaker(where, error)
    } finally {
      response.destroy()
    }
  }

/** Parses a speaker's server-sent events. Skips unknown events, and throws `BAD_ANSWER` for malformed events. */
export async function* readEvents(
  chunks: AsyncIterable<Uint8Array>,
  where: string,
): AsyncGenerator<StreamMessage> {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of chunks) {
    text += decoder.decode(chunk, { stream: true })
    for (let end = text.indexOf('\n\n'); end >= 0; end = text.indexOf('\n\n')) {
      const message = readEvent(text.slice(0, end), where)
      text = text.slice(end + 2)
      if (message) yield message
    }
    if (text.length > maxEvent) throw badResponse(where)
  }
}

function readEvent(text: string, where: string): StreamMessage | undefined {
  const fields = new Map(
    text.split('\n').map(line => {
      const at = line.indexOf(':')
      return [line.slice(0, Math.max(0, at)), line.slice(at + 1).trimStart()]
    }),
  )
  const name = fields.get('event')
  if (name === undefined) return { says: 'beat' }
  let data: unknown
  try {
    data = JSON.parse(fields.get('data') ?? '')
  } catch (error) {
    throw badResponse(where, error)
  }
  if (typeof data !== 'object' || data === null) throw badResponse(where)
  if (name === 'speaker' && 'node' in data) {
    if (typeof data.node !== 'string') throw badResponse(where)
    return { says: 'speaker', node: data.node }
  }
  if (name !== 'happened') return undefined
  const complete = ['at', 'type', 'message'].every(
    field => typeof (data as Record<string, unknown>)[field] === 'string',
  )
  if (!complete) throw badResponse(where)
  return { says: 'happened', id: fields.get('id') ?? '', event: data as SpeakerEvent }
}
