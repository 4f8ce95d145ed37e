import { FakeClock, RecordingMetrics, settle } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { defaultEventCorrelator } from './event-correlator.ts'
import { EventRecorder } from './event-recorder.ts'

it('queues unwritable events up to its capacity, and drops and counts the rest', async () => {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const metrics = new RecordingMetrics()
  const recorder = new EventRecorder({
    client: new Client({ transport: peer, clock }),
    clock,
    random: () => 0,
    metrics,
    component: 'test',
    capacity: 100,
    book: { ...defaultEventCorrelator, totalBurst: 10_000 },
  })
  for (let i = 0; i < 500; i++) {
    const about = { apiVersion: 'v1', kind: 'Service', namespace: 'a', name: `s${i}` }
    recorder.record({ about, type: 'Normal', reason: 'x', message: 'y' })
  }
  expect(recorder.status().pending).toBe(100)
  expect(metrics.value('carillon_k8s_events_dropped_total')).toBe(400)
  await settle()
  for (const request of peer.pending.splice(0)) await request.break('ECONNREFUSED')
  for (let minute = 0; minute < 10; minute++) {
    await clock.advanceAsync(60_000)
    for (const request of peer.pending.splice(0)) await request.break('ECONNREFUSED')
  }
  // One attempt at a time.
  expect(peer.log.length).toBeLessThan(50)
  expect(recorder.status()).toMatchObject({ pending: 100, failing: { error: { code: 'API_UNREACHABLE' } } })
  await recorder[Symbol.asyncDispose]()
  expect(clock.pending).toBe(0)
})

it('drops an event in a terminating namespace, and writes the other events', async () => {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const recorder = new EventRecorder({
    client: new Client({ transport: peer, clock }),
    clock,
    random: () => 0,
    component: 'test',
  })
  const record = (namespace: string): void => {
    const about = { apiVersion: 'v1', kind: 'Service', namespace, name: 'web' }
    recorder.record({ about, type: 'Normal', reason: 'x', message: 'y' })
  }
  record('leaving')
  const because =
    'events "web.1" is forbidden: unable to create new content in namespace leaving because it is being terminated'
  await (await peer.next('/leaving/')).refuse(403, 'Forbidden', because, {
    causes: [{ reason: 'NamespaceTerminating', message: 'namespace leaving is being terminated' }],
  })
  expect(recorder.status()).toEqual({ writer: 'events', pending: 0 })
  record('default')
  await (await peer.next('/default/')).reply(201, { metadata: { name: 'web.2', namespace: 'default' } })
  await recorder.idle()
  expect(peer.log).toHaveLength(2)
  await recorder[Symbol.asyncDispose]()
})
