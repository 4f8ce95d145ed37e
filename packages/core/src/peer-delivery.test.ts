import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { PeerDelivery } from './peer-delivery.ts'

/** Delivers a version number. `calls` has each message, with the function that completes it. */
function deliveryTo(names: readonly string[]) {
  const clock = new FakeClock()
  const own = { version: 1 }
  const calls: { text: string; finish: (hasArrived: boolean) => void }[] = []
  const delivery = new PeerDelivery<number>({
    clock,
    next: (_, { state = 0 }) =>
      state === own.version ? undefined : { message: Uint8Array.of(state, own.version), state: own.version },
    send: (peer, [from, to]) => new Promise(finish => calls.push({ text: `${peer} ${from}>${to}`, finish })),
  })
  delivery.setPeers(new Set(names))
  delivery.flush()
  return { clock, own, calls, delivery, sent: () => calls.map(({ text }) => text) }
}

it('opens eight connections at a time, and does not wait long for a peer that hangs', async () => {
  const { clock, calls } = deliveryTo([...'abcdefghijklmnopqrst'])
  expect(calls).toHaveLength(8)
  calls[0]?.finish(true)
  await clock.run(1)
  expect(calls).toHaveLength(9)
  await clock.run(260)
  expect(calls).toHaveLength(17)
})

it('batches the changes that occur while a message is in flight', async () => {
  const { clock, own, calls, delivery, sent } = deliveryTo(['a'])
  for (const version of [2, 3]) {
    own.version = version
    delivery.flush()
  }
  calls[0]?.finish(true)
  await clock.run(1)
  expect(sent()).toEqual(['a 0>1', 'a 1>3'])
})

it('sends everything again after a failure, but not to a peer that has left', async () => {
  const { clock, calls, delivery, sent } = deliveryTo(['a', 'b'])
  delivery.setPeers(new Set(['a']))
  for (const { finish } of calls) finish(false)
  await clock.run(5000)
  expect(sent()).toEqual(['a 0>1', 'b 0>1', 'a 0>1'])
})
