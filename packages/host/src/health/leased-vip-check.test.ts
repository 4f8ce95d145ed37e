import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { isDeclined } from '@carillon/core/unstable'
import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import { defaultTiming } from './check.ts'
import { CheckLoop } from './check-loop.ts'
import { leasedVipCheck } from './leased-vip-check.ts'
import { httpProbe, tcpProbe } from './probe.ts'

const declined = 'https://127.0.0.1:8008/primary answers 503'
const refused = 'https://127.0.0.1:8008/primary refuses connections'

async function checked(isHeld: boolean) {
  const clock = new FakeClock()
  const listeners = new Set<() => void>()
  const whenPassingElsewhere = (listener: () => void) => {
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
  const lease = { isHeld, whenPassingElsewhere, onDemoted: vi.fn() }
  let result: string | undefined
  const check = { ...defaultTiming(1), ask: async () => result }
  const loop = new CheckLoop(leasedVipCheck(check, lease, clock, silentLogger), clock, () => {})
  await loop.start()
  const after = async (ms: number, next: string | undefined) => {
    result = next
    await clock.advanceAsync(ms)
    return loop.failure
  }
  return { after, lease, listeners }
}

it('demotes the holder with the first answer that declines', async () => {
  const { after, lease } = await checked(true)
  expect(await after(1000, declined)).toBe(declined)
  expect(lease.onDemoted).toHaveBeenCalledOnce()
})

it('lets the holder pass for 30 s after each answer', async () => {
  const { after } = await checked(true)
  expect(await after(20_000, refused)).toBeUndefined()
  await after(1000, undefined)
  expect(await after(30_999, refused)).toBeUndefined()
  expect(await after(1, refused)).toBe(refused)
})

it('yields between two probes when another host passes', async () => {
  const { after, listeners } = await checked(true)
  await after(1100, refused)
  for (const listener of listeners) listener()
  expect(await after(0, refused)).toBe(refused)
})

it('makes no other host a candidate without an answer', async () => {
  const { after } = await checked(false)
  expect(await after(1000, refused)).toBe(refused)
})

it('ends the term at once, but the sessions only after 3 s, if a restarted backend declines', async () => {
  const { after, lease } = await checked(true)
  await after(3000, refused)
  expect(await after(2000, declined)).toBe(declined)
  expect(lease.onDemoted).not.toHaveBeenCalled()
  await after(2000, declined)
  expect(lease.onDemoted).toHaveBeenCalled()
})

it('takes a closed port for an answer only in a TCP check', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  const http = httpProbe({ scheme: 'HTTP', host: '127.0.0.1', port, path: '/', headers: {} })
  const failures = [await tcpProbe('127.0.0.1', port)(5000), await http(5000)]
  expect(failures.map(isDeclined)).toEqual([true, false])
})
