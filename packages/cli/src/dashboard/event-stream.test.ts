import { MemorySource, Speaker, type SpeakerEvent } from '@carillon/core'
import { noMetrics } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { EventStream } from './event-stream.ts'
import type { Subscription } from './subscription.ts'

/** A fake speaker whose events the test controls. */
class Stage {
  readonly clock = new FakeClock()
  readonly speaker = new Speaker({
    node: 'node-a',
    source: new MemorySource([]),
    announcers: [],
    clock: this.clock,
    network: new MemoryNetwork({ clock: this.clock, random: seededRandom(1) }).host('node-a', '10.0.0.1'),
    log: new RecordingLogger(),
    metrics: noMetrics,
    random: seededRandom(1),
    version: '0.0.0',
    standalone: true,
  })
  readonly stream = new EventStream({
    speaker: this.speaker,
    clock: this.clock,
    epoch: 'x',
    capacity: 5,
    readers: 2,
  })
  #count = 0

  happen(times = 1): void {
    for (let i = 0; i < times; i++) {
      const event: SpeakerEvent = { at: 'then', type: 'announced', message: `${++this.#count}` }
      this.speaker.events.emit('history:added', event)
    }
  }
}

/** The ids of all available events. */
function readAll(reader: Subscription | undefined): readonly string[] {
  const ids: string[] = []
  for (let text = reader?.next(); text !== undefined; text = reader?.next()) {
    const id = /^id: (\S+)$/m.exec(text)?.[1]
    if (id !== undefined) ids.push(id)
  }
  return ids
}

it('sends a client the name of the speaker, then each event once, and notifies it once for many', () => {
  const { stream, clock, happen } = bound(new Stage())
  happen(2)
  let notified = 0
  const reader = stream.subscribe(undefined, () => notified++)
  expect(reader?.next()).toMatch(/^event: speaker\ndata: \{"node":"node-a","startedAt":"2026-/)
  expect(readAll(reader)).toEqual(['x-1', 'x-2'])
  happen(3)
  clock.advance(50)
  expect(notified).toBe(1)
  expect(readAll(reader)).toEqual(['x-3', 'x-4', 'x-5'])
  expect(readAll(reader)).toEqual([])
})

it('resumes a reconnecting client, and starts over for an id of another process', () => {
  const { stream, happen } = bound(new Stage())
  happen(4)
  expect(readAll(stream.subscribe('x-3', () => {}))).toEqual(['x-4'])
  const other = stream.subscribe('y-3', () => {})
  expect(readAll(other)).toEqual(['x-1', 'x-2', 'x-3', 'x-4'])
  expect(stream.subscribe('x-4', () => {})).toBeUndefined()
  if (other) stream.unsubscribe(other)
  expect(readAll(stream.subscribe('nonsense', () => {}))).toEqual(['x-1', 'x-2', 'x-3', 'x-4'])
})

it('keeps at least its capacity, drops a client that falls further behind, and resumes it from the oldest event', () => {
  const { stream, happen } = bound(new Stage())
  const reader = stream.subscribe(undefined, () => {})
  happen(4)
  expect(readAll(reader)).toEqual(['x-1', 'x-2', 'x-3', 'x-4'])
  happen(30)
  expect(reader?.lost).toBe(true)
  const kept = readAll(stream.subscribe('x-4', () => {}))
  expect(kept.length).toBeGreaterThanOrEqual(5)
  expect(kept.length).toBeLessThan(10)
  expect(kept.at(-1)).toBe('x-34')
})

it('keeps only the initial events after a minute without clients', () => {
  const { speaker, clock, happen } = bound(new Stage())
  const stream = new EventStream({ speaker, clock, epoch: 'x' })
  const reader = stream.subscribe(undefined, () => {})
  happen(1000)
  if (reader) stream.unsubscribe(reader)
  happen(1)
  expect(readAll(stream.subscribe('x-1', () => {}))).toHaveLength(1000)
  const later = new EventStream({ speaker, clock, epoch: 'x' })
  happen(1000)
  expect(readAll(later.subscribe('y-1', () => {})).length).toBeLessThan(220)
})

/** Binds the methods of a stage, so that it can be destructured. */
const bound = (stage: Stage): Pick<Stage, 'speaker' | 'stream' | 'clock' | 'happen'> => ({
  speaker: stage.speaker,
  stream: stage.stream,
  clock: stage.clock,
  happen: times => stage.happen(times),
})
