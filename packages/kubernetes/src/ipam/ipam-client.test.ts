import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { IpamCluster } from '../test-support/ipam/ipam-cluster.ts'
import type { Reply } from '../test-support/ipam/ipam-database.ts'
import { MockIpam } from '../test-support/ipam/mock-ipam.ts'
import { IpamClient } from './ipam-client.ts'

const twelveServices = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`s${i}`, '']))
const countOf = (addresses: Readonly<Record<string, string>>): number =>
  new Set(Object.values(addresses).filter(Boolean)).size

function netBox() {
  const mock = new MockIpam('netbox')
  mock.addNetwork('10.0.0.0/24')
  return { mock, cluster: new IpamCluster(clock => mock.connect(clock)) }
}

it('times out after ten seconds', async () => {
  const clock = new FakeClock()
  const client = new IpamClient(
    {
      server: 'https://ipam.test',
      send: ({ signal }) =>
        new Promise((_, reject) => {
          signal.addEventListener('abort', () => reject(new Error('aborted')))
        }),
      renew: () => {},
      [Symbol.asyncDispose]: async () => {},
    },
    clock,
  )
  const attempt = expect(client.send('GET', '/')).rejects.toMatchObject({
    code: 'IPAM_UNAVAILABLE',
    message: expect.stringContaining('no response within 10 s'),
  })
  await clock.advanceAsync(10_000)
  await attempt
})

it('serves twelve Services within ten seconds at two requests a second, with one prefix lookup', async () => {
  const { mock, cluster } = netBox()
  const accepted: number[] = []
  mock.proxy = (_, forward) => {
    const now = cluster.clock.now()
    if (accepted.filter(at => at > now - 1000).length >= 2) return [429, '<html>Too Many Requests</html>']
    accepted.push(now)
    return forward()
  }
  expect(countOf(await cluster.put(twelveServices, 10_000))).toBe(12)
  expect(mock.records).toHaveLength(12)
  expect(mock.requests.filter(request => request === 'GET /api/ipam/prefixes/')).toHaveLength(1)
})

it.each([
  ['seconds', 429, () => '30'],
  ['a date', 429, (now: Date) => new Date(now.getTime() + 30_000).toUTCString()],
  ['seconds', 503, () => '30'],
])('sends nothing during a Retry-After in %s after a %i, and shows the reason', async (_, status, header) => {
  const { mock, cluster } = netBox()
  mock.proxy = () => [
    status,
    { detail: 'Request was throttled.' },
    { 'retry-after': header(cluster.clock.date()) },
  ]
  await cluster.put({ web: '' })
  mock.proxy = (_, forward) => forward()
  await cluster.put({ web: '', api: '' }, 29_000)
  expect(mock.requests).toHaveLength(1)
  expect(cluster.why('api')).toContain(`returned ${status}: Request was throttled.`)
  expect(countOf(await cluster.put({ web: '', api: '' }, 2000))).toBe(2)
})

it('makes progress with operations of several requests under a quota per minute', async () => {
  const { mock, cluster } = netBox()
  const used = new Map<number, number>()
  mock.proxy = (_, forward) => {
    const minute = Math.floor(cluster.clock.now() / 60_000)
    used.set(minute, (used.get(minute) ?? 0) + 1)
    return (used.get(minute) ?? 0) > 10 ? [429, {}, { 'retry-after': '60' }] : forward()
  }
  const services = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`s${i}`, `10.0.0.${i + 1}`]))
  await cluster.put(services, 8 * 60_000)
  expect(mock.records).toHaveLength(12)
})

it('does not send a write that waited for the rate limit after the leader has changed', async () => {
  const { mock, cluster } = netBox()
  await cluster.put({ web: '' })
  mock.proxy = ({ method }, forward) => (method === 'DELETE' ? [429, {}, { 'retry-after': '5' }] : forward())
  await cluster.put({}, 301_000)
  expect(mock.requests.at(-1)).toBe('DELETE /api/ipam/ip-addresses/1/')
  mock.proxy = (_, forward) => forward()
  cluster.replaceLeader()
  expect(await cluster.put({ web: '' }, 10_000)).toEqual({ web: '10.0.0.1' })
  expect(mock.records).toMatchObject([{ id: 1 }])
})

it.each<[Reply, string]>([
  [
    [403, { detail: 'Token expired' }],
    'GET https://ipam.test/api/ipam/prefixes/ returned 403: Token expired',
  ],
  [
    [400, { role: ['x is not a valid choice.'], tags: [{ name: ['unknown'] }] }],
    'role: x is not a valid choice.; tags: name: unknown',
  ],
  [[502, 'upstream\nconnect error'], 'returned 502: upstream connect error'],
  [[302, '', { location: '/login/' }], 'returned 302: redirect to /login/'],
  [[200, '<html>Sign in</html>'], 'returned 200; the response is not JSON'],
])('shows the reason of %j', async (reply, reason) => {
  const { mock, cluster } = netBox()
  mock.proxy = () => reply
  await cluster.put({ web: '' })
  expect(cluster.why('web')).toContain(reason)
  expect(cluster.metrics.value('carillon_ipam_reachable')).toBe(0)
})
