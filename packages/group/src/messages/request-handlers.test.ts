import { AsyncLocalStorage } from 'node:async_hooks'
import { CarillonError } from '@carillon/runtime'
import { expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { MemoryGroups } from '../test-support/memory-groups.ts'
import type { ContextPropagation } from './tracing.ts'

async function pair(): Promise<[MemoryGroups, Group, Group]> {
  const cluster = new MemoryGroups()
  return [cluster, ...((await cluster.joinAll(2)) as [Group, Group])]
}

const codeOf = (request: Promise<unknown>): Promise<unknown> => request.catch(({ code }) => code)

it('routes requests by name, alongside the unnamed handler, and holds each until its handler is set', async () => {
  const [cluster, a, b] = await pair()
  const responses = Promise.all([
    a.request('n2', 'upper', 'a'),
    a.request('n2', 'twice', 'a'),
    a.ask('n2', 'a'),
  ])
  await cluster.clock.advanceAsync(300)
  b.answer((_, from) => from)
  b.handle('upper', text => String(text).toUpperCase())
  await cluster.clock.advanceAsync(300)
  b.handle('twice', text => String(text).repeat(2))
  expect(await cluster.run(responses)).toEqual(['A', 'aa', 'n1'])
})

it('fails a request without a handler before its timeout, and immediately five seconds after join', async () => {
  const [cluster, a] = await pair()
  expect(await cluster.run(codeOf(a.ask('n2', 1, { timeoutMs: 500 })))).toBe('ANSWER_FAILED')
  expect(await cluster.run(codeOf(a.ask('n2', 1, { timeoutMs: Number.POSITIVE_INFINITY })))).toBe(
    'ANSWER_FAILED',
  )
  const since = cluster.clock.now()
  await expect(cluster.run(a.request('n2', 'size', 1))).rejects.toThrow('call group.handle("size", …)')
  expect(cluster.clock.now() - since).toBeLessThan(50)
})

it('holds up to 8 MB of requests for as long as the member is not ready', async () => {
  const cluster = new MemoryGroups()
  const group = await cluster.join('n1', { ready: false })
  const options = { timeoutMs: 60_000 }
  const held = [
    group.request('n1', 'never', 1, options),
    group.ask('n1', 'x'.repeat(8_000_000), options),
  ].map(codeOf)
  expect(await cluster.run(codeOf(group.ask('n1', 1, options)))).toBe('ANSWER_FAILED')
  await cluster.clock.advanceAsync(10_000)
  group.answer((text: string) => text.length)
  await group.setReady(true)
  expect(await cluster.run(Promise.all(held))).toEqual(['ANSWER_FAILED', 8_000_000])
  expect(cluster.clock.now()).toBeLessThan(15_000)
})

it("reports the name, code and details of the handler's error", async () => {
  const [cluster, a, b] = await pair()
  b.answer(() => {
    throw new CarillonError('SOLD_OUT', 'no pears', { item: 'pear', count: 1n as never })
  })
  const error = await cluster.run(a.ask('n2', 1).catch(error => error))
  expect(error).toMatchObject({ code: 'ANSWER_FAILED', details: { member: 'n2', code: 'SOLD_OUT' } })
  expect((error as Error).cause).toMatchObject({
    name: 'CarillonError',
    message: 'no pears',
    code: 'SOLD_OUT',
    details: { item: 'pear' },
  })
})

it('collects the responses of all members, and reports each member without one', async () => {
  const cluster = new MemoryGroups()
  const groups = (await cluster.joinAll(4)) as [Group, Group, Group, Group]
  for (const group of groups) group.handle('name', () => group.name)
  groups[2].handle('name', () => Promise.reject(new Error('no disk')))
  groups[3].handle('name', () => new Promise(() => {}))
  const { responses, errors } = await cluster.run(groups[0].requestAll('name', undefined, { timeoutMs: 200 }))
  expect(Object.fromEntries(responses)).toEqual({ n1: 'n1', n2: 'n2' })
  expect([...errors].map(([name, { code }]) => `${name} ${code}`)).toEqual([
    'n3 ANSWER_FAILED',
    'n4 NO_ANSWER',
  ])
  const abort = new AbortController()
  const aborted = groups[0].requestAll('name', undefined, { signal: abort.signal })
  abort.abort(new Error('cancelled'))
  await expect(aborted).rejects.toThrow('cancelled')
})

it("runs listeners and handlers in the sender's trace context, also after buffering", async () => {
  const storage = new AsyncLocalStorage<string | undefined>()
  const propagation: ContextPropagation = {
    inject: headers => Object.assign(headers, storage.getStore() && { traceparent: storage.getStore() }),
    run: ({ traceparent }, handler) => storage.run(traceparent, handler),
  }
  const cluster = new MemoryGroups()
  const [a, b] = (await cluster.joinAll(2, { propagation })) as [Group, Group]
  const responses = Promise.all([storage.run('request', () => a.ask('n2', 1)), a.ask('n2', 1)])
  await cluster.run(storage.run('message', () => a.send('n2', 1)))
  const contexts: unknown[] = []
  storage.run('setup', () => {
    b.on('message', () => contexts.push(storage.getStore()))
    b.answer(() => Promise.resolve().then(() => storage.getStore()))
  })
  expect([await cluster.run(responses), contexts]).toEqual([['request', undefined], ['message']])
  storage.disable()
})

it('responds although the propagation hooks throw', async () => {
  const fail = (): never => {
    throw new Error('broken hook')
  }
  const cluster = new MemoryGroups()
  const group = await cluster.join('n1', { propagation: { inject: fail, run: fail } })
  group.answer(() => 'response')
  expect(await cluster.run(group.ask('n1', 1))).toBe('response')
  expect(cluster.log.lines.filter(({ level }) => level === 'error')).toHaveLength(2)
})
