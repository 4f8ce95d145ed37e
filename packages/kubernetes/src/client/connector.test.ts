import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { connectDirectly } from './connector.ts'

class Attempt extends EventEmitter {
  destroyed = false
  destroy(): void {
    this.destroyed = true
  }
}

function begin() {
  const clock = new FakeClock()
  const attempts: Attempt[] = []
  const stop = new AbortController()
  const open = (): Socket => {
    const attempt = new Attempt()
    attempts.push(attempt)
    return attempt as unknown as Socket
  }
  const result = connectDirectly(
    open,
    'connect',
    clock,
  )({}, stop.signal).catch((error: Error) => error.message)
  return { clock, attempts, result, stop }
}

it('starts parallel attempts while a connection hangs, and uses the first that succeeds', async () => {
  const { clock, attempts, result } = begin()
  clock.advance(399)
  expect(attempts.length).toBe(1)
  clock.advance(1 + 800)
  expect(attempts.length).toBe(3)
  attempts[1]?.emit('connect')
  attempts[0]?.emit('connect')
  expect(await result).toBe(attempts[1])
  clock.advance(60_000)
  expect(attempts.map(({ destroyed }) => destroyed)).toEqual([true, false, true])
})

it('reports an error immediately unless other attempts are pending', async () => {
  const alone = begin()
  alone.attempts[0]?.emit('error', new Error('refused'))
  expect(await alone.result).toBe('refused')
  const { clock, attempts, result } = begin()
  clock.advance(400)
  attempts[0]?.emit('error', new Error('refused'))
  attempts[1]?.emit('connect')
  expect(await result).toBe(attempts[1])
})

it('fails after the last attempt', async () => {
  const { clock, attempts, result } = begin()
  clock.advance(60_000)
  expect(await result).toBe('connect ETIMEDOUT')
  expect(attempts.every(({ destroyed }) => destroyed)).toBe(true)
})

it('ends all attempts when the signal aborts', async () => {
  const { clock, attempts, result, stop } = begin()
  clock.advance(400)
  stop.abort()
  expect(await result).toBe('aborted')
  expect(attempts.map(({ destroyed }) => destroyed)).toEqual([true, true])
  expect(clock.pending).toBe(0)
})
