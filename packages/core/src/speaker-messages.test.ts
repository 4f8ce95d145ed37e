import type { UnknownRecord } from '@carillon/runtime/unstable'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { readElectionConfigMessage } from './speaker/election/election-config-message.ts'
import { readFaults } from './speaker/fault-message.ts'
import { readMonitorMessage } from './speaker/inputs/owner-checks/monitor-message.ts'
import { encodeMessage, topics as limits, SpeakerMessages, type Topic } from './speaker-messages.ts'

const topics = Object.keys(limits) as Topic[]
const readers = [readFaults, readElectionConfigMessage, readMonitorMessage]

const encode = (message: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(message))

function setup() {
  const received: string[] = []
  let hear: (bytes: Uint8Array) => void = () => {}
  const receiver = {
    receive(handle: typeof hear): void {
      hear = handle
    },
  }
  for (const topic of topics) SpeakerMessages.of(receiver).on(topic, () => received.push(topic))
  return { heard: received, hear: (bytes: Uint8Array) => hear(bytes) }
}

it('dispatches a message only to the handlers of its topic', () => {
  const { heard: received, hear } = setup()
  hear(encodeMessage({ view: 'd', from: 'a' }))
  hear(encodeMessage({ witness: 'inquiry', from: 'a', address: '192.0.2.1' }))
  hear(encodeMessage({ from: 'a', faults: [], more: 0 }))
  for (const says of topics.slice(3)) hear(encodeMessage({ says }))
  expect(received).toEqual(topics)
})

it('drops unknown topics, oversized messages and sticky ownership claims', () => {
  const { heard: received, hear } = setup()
  hear(encode({ says: 'weather', from: 'a' }))
  hear(encodeMessage({ says: 'ask', node: 'n', more: 'x'.repeat(70_000) }))
  hear(encode([['192.0.2.1', 'a', 1, 1]]))
  expect(received).toEqual([])
})

it('never throws on arbitrary input', () => {
  const { hear } = setup()
  fc.assert(fc.property(fc.uint8Array(), bytes => hear(bytes)))
  fc.assert(
    fc.property(fc.object(), object => {
      for (const read of readers) expect(read(object as UnknownRecord)).toBeUndefined()
    }),
  )
})
