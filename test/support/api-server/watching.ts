import type { IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import type { Json } from './json.ts'

export interface WatchEvent {
  readonly type: string
  readonly object: Json
}

/** Reads a watch response one event at a time. */
export class WatchReader {
  readonly code: number
  readonly #response: IncomingMessage
  readonly #events: AsyncIterator<string>
  #broken = false

  constructor(response: IncomingMessage) {
    this.#response = response
    this.code = response.statusCode ?? 0
    response.on('error', () => {
      this.#broken = true
    })
    this.#events = createInterface({ input: response })[Symbol.asyncIterator]()
  }

  /** Returns the next event, or undefined when the server has ended the watch. */
  async next(): Promise<WatchEvent | undefined> {
    const { value, done } = await this.#events.next()
    return done === true ? undefined : (JSON.parse(value) as WatchEvent)
  }

  /** Returns up to `count` events, as `TYPE name`. */
  async take(count: number): Promise<readonly string[]> {
    const seen: string[] = []
    while (seen.length < count) {
      const event = await this.next()
      if (event === undefined) break
      seen.push(`${event.type} ${event.object.metadata.name}`)
    }
    return seen
  }

  /** Reads events until `wanted` matches, and returns the matching event. */
  async until(wanted: (event: WatchEvent) => boolean): Promise<WatchEvent> {
    for (let event = await this.next(); event !== undefined; event = await this.next())
      if (wanted(event)) return event
    throw new Error('the watch ended before the expected event')
  }

  /** Whether the connection was aborted rather than closed cleanly. Valid once the watch has ended. */
  get broken(): boolean {
    return this.#broken
  }

  close(): void {
    this.#response.destroy()
  }
}
