import { EventEmitter } from 'eventemitter3'
import type { Clock } from '../../clock.ts'
import type { ThreadPort } from '../../thread/channel.ts'
import type { MemoryThread } from './thread.ts'

/** The time that a message takes to wake the other thread. */
const latencyMs = 0.05

/** A `MessageChannel` between two simulated threads. Messages are copied, and arrive in order. */
export function portPair(time: Clock, a: MemoryThread, b: MemoryThread): readonly [ThreadPort, ThreadPort] {
  const [near, far] = [
    { thread: a, events: new EventEmitter() },
    { thread: b, events: new EventEmitter() },
  ]
  let isOpen = true
  const emit = ({ thread, events }: typeof near, event: string, value?: unknown): void => {
    if (isOpen) time.after(latencyMs, () => thread.enter(() => events.emit(event, value)))
  }
  const port = (own: typeof near, other: typeof near): ThreadPort => ({
    postMessage: message => emit(other, 'message', structuredClone(message)),
    on: (event, listener) => own.events.on(event, listener),
    once: (event, listener) => own.events.once(event, listener),
    close() {
      for (const end of [own, other]) emit(end, 'close')
      isOpen = false
    },
  })
  return [port(near, far), port(far, near)]
}
