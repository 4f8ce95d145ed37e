import { afterEach, expect, it, vi } from 'vitest'
import { consoleLogger, silentLogger, toLogger } from './logger.ts'

afterEach(() => vi.restoreAllMocks())

it("writes messages at or above the level to the console, with the logger's fields", () => {
  const info = vi.spyOn(console, 'info').mockImplementation(() => {})
  const debug = vi.spyOn(console, 'debug').mockImplementation(() => {})
  const log = consoleLogger().child({ component: 'gossip' })
  log.info({ members: 3 }, 'joined')
  log.debug({}, 'probed')
  expect(info.mock.calls).toEqual([['joined', { component: 'gossip', members: 3 }]])
  expect(debug).not.toHaveBeenCalled()
  consoleLogger('trace').trace({}, 'probed')
  expect(debug.mock.calls).toEqual([['probed', {}]])
})

it.each([
  ['the default levels', {}],
  ['a level named trace', { trace: () => {}, transports: [] }],
])('a winston logger with %s gets the message first', (_, more) => {
  const write = vi.fn()
  const winston = { debug: write, info: write, warn: write, error: write, child: () => winston, ...more }
  toLogger(winston).child({ component: 'arp' }).warn({ link: 'eth0' }, 'link is down')
  expect(write.mock.calls).toEqual([['link is down', { component: 'arp', link: 'eth0' }]])
})

it('a logger that takes the fields first is not adapted', () => {
  expect(toLogger(silentLogger)).toBe(silentLogger)
})
