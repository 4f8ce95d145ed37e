import { MessageChannel } from 'node:worker_threads'
import { describe, expect, test } from 'vitest'
import { CarillonError } from '../errors.ts'
import { Channel, refuseChannel } from './channel.ts'

interface Far {
  double(number: number): Promise<number>
  note(text: string): void
  refuse(): void
  never(): Promise<void>
}

/** Creates both ends of a channel, and records the calls that the far end receives. */
function connected(events: ConstructorParameters<typeof Channel>[2] = {}) {
  const { port1, port2 } = new MessageChannel()
  const notes: string[] = []
  const far = new Channel<object>(port2, {
    double: async (number: number) => 2 * number,
    note: (text: string) => notes.push(text),
    refuse: () => {
      throw new CarillonError('BAD_ADDRESS', 'no address', { address: 'x' })
    },
    never: () => new Promise(() => {}),
  })
  return { near: new Channel<Far>(port1, {}, events), far, notes }
}

describe('Channel', () => {
  test('responds to requests, and delivers notifications in order', async () => {
    const { near, notes } = connected()
    near.tell('note', 'first')
    near.tell('note', 'second')
    expect(await near.ask('double', 21)).toBe(42)
    expect(notes).toEqual(['first', 'second'])
    near.close()
  })

  test('passes errors on with code and details', async () => {
    const { near } = connected()
    await expect(near.ask('refuse')).rejects.toMatchObject({
      name: 'CarillonError',
      code: 'BAD_ADDRESS',
      message: 'no address',
      details: { address: 'x' },
    })
    near.close()
  })

  test('reports an error in a notification handler, and keeps working', async () => {
    const failures: Error[] = []
    const { near } = connected({ failed: error => failures.push(error) })
    near.tell('refuse')
    expect(await near.ask('double', 1)).toBe(2)
    expect(failures).toMatchObject([{ code: 'BAD_ADDRESS' }])
    near.close()
  })

  test('rejects pending requests and reports the closure when the other end closes', async () => {
    let closed = 0
    const { near, far } = connected({ closed: () => closed++ })
    const question = near.ask('never')
    far.close()
    await expect(question).rejects.toMatchObject({ code: 'THREAD_ENDED' })
    expect(closed).toBe(1)
    await expect(near.ask('double', 1)).rejects.toMatchObject({ code: 'THREAD_ENDED' })
  })
})

test('a refused channel fails its requests with the cause', async () => {
  const { port1, port2 } = new MessageChannel()
  const request = new Channel<Far>(port1, {}).ask('never')
  refuseChannel(port2, Object.assign(new Error('no such module'), { code: 'ERR_MODULE_NOT_FOUND' }))
  await expect(request).rejects.toMatchObject({
    code: 'THREAD_ENDED',
    message: 'the worker thread has exited: no such module',
    cause: { code: 'ERR_MODULE_NOT_FOUND' },
  })
})
