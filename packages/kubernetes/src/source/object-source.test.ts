import type { CarillonError } from '@carillon/runtime'
import { FakeClock, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { ObjectSource, type ObjectSourceOptions } from './object-source.ts'

interface Widget extends KubeObject {
  readonly spec: { readonly size: number }
}

const widgets: ResourceType = {
  group: 'example.org',
  version: 'v1',
  plural: 'widgets',
  kind: 'Widget',
  namespaced: true,
}

const widget = (name: string, version: string, size = 1): Widget => ({
  metadata: { name, namespace: 'default', uid: name, resourceVersion: version },
  spec: { size },
})

function setUp(options: Partial<ObjectSourceOptions> = {}) {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const source = new ObjectSource<Widget>({
    client: new Client({ transport: peer, clock }),
    type: widgets,
    clock,
    random: () => 0,
    ...options,
  })
  const changes: string[] = []
  const failures: CarillonError[] = []
  const sizes = (objects: readonly Widget[]): string =>
    objects.map(({ metadata: { name }, spec }) => `${name}=${spec.size}`).join(' ')
  source.events.on('objects:changed', objects => changes.push(sizes(objects)))
  source.events.on('source:failed', error => failures.push(error))
  return { peer, clock, source, changes, failures, sizes }
}

describe('ObjectSource', () => {
  it('starts with all objects, and reports every change once', async () => {
    const { peer, clock, source, changes, sizes } = setUp()
    const started = source.start()
    const list = await peer.next('/widgets')
    expect(list.path).toBe('/apis/example.org/v1/widgets')
    await list.list('10', [widget('b', '2'), widget('a', '1')])
    expect(sizes(await started)).toBe('a=1 b=1')
    const watch = await peer.next('/widgets?watch')
    await watch.open()
    await watch.sendEvents({ type: 'ADDED', object: widget('c', '11') })
    await watch.sendEvents(
      { type: 'MODIFIED', object: widget('a', '12', 5) },
      { type: 'DELETED', object: widget('b', '13') },
    )
    await clock.advanceAsync(0)
    expect(changes).toEqual(['a=5 c=1'])
    expect(source.current()).toBe(source.current())
    expect(sizes(source.current())).toBe('a=5 c=1')
  })

  it('keeps its objects during an outage, and reports nothing if they are unchanged afterwards', async () => {
    const { peer, clock, source, changes, failures, sizes } = setUp()
    const started = source.start()
    await (await peer.next('/widgets')).list('10', [widget('a', '1')])
    const before = await started
    const watch = await peer.next('/widgets?watch')
    await watch.open()
    await watch.sendEvents({
      type: 'ERROR',
      object: { kind: 'Status', code: 410, reason: 'Expired', metadata: {} },
    })
    await (await peer.next('/widgets')).break('ECONNREFUSED')
    await clock.advanceAsync(30_000)
    await (await peer.next('/widgets')).break('ECONNREFUSED')
    expect(failures.map(({ code }) => code)).toEqual(['API_UNREACHABLE'])
    expect(source.current()).toBe(before)
    await clock.advanceAsync(30_000)
    await (await peer.next('/widgets')).list('20', [widget('a', '1')])
    await clock.advanceAsync(0)
    expect(changes).toEqual([])
    expect(sizes(source.current())).toBe('a=1')
  })

  it('waits for a missing CRD, and reports that', async () => {
    const { peer, clock, source, failures, sizes } = setUp()
    const started = source.start()
    await (await peer.next('/widgets')).refuse(404, 'NotFound', 'no such resource')
    expect(failures[0]?.message).toContain('widgets.example.org')
    await clock.advanceAsync(30_000)
    await (await peer.next('/widgets')).list('1', [widget('a', '1')])
    expect(sizes(await started)).toBe('a=1')
  })

  it('rejects pending calls when it is closed', async () => {
    const { peer, source } = setUp()
    const started = source.start().catch((error: CarillonError) => error.code)
    await peer.next('/widgets')
    await source[Symbol.asyncDispose]()
    await source[Symbol.asyncDispose]()
    expect(await started).toBe('API_CANCELLED')
    await settle()
    expect(peer.pending).toHaveLength(0)
  })

  it('lists again on refresh', async () => {
    const { peer, source, sizes } = setUp()
    const started = source.start()
    await (await peer.next('/widgets')).list('10', [widget('a', '1')])
    await started
    await (await peer.next('/widgets?watch')).open()
    const refreshed = source.refresh()
    await (await peer.next('/widgets?limit')).list('12', [widget('a', '1'), widget('b', '11')])
    expect(sizes(await refreshed)).toBe('a=1 b=1')
  })

  it('applies a transform, reports only changes of its result, and optionally paginates', async () => {
    const { peer, clock, source, changes, sizes } = setUp({
      paged: true,
      transform: object => {
        const { metadata, spec } = object as Widget
        return spec.size > 1 ? { metadata: { name: metadata.name ?? '' }, spec } : undefined
      },
    })
    const started = source.start()
    const first = await peer.next('/widgets?limit')
    await first.reply(200, {
      metadata: { resourceVersion: '10', continue: 'x' },
      items: [widget('a', '1', 5)],
    })
    await (await peer.next('continue=x')).list('10', [widget('b', '2'), widget('c', '3', 7)])
    expect(sizes(await started)).toBe('a=5 c=7')
    const watch = await peer.next('/widgets?watch')
    await watch.open()
    await watch.sendEvents({ type: 'MODIFIED', object: widget('a', '11', 5) })
    await clock.advanceAsync(0)
    expect(changes).toEqual([])
    await watch.sendEvents(
      { type: 'MODIFIED', object: widget('a', '12', 1) },
      { type: 'MODIFIED', object: widget('b', '13', 2) },
    )
    await clock.advanceAsync(0)
    expect(changes).toEqual(['b=2 c=7'])
  })

  it('requests only metadata, in lists and in the watch', async () => {
    const { peer, source } = setUp({ select: { metadataOnly: true } })
    void source.start()
    const list = await peer.next('/widgets')
    expect(list.headers.accept).toContain('as=PartialObjectMetadataList;')
    await list.list('10', [])
    expect((await peer.next('/widgets?watch')).headers.accept).toContain('as=PartialObjectMetadata;')
  })
})
