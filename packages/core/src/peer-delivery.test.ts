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
    membership: {
      send: (peer, [from, to]) =>
        new Promise(finish => calls.push({ text: `${peer} ${from}>${to}`, finish })),
    },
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

/** A node whose connections hang until the test completes them. Each message has the name of its kind. */
function node() {
  const clock = new FakeClock()
  const calls: { kind: string; finish: (hasArrived: boolean) => void }[] = []
  const membership = {
    send: (_: string, message: Uint8Array) =>
      new Promise<boolean>(finish => calls.push({ kind: new TextDecoder().decode(message), finish })),
  }
  const send = (
    kind: string,
    count: number,
    { isUrgent = false, shouldRetry = (): boolean => false } = {},
  ) => {
    const delivery = new PeerDelivery({ clock, membership, isUrgent })
    const write = () => new TextEncoder().encode(kind)
    for (let i = 0; i < count; i++) delivery.enqueue({ to: `peer-${i}`, write, shouldRetry })
    return delivery
  }
  return { clock, calls, send, kinds: () => calls.map(({ kind }) => kind) }
}

it('sends an urgent message at once while bulk reports and another urgent kind hang', () => {
  const { send, kinds } = node()
  send('outcomes', 40)
  send('faults', 40)
  send('buckets', 40, { isUrgent: true })
  send('released', 8, { isUrgent: true })
  expect(kinds()).toEqual(['outcomes', 'buckets', 'released'].flatMap(kind => Array(8).fill(kind)))
})

it('has one limit for the node, and gives a free connection to an urgent message first', async () => {
  const { clock, calls, send, kinds } = node()
  send('outcomes', 40)
  for (const kind of ['buckets', 'released', 'uptime']) send(kind, 8, { isUrgent: true })
  expect(calls).toHaveLength(24)
  calls[0]?.finish(true)
  await clock.run(1)
  expect(kinds().slice(24)).toEqual(['uptime'])
})

it('lets two kinds of bulk reports take turns', async () => {
  const { clock, calls, send, kinds } = node()
  send('outcomes', 40)
  send('faults', 40)
  for (const { finish } of calls.slice(0, 4)) finish(true)
  await clock.run(1)
  expect(kinds().slice(8)).toEqual(['outcomes', 'faults', 'outcomes', 'faults'])
})

it('passes the connections of a closed delivery on', () => {
  const { send, kinds } = node()
  const outcomes = send('outcomes', 40)
  send('faults', 1)
  outcomes[Symbol.dispose]()
  expect(kinds().slice(8)).toEqual(['faults'])
})

it('retries a single message for as long as its sender wants', async () => {
  const { clock, calls, send } = node()
  send('released', 1, { shouldRetry: () => calls.length < 2 })
  for (const attempt of [0, 1]) {
    calls[attempt]?.finish(false)
    await clock.run(1500)
  }
  expect(calls).toHaveLength(2)
})
