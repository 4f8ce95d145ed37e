import { EventEmitter } from 'eventemitter3'
import type { Clock } from '../../clock.ts'
import type { ThreadPort } from '../../thread/channel.ts'
import type { MemoryThread } from './thread.ts'

/** The time that a message takes to wake the other thread. */
const latencyMs = 0.05

/** `structuredClone` for values without cycles. Plain data, which most messages are, is copied several times faster. */
function copy(value: unknown): unknown {
  if (value === null || !['object', 'function', 'symbol'].includes(typeof value)) return value
  if (Array.isArray(value)) return value.map(copy)
  if (value instanceof Uint8Array) return new Uint8Array(value)
  if (Object.getPrototypeOf(value) !== Object.prototype) return structuredClone(value)
  const fields: Record<string, unknown> = { ...value }
  for (const key in fields) fields[key] = copy(fields[key])
  return fields
}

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
    postMessage: message => emit(other, 'message', copy(message)),
    on: (event, listener) => own.events.on(event, listener),
    once: (event, listener) => own.events.once(event, listener),
    close() {
      for (const end of [own, other]) emit(end, 'close')
      isOpen = false
    },
  })
  return [port(near, far), port(far, near)]
}
