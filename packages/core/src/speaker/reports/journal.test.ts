import { noMetrics } from '@carillon/runtime'
import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import type { SpeakerOptions } from '../options.ts'
import { Journal } from './journal.ts'

it('keeps the moves of one plan as one entry, even if reporting them takes a second', async () => {
  const clock = new FakeClock()
  const options: Partial<SpeakerOptions> = {
    node: 'a',
    clock,
    log: new RecordingLogger(),
    metrics: noMetrics,
  }
  const journal = new Journal(options as SpeakerOptions, clock.date(), new EventEmitter())
  for (let i = 0; i < 50; i++) {
    journal.report({ type: 'ownerChanged', message: '', address: `10.0.0.${i}`, from: 'b', to: 'a' })
    await clock.run(20)
  }
  journal.flush()
  expect(journal.history.list()).toMatchObject([{ count: 50, message: '50 VIPs: b -> a' }])
})
