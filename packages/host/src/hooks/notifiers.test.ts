import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { CarillonError } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { hookOf, urlHook } from './notifiers.ts'

/** The method and the body of each request for `/final`. */
const arrivals: string[] = []

/** Responds only to requests with a path. `/307/x` redirects to `/x`, and `/307?x` to `x`. */
const server = createServer(async (request, response) => {
  const { url: path = '/', method } = request
  const [, status, location] = /^\/(30\d)\??(.*)/.exec(path) ?? []
  if (path === '/final') arrivals.push(`${method} ${await text(request)}`)
  if (status) response.writeHead(Number(status), location ? { location } : {}).end()
  else if (path !== '/') response.writeHead(path === '/broken' ? 500 : 204).end()
})
const move = { address: '10.0.0.1', service: 'default/web', from: null, to: 'a' }
let url = ''

beforeAll(async () => {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})

afterAll(() => {
  server.closeAllConnections()
  server.close()
})

it('a URL hook times out after 30 seconds', async () => {
  const clock = new FakeClock()
  const asked = once(server, 'request')
  const told = urlHook(url, clock)(move, new AbortController().signal)
  const failure = expect(told).rejects.toThrow(`${url} does not answer within 30 s`)
  await asked
  await clock.advanceAsync(30_000)
  await failure
})

it('a URL hook stops immediately on abort', async () => {
  const telling = new AbortController()
  const asked = once(server, 'request')
  const told = urlHook(url, new FakeClock())(move, telling.signal)
  const failure = expect(told).rejects.toThrow('aborted')
  await asked
  telling.abort()
  await failure
})

it('a URL hook succeeds or fails by HTTP status, and leaks no timer', async () => {
  const clock = new FakeClock()
  const { signal } = new AbortController()
  await urlHook(`${url}/moved`, clock)(move, signal)
  await expect(urlHook(`${url}/broken`, clock)(move, signal)).rejects.toThrow('answers 500')
  expect(clock.pending).toBe(0)
})

function call(path: string): Promise<void> {
  arrivals.length = 0
  return urlHook(`${url}${path}`, new FakeClock())(move, new AbortController().signal)
}

it.each([
  ['/301/final', 301],
  ['/302/final', 302],
  ['/307/301/final', 301],
  ['/308/307/302/final', 302],
])('a URL hook fails at %s, and asks for the final URL', async (path, status) => {
  await expect(call(path)).rejects.toEqual(
    new Error(`${url} answers ${status}, a redirect that drops the POST: use the final URL`),
  )
  expect(arrivals).toEqual([])
})

it.each(['/303/final', '/307/303/broken'])('a URL hook succeeds at the 303 of %s', async path => {
  await call(path)
  expect(arrivals).toEqual([])
})

it.each(['/307/final', '/308/final', `${'/307/308'.repeat(10)}/final`])(
  'a URL hook repeats its POST after the redirects of %s',
  async path => {
    await call(path)
    expect(arrivals).toEqual([`POST ${JSON.stringify(move)}`])
  },
)

it.each([
  ['/307', ' answers 307'],
  [`${'/307'.repeat(21)}/final`, ': redirect count exceeded'],
  ['/307?data:,secret', ': the target of a redirect is not an HTTP URL'],
  ['/307?ORIGIN/secret', ': the target of a redirect has credentials'],
])('a URL hook fails at the unusable redirect of %s', async (path, failure) => {
  const withCredentials = url.replace('//', '//admin:secret@')
  await expect(call(path.replace('ORIGIN', withCredentials))).rejects.toEqual(new Error(`${url}${failure}`))
})

it.skipIf(process.platform !== 'linux').each([
  { isPaced: true, started: 1 },
  { isPaced: false, started: 5 },
])(
  'starts $started of 5 commands in one turn of the event loop with isPaced: $isPaced',
  async ({ isPaced, started }) => {
    const event = { address: '192.0.2.1', service: 'default/web', from: 'a', to: 'b' }
    const hook = hookOf(
      '/bin/true',
      { selector: {}, setting: 'onMove', isPaced },
      why => new CarillonError('USAGE', why),
    )
    const processes = () => process.getActiveResourcesInfo().filter(name => name === 'ProcessWrap').length
    await setTimeout(0)
    const before = processes()

    const calls = Array.from({ length: 5 }, () => hook(event, new AbortController().signal))
    await new Promise(resolve => process.nextTick(resolve))
    expect(processes() - before).toBe(started)
    await Promise.all(calls)
  },
)
