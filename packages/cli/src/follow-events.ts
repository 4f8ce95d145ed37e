import type { SpeakerEvent } from '@carillon/core'
import { CarillonError, formatEndpoint } from '@carillon/runtime'
import type { EventSourceMessage } from 'eventsource-parser'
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
  const { createParser } = await import('eventsource-parser')
  const events: EventSourceMessage[] = []
  const parser = createParser({
    maxBufferSize: maxEvent,
    onEvent: event => events.push(event),
    // A keepalive is a comment.
    onComment: () => events.push({ data: '' }),
    onError: error => {
      if (error.type === 'max-buffer-size-exceeded') throw badResponse(where, error)
    },
  })
  const decoder = new TextDecoder()
  for await (const chunk of chunks) {
    parser.feed(decoder.decode(chunk, { stream: true }))
    for (const event of events.splice(0)) {
      const message = readEvent(event, where)
      if (message) yield message
    }
  }
}

function readEvent(
  { event: name, id = '', data: json }: EventSourceMessage,
  where: string,
): StreamMessage | undefined {
  if (name === undefined) return { says: 'beat' }
  let data: unknown
  try {
    data = JSON.parse(json)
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
  return { says: 'happened', id, event: data as SpeakerEvent }
}
