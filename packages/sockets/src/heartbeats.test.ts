import type { Datagrams, Heartbeats } from '@carillon/runtime'
import { expect, test } from 'vitest'
import { systemNetwork } from './network.ts'

const bytes = new TextEncoder().encode('heartbeat')

const between = (to: Datagrams): Heartbeats => ({
  intervalMs: 10,
  dueMs: 0,
  bytes,
  to: [to.local],
  from: [{ at: to.local, bytes, heardMs: 0 }],
  silenceMs: 200,
  lateMs: 10_000,
})

test.each(['127.0.0.1', '::1'])(
  'a socket sends and counts heartbeats natively, delivers other datagrams, and reports silence: %s',
  async address => {
    const network = systemNetwork()
    await using one = await network.datagrams({ address, port: 0 })
    await using other = await network.datagrams({ address, port: 0 })
    const received: string[] = []
    other.receive(() => {})
    const message = new Promise<void>(resolve => {
      one.receive((_, data) => {
        received.push(new TextDecoder().decode(data))
        resolve()
      })
    })
    const far = other.heartbeats?.(between(one), () => {})
    const ended = new Promise<void>(resolve => {
      const near = one.heartbeats?.(between(other), resolve)
      void expect
        .poll(() => near?.seen().heard[0]?.count ?? 0)
        .toBeGreaterThan(2)
        .then(() => {
          other.send(one.local, new TextEncoder().encode('news'))
          far?.stop()
        })
    })
    await Promise.all([message, ended])
    expect(received).toEqual(['news'])
    expect(far?.seen().sent).toBeGreaterThan(2)
  },
)

test('heartbeats continue while JavaScript blocks the event loop, until the watchdog stops them', async () => {
  const network = systemNetwork()
  await using one = await network.datagrams({ address: '127.0.0.1', port: 0 })
  await using other = await network.datagrams({ address: '127.0.0.1', port: 0 })
  for (const socket of [one, other]) socket.receive(() => {})
  other.heartbeats?.(between(one), () => {})
  const ended = new Promise<void>(resolve => {
    const running = one.heartbeats?.(between(other), resolve)
    const heard = (): number => running?.seen().heard[0]?.count ?? 0
    const until = (isMet: () => boolean): void => {
      for (const from = performance.now(); !isMet();) expect(performance.now() - from).toBeLessThan(20_000)
    }
    until(() => heard() > 10)
    other.send(one.local, new TextEncoder().encode('news'))
    until(() => (running?.seen().ranMs ?? 0) > 200)
    expect(running?.seen().sent).toBeGreaterThan(10)
  })
  await ended
})

test('heartbeats continue after a peer falls silent, until the blocked event loop takes over', async () => {
  const network = systemNetwork()
  await using one = await network.datagrams({ address: '127.0.0.1', port: 0 })
  await using silent = await network.datagrams({ address: '127.0.0.1', port: 0 })
  for (const socket of [one, silent]) socket.receive(() => {})
  await new Promise<void>(resolve => {
    const running = one.heartbeats?.({ ...between(silent), silenceMs: 1 }, resolve)
    for (const from = performance.now(); (running?.seen().sent ?? 0) < 5;)
      expect(performance.now() - from).toBeLessThan(20_000)
  })
})
