import { EventEmitter } from 'node:events'
import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { expect, expectTypeOf, it, vi } from 'vitest'
import { followInformer } from './informer.ts'
import { informersOf } from './informer-revisions.ts'
import { decodeRevision } from './list-revision.ts'

/** Its list request ends with the first `set`. The tests of the examples use the informers of client-node. */
class Informer<T> extends EventEmitter {
  #objects: readonly T[] = []
  #version = ''
  #listed = (): void => {}
  isRunning = false

  start(): Promise<void> {
    this.isRunning = true
    return new Promise(resolve => {
      this.#listed = resolve
    })
  }

  async stop(): Promise<void> {
    this.isRunning = false
  }

  list = (): readonly T[] => this.#objects
  latestResourceVersion = (): string => this.#version

  set(version: string, ...objects: T[]): void {
    this.#objects = objects
    this.#version = version
    this.#listed()
    this.emit('change')
  }
}

it('joins several informers once all have synced, with the highest revision', async () => {
  const clock = new FakeClock()
  const [names, counts] = [new Informer<string>(), new Informer<number>()]
  const calls: unknown[] = []
  const subscription = followInformer(
    [names, counts],
    ([first, second], { revision }) => {
      expectTypeOf(second).toEqualTypeOf<readonly number[]>()
      calls.push([first, second, revision])
    },
    { clock },
  )
  names.set('9', 'web')
  await clock.run(100)
  expect(calls).toEqual([])
  counts.set('10', 1)
  await subscription.synced
  names.set('11')
  await clock.run(100)
  expect(calls).toEqual([
    [['web'], [1], '10'],
    [[], [1], '11'],
  ])
  await subscription.close()
  expect([names.isRunning, counts.isRunning]).toEqual([false, false])
})

it('names the informer that has failed', async () => {
  const log = new RecordingLogger()
  const warn = vi.spyOn(log, 'warn')
  const clock = new FakeClock()
  const informers = ['/api/v1/nodes', '/api/v1/pods'].map(path => Object.assign(new Informer(), { path }))
  await using subscription = followInformer(informers, () => {}, { clock, log })
  for (const informer of informers) informer.set('1')
  await subscription.synced
  informers[1]?.emit('error', new Error('Forbidden'))
  await clock.run(10)
  expect(warn.mock.calls.map(([fields]) => fields)).toEqual([
    { informer: '/api/v1/pods', reason: 'Forbidden' },
  ])
})

async function follow(...versions: string[]) {
  const clock = new FakeClock()
  const informers = versions.map(() => new Informer<bigint>())
  const subscription = followInformer(informers, () => {}, { clock })
  for (const [i, version] of versions.entries()) informers[i]?.set(version, 1n)
  await subscription.synced
  return subscription
}

const versionsOf = (revision: string) =>
  decodeRevision({ revision, informers: informersOf(revision) })?.informers?.map(({ version }) =>
    String(version),
  )

it('keeps the revision of each informer for a deferred call, unless it is ambiguous', async () => {
  const highest = '18446744073709551615'
  await using first = await follow('7', highest)
  expect(versionsOf(highest)).toEqual(['7', highest])

  await using _second = await follow('8', highest)
  expect(versionsOf(highest)).toBeUndefined()

  await first.close()
  expect(versionsOf(highest)).toEqual(['8', highest])
})

it('encodes the revisions of 100 informers in less than 70 bytes', async () => {
  await using _ = await follow(...Array.from({ length: 100 }, () => '1000000000'))
  expect(informersOf('1000000000')?.length).toBeLessThan(70)
})

it.each(['', 'abcd,abcd', 'abcd1,abc-1', 'abcd1'])(
  'ignores the malformed revisions %j of a peer',
  informers => {
    expect(decodeRevision({ revision: '1', informers })).toEqual({ revision: '1' })
  },
)
