import { expect, it } from 'vitest'
import { IpamCluster } from '../test-support/ipam/ipam-cluster.ts'
import { MockIpam } from '../test-support/ipam/mock-ipam.ts'
import type { IpamKind } from './connect-ipam.ts'

const minute = 60_000

function setUp(kind: IpamKind = 'netbox') {
  const mock = new MockIpam(kind)
  mock.addNetwork('10.0.0.0/24')
  return { mock, cluster: new IpamCluster(clock => mock.connect(clock)) }
}

it('serves new Services at once while the token may not delete a record', async () => {
  const { mock, cluster } = setUp()
  mock.mayDelete = false
  await cluster.put({ old: '' })
  await cluster.put({}, 30 * minute)
  expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.2' })
  expect(cluster.metrics.value('carillon_ipam_reachable')).toBe(1)
  expect(cluster.logged('returned 403: You do not have permission')).toMatchObject([{ ip: '10.0.0.1' }])
})

it.each([400, 403, 500])('serves other Services at once while one record fails with %i', async status => {
  const { mock, cluster } = setUp()
  mock.proxy = ({ body }, forward) =>
    body.dns_name === 'bad.default.prod' ? [status, { detail: 'Name not allowed' }] : forward()
  expect(await cluster.put({ bad: '', web: '' })).toEqual({ bad: '', web: '10.0.0.1' })
  await cluster.put({ bad: '', web: '10.0.0.1' }, 30 * minute)
  expect(await cluster.put({ bad: '', web: '10.0.0.1', api: '' })).toMatchObject({ api: '10.0.0.2' })
  expect(cluster.why('bad')).toContain(`returned ${status}: Name not allowed`)
})

it('serves one pool at once while the records of another pool cannot be listed', async () => {
  const { mock, cluster } = setUp()
  cluster.pools = [{ name: 'hidden', addresses: ['10.1.0.0/24'], spec: { autoAssign: false } }, {}]
  mock.proxy = ({ query }, forward) => (query.get('prefix') === '10.1.0.0/24' ? [500] : forward())
  expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.1' })
  expect(cluster.metrics.value('carillon_ipam_reachable')).toBe(0)
})

it('backs off when all writes fail, however many Services wait', async () => {
  const { mock, cluster } = setUp()
  const services = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`s${i}`, '']))
  mock.proxy = ({ method }, forward) =>
    method === 'POST' ? [500, { error: 'read-only database' }] : forward()
  await cluster.put(services, 10 * minute)
  expect(mock.requests.length).toBeLessThan(80)
  expect(cluster.why('s99')).toContain('read-only database')
  mock.proxy = (_, forward) => forward()
  expect(Object.values(await cluster.put(services, minute))).not.toContain('')
})

it('creates no second record when the response to an allocation is lost', async () => {
  const { mock, cluster } = setUp()
  mock.proxy = ({ method }, forward) => {
    const reply = forward()
    return method === 'POST' ? [504] : reply
  }
  expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.1' })
  expect(mock.records).toHaveLength(1)
})

it('backs off from a server that allocates the same IP to every Service', async () => {
  const { mock, cluster } = setUp('http')
  mock.proxy = ({ method }) => [200, method === 'GET' ? [] : { address: '10.0.0.7' }]
  await cluster.put({ web: '' })
  expect(await cluster.put({ web: '10.0.0.7', api: '' }, 10 * minute)).toEqual({ web: '10.0.0.7', api: '' })
  expect(mock.requests.length).toBeLessThan(80)
})
