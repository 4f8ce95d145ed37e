import { getEventListeners } from 'node:events'
import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { describe, expect, it, vi } from 'vitest'
import { Client } from '../client/client.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { type StatusObject, StatusObjects } from './status-objects.ts'

const withStatus = (word: string): ReadonlyMap<string, StatusObject> =>
  new Map([['x', { labels: { a: 'b' }, status: () => ({ word }) }]])

const object = (version: string, word?: string): object => ({
  metadata: { name: 'x', namespace: 'n', uid: 'u', resourceVersion: version, labels: { a: 'b' } },
  ...(word === undefined ? {} : { status: { word } }),
})

function setUp() {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const client = new Client({ transport: peer, clock })
  const log = new RecordingLogger()
  const objects = new StatusObjects(
    { client, clock, log, random: () => 0, namespace: 'n' },
    { type: resourceTypes.serviceL2Statuses, name: 'test', labelSelector: 'a=b' },
  )
  return { peer, clock, log, objects }
}

/** A writer that has written one object with the status `a`. */
async function written() {
  const parts = setUp()
  parts.objects.reconcile(withStatus('a'))
  await (await parts.peer.next('servicel2statuses?')).list('1', [])
  const watch = await parts.peer.next('watch=true')
  await watch.open()
  await (await parts.peer.next()).reply(201, object('2'))
  await (await parts.peer.next('x/status')).reply(200, object('3', 'a'))
  await parts.objects.idle()
  return { ...parts, watch }
}

describe('StatusObjects', () => {
  it('writes the last desired status, even if it equals the status before a write in flight', async () => {
    const { peer, objects } = await written()
    objects.reconcile(withStatus('b'))
    const first = await peer.next('x/status')
    objects.reconcile(withStatus('a'))
    await first.reply(200, object('4', 'b'))
    const second = await peer.next('x/status')
    expect(second.body).toMatchObject({ status: { word: 'a' } })
    await second.reply(200, object('5', 'a'))
    await objects.idle()
    expect(peer.pending).toEqual([])
  })

  it('recreates an object that is removed and immediately desired again', async () => {
    const { peer, objects } = await written()
    objects.reconcile(new Map())
    const removal = await peer.next()
    expect(removal.method).toBe('DELETE')
    objects.reconcile(withStatus('a'))
    await removal.reply(200, { kind: 'Status', metadata: {}, status: 'Success' })
    const again = await peer.next()
    expect(again.method).toBe('POST')
    await again.reply(201, object('8'))
    await (await peer.next('x/status')).reply(200, object('9', 'a'))
    await objects.idle()
  })

  it('does not keep listing while no object exists and none is desired', async () => {
    const { peer, clock, objects } = setUp()
    objects.reconcile(new Map())
    await (await peer.next('servicel2statuses?')).list('1', [])
    await objects.idle()
    for (let i = 0; i < 10; i++) {
      objects.reconcile(new Map())
      await clock.advanceAsync(5000)
    }
    expect(peer.log.filter(one => !one.includes('watch=true'))).toHaveLength(1)
    // Listing resumes once there is something to write.
    objects.reconcile(withStatus('a'))
    await (await peer.next('resourceVersion=0')).list('1', [])
    expect(peer.log.at(-1)).toMatch(/^POST /)
  })

  it('eventually deletes an object after an outage, whatever was desired in between', async () => {
    const { peer, clock, objects } = await written()
    objects.reconcile(new Map())
    await (await peer.next()).break()
    objects.reconcile(withStatus('a'))
    objects.reconcile(new Map())
    await clock.advanceAsync(1000)
    const removal = await peer.next('/x')
    expect(removal.method).toBe('DELETE')
    await removal.reply(200, { kind: 'Status', metadata: {}, status: 'Success' })
    await objects.idle()
  })

  it('does not recreate an object that is missing from an older list', async () => {
    const { peer, clock, objects, watch } = await written()
    await watch.sendEvents({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } })
    await clock.advanceAsync(1000)
    const list = await peer.next('servicel2statuses?')
    objects.reconcile(new Map([...withStatus('a'), ['y', { labels: {}, status: () => ({ word: 'y' }) }]]))
    const y = { name: 'y', namespace: 'n', uid: 'v' }
    await (await peer.next()).reply(201, { metadata: { ...y, resourceVersion: '11' } })
    await (await peer.next('y/status')).reply(200, {
      metadata: { ...y, resourceVersion: '12' },
      status: { word: 'y' },
    })
    await list.list('10', [object('3', 'a')])
    await (await peer.next('watch=true')).open()
    await clock.advanceAsync(1000)
    await objects.idle()
    expect(peer.pending).toEqual([])
  })

  it('recreates objects after a restore from a backup with older versions', async () => {
    const { peer, clock, objects, watch } = await written()
    await watch.sendEvents({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } })
    await clock.advanceAsync(1000)
    await (await peer.next('servicel2statuses?')).list('1', [])
    await clock.advanceAsync(1000)
    const creation = await peer.next('servicel2statuses')
    expect([creation.method, creation.query.get('watch')]).toEqual(['GET', 'true'])
    expect((await peer.next()).method).toBe('POST')
    await objects[Symbol.asyncDispose]()
  })

  it('repairs objects that were changed or deleted externally', async () => {
    const { peer, clock, objects, watch } = await written()
    // The watch event for the writer's own write changes nothing.
    await watch.sendEvents({ type: 'MODIFIED', object: object('3', 'a') })
    await clock.advanceAsync(1000)
    expect(peer.pending).toEqual([])
    await watch.sendEvents({ type: 'MODIFIED', object: object('4', 'b') })
    await clock.advanceAsync(1000)
    const repair = await peer.next('x/status')
    expect(repair.body).toMatchObject({ metadata: { resourceVersion: '4' }, status: { word: 'a' } })
    await repair.reply(200, object('5', 'a'))
    await watch.sendEvents({ type: 'DELETED', object: object('6', 'a') })
    await clock.advanceAsync(1000)
    const creation = await peer.next()
    expect(creation.method).toBe('POST')
    await creation.reply(201, object('7'))
    await (await peer.next('x/status')).reply(200, object('8', 'a'))
    await objects.idle()
  })

  it('polls if the account may not watch', async () => {
    const { peer, clock, objects } = setUp()
    objects.reconcile(withStatus('a'))
    await (await peer.next()).list('1', [object('3', 'a')])
    await (await peer.next('watch=true')).refuse(403, 'Forbidden')
    await objects.idle()
    await clock.advanceAsync(45_000)
    await (await peer.next()).list('4', [])
    await clock.advanceAsync(1000)
    expect((await peer.next('servicel2statuses')).query.get('watch')).toBe('true')
    expect((await peer.next()).method).toBe('POST')
  })

  it('sends no request between hold and resume', async () => {
    const { peer, clock, objects, watch } = await written()
    objects.hold()
    expect(watch.cancelled).toBe(true)
    await clock.advanceAsync(600_000)
    expect(peer.pending).toEqual([])
    objects.resume()
    await (await peer.next()).list('9', [])
    await (await peer.next('watch=true')).open()
    expect((await peer.next()).method).toBe('POST')
  })

  it('honours Retry-After, and warns if the throttling continues', async () => {
    const { peer, clock, log, objects } = setUp()
    const refuse = async (): Promise<void> =>
      (await peer.next('servicel2statuses?')).reply(429, '', { 'retry-after': '1' })
    const warnings = (): readonly object[] =>
      log.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields)
    objects.reconcile(withStatus('a'))
    await refuse()
    expect(warnings()).toEqual([])
    await clock.advanceAsync(1500)
    await refuse()
    expect(warnings()).toMatchObject([{ code: 'API_BUSY' }])
  })

  it('leaks no abort listener when lists fail', async () => {
    const added = vi.spyOn(EventTarget.prototype, 'addEventListener')
    const { peer, clock, objects } = setUp()
    objects.reconcile(withStatus('a'))
    for (let i = 0; i < 3; i++) {
      await (await peer.next('servicel2statuses?')).reply(404, '404 page not found')
      await clock.advanceAsync(60_000)
    }
    const left = added.mock.contexts.map(one => getEventListeners(one as EventTarget, 'abort').length)
    added.mockRestore()
    // The listener of the request in flight.
    expect(Math.max(...left)).toBe(1)
    await objects[Symbol.asyncDispose]()
  })

  it('rereads an externally changed object before writing it again', async () => {
    const { peer, clock, objects } = await written()
    objects.reconcile(withStatus('b'))
    await (await peer.next('x/status')).refuse(409, 'Conflict')
    await (await peer.next('/x')).reply(200, object('7', 'c'))
    await clock.advanceAsync(100)
    const again = await peer.next('x/status')
    expect(again.body).toMatchObject({ status: { word: 'b' } })
    await again.reply(200, object('8', 'b'))
    await objects.idle()
  })

  it('writes the status even if the account may not change the metadata', async () => {
    const { peer, objects } = await written()
    objects.reconcile(new Map([['x', { labels: { a: 'c' }, status: () => ({ word: 'b' }) }]]))
    const metadata = await peer.next('/x')
    expect(metadata.body).toMatchObject({ metadata: { labels: { a: 'c' } } })
    await metadata.refuse(403, 'Forbidden')
    const status = await peer.next('x/status')
    expect(status.body).toMatchObject({ status: { word: 'b' } })
    await status.reply(200, object('4', 'b'))
  })
})
