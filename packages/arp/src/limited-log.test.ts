import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { LimitedLog } from './limited-log.ts'

it('logs ten lines per second individually and the rest as a count', () => {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const conflicts = new LimitedLog(clock, (...line) => log.warn(...line), 'more conflicts')
  const claim = (times: number): void => {
    for (let i = 0; i < times; i++) conflicts.write({ address: `192.0.2.${i}` }, 'conflict')
  }
  claim(200)
  clock.advance(1000)
  claim(1)
  clock.advance(1000)
  const lines = log.lines.map(({ fields }) => fields)
  expect(lines).toHaveLength(12)
  expect(lines[9]).toMatchObject({ address: '192.0.2.9' })
  expect(lines[10]).toMatchObject({ addresses: 190 })
  expect(lines[11]).toMatchObject({ address: '192.0.2.0' })
})
