import { randomBytes } from 'node:crypto'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { markUrgent } from '@carillon/runtime/unstable'
import { expect, it, onTestFinished } from 'vitest'
import { Gossip } from './gossip.ts'

async function cluster() {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const warnings: string[] = []
  const arrived: string[] = []
  const log = {
    debug() {},
    info() {},
    error() {},
    warn: (...all: unknown[]) => void warnings.push(JSON.stringify(all)),
  }
  async function start(name: string, host: number) {
    const address = `10.0.0.${host}`
    const options = { name, bind: { address, port: 7946 }, join: ['10.0.0.1'], clock, log }
    const gossip = await Gossip.create({
      ...options,
      network: network.host(name, address),
      random: seededRandom(host),
    })
    gossip.receive(bytes => arrived.push(Buffer.from(bytes.subarray(0, 20)).toString()))
    onTestFinished(async () => await gossip[Symbol.asyncDispose]())
    return gossip
  }
  const a = await start('a', 1)
  const b = await start('b', 2)
  await start('c', 3)
  await clock.run(2000)
  async function within<T>(ms: number, work: Promise<T>) {
    await clock.run(ms)
    return Promise.race([work, 'pending'])
  }
  const burst = (count: number, write = (i: number): Uint8Array => Buffer.from(String(i))) =>
    Promise.all(Array.from({ length: count }, (_, i) => a.send('b', write(i))))
  return { a, b, network, warnings, arrived, within, burst }
}

it('delivers a burst, which neither an urgent message nor another member waits for', async () => {
  const { a, arrived, within, burst } = await cluster()
  const results = burst(500)
  void a.send('b', markUrgent(Buffer.from('urgent')))
  void a.send('c', Buffer.from('other'))
  expect(await within(1000, results)).toEqual(Array(500).fill(true))
  expect(new Set(arrived).size).toBe(502)
  expect(arrived.slice(0, 20)).toEqual(expect.arrayContaining(['urgent', 'other']))
})

it('confirms exactly the messages that an overloaded receiver takes', async () => {
  const { arrived, within, burst } = await cluster()
  const results = burst(1100, i => markUrgent(Buffer.from(String(i))))
  await within(1000, results)
  expect(arrived).toHaveLength(32 + 1024)
  expect((await results).flatMap((isTaken, i) => (isTaken ? String(i) : [])).sort()).toEqual(arrived.sort())
})

it('fails a whole burst to an unreachable member after one timeout', async () => {
  const { network, within, burst } = await cluster()
  network.partition(['b'])
  expect(await within(11_000, burst(500))).toEqual(Array(500).fill(false))
})

it('serves a healthy member during a burst to an unreachable one', async () => {
  const { a, network, within, burst } = await cluster()
  network.partition(['b'])
  void burst(500)
  const healthy = Promise.all(Array.from({ length: 20 }, () => a.send('c', Buffer.from('x'))))
  expect(await within(150, healthy)).toEqual(Array(20).fill(true))
})

it('sends the queue before it closes, with the bytes as they were', async () => {
  const { a, arrived, within, burst } = await cluster()
  const buffer = Buffer.alloc(1)
  void burst(100, i => buffer.fill(i))
  await within(1000, a.close())
  expect(new Set(arrived).size).toBe(100)
})

it.each(['send', 'tell'] as const)(
  '%s reaches an observer, but reports a member that has left',
  async call => {
    const { a, b, warnings, arrived, within } = await cluster()
    await within(5000, Promise.resolve(b.takePart(false)))
    expect(await within(100, a[call]('b', Buffer.from('first')))).toBe(true)
    await within(1000, Promise.resolve(b.takePart(true)))
    await within(1500, b.close())
    expect(await within(100, a[call]('b', Buffer.from('second')))).toBe(false)
    expect(arrived).toEqual(['first'])
    expect(warnings).toEqual([expect.stringContaining('the member has left')])
  },
)

it('reports a datagram that is too large', async () => {
  const { a, warnings } = await cluster()
  expect(await a.tell('b', randomBytes(70_000))).toBe(false)
  expect(await a.tell('b', new Uint8Array(300_000))).toBe(false)
  expect(warnings).toEqual([expect.stringContaining('too large for a datagram')])
})
