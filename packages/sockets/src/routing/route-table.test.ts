import { expect, test } from 'vitest'
import { littleEndian } from '../linux.ts'
import type { Arena, Native, NativeSocket } from '../native.ts'
import { kinds } from '../netlink/message.ts'
import { openRouteTable } from './route-table.ts'

/** A fake kernel that acknowledges every request and records the message types. */
function kernel(): { readonly native: Native; readonly asked: number[] } {
  const asked: number[] = []
  const done = new Uint8Array(20)
  const view = new DataView(done.buffer)
  view.setUint32(0, done.length, littleEndian)
  view.setUint16(4, kinds.done, littleEndian)
  const arena: Arena = {
    slots: 1,
    slotSize: done.length,
    nameSize: 0,
    data: done,
    names: new Uint8Array(0),
    lengths: Int32Array.of(done.length),
    hopLimits: new Int32Array(1),
  }
  class Socket {
    #handle = (_: number): void => {}
    readonly open = (): number => 0
    readonly bind = this.open
    readonly connect = this.open
    readonly setInt = this.open
    readonly getBytes = this.open
    readonly close = (): void => {}
    receive(_: number, handle: (count: number) => void): number {
      this.#handle = handle
      return 0
    }
    send(request: Uint8Array): number {
      asked.push(new DataView(request.buffer).getUint16(4, littleEndian))
      queueMicrotask(() => this.#handle(1))
      return request.length
    }
  }
  return {
    native: { Socket: Socket as unknown as new () => NativeSocket, arena } as unknown as Native,
    asked,
  }
}

const route = (prefix: string, link: number) => ({ prefix, nextHops: [{ address: '10.0.0.2', link }] })

test('reinstalls only the routes of an interface that has changed', async () => {
  const { native, asked } = kernel()
  const watchers = new Set<(link: number) => void>()
  const touch = (link: number): void => {
    for (const touched of watchers) touched(link)
  }
  const table = await openRouteTable(native, 100, watchers)
  const routes = [route('0.0.0.0/0', 2), route('10.1.0.0/16', 3)]
  await table.set(routes)
  asked.length = 0
  await table.set(routes)
  touch(4)
  await table.set(routes)
  expect(asked).toEqual([])
  touch(3)
  await table.set(routes)
  expect(asked).toEqual([kinds.newRoute])
  const putting = table.set([...routes, route('10.2.0.0/16', 4)])
  await Promise.resolve()
  touch(4)
  await putting
  asked.length = 0
  await table.set([...routes, route('10.2.0.0/16', 4)])
  expect(asked).toEqual([kinds.newRoute])
  await table[Symbol.asyncDispose]()
  expect(watchers.size).toBe(0)
})

test('restores a route after a change of its interface', async () => {
  const { native, asked } = kernel()
  const watchers = new Set<(link: number) => void>()
  await using table = await openRouteTable(native, 100, watchers)
  await table.set([route('0.0.0.0/0', 2)])
  for (const touched of watchers) touched(2)
  asked.length = 0
  await table.renew?.()
  expect(asked.filter(kind => kind === kinds.newRoute)).toHaveLength(1)
})
