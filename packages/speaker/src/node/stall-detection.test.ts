import type { Announcer, AnnouncerContext, Config } from '@carillon/model'
import { expect, it, vi } from 'vitest'
import { withStallDetection } from './stall-detection.ts'

it.each([
  [true, { holdTimeMs: 90_000, keepaliveTimeMs: 30_000 }],
  [false, { holdTimeMs: 30_000, keepaliveTimeMs: 1000 }],
])('BFD watches the main thread, and keepsBgpTimers: %s gives the timers %o', (keepsBgpTimers, timers) => {
  const configure = vi.fn()
  const create = () => ({ configure, sessions: () => [] }) as unknown as Announcer
  const peers = [{ holdTimeMs: 90_000, keepaliveTimeMs: 30_000 }]
  const config = { peers, bfdProfiles: new Map([['fast', {}]]) } as unknown as Config

  const announcer = withStallDetection(create, 30_000, keepsBgpTimers)({} as AnnouncerContext)
  announcer.configure?.({ config, labels: {} })

  expect(configure.mock.calls[0]?.[0].config).toEqual({
    peers: [timers],
    bfdProfiles: new Map([['fast', { stallTimeoutMs: 30_000 }]]),
  })
})
