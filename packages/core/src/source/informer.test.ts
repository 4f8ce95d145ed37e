import { EventEmitter } from 'node:events'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, expectTypeOf, it } from 'vitest'
import { followInformer } from './informer.ts'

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
