import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { MockIpam } from './mock-ipam.ts'

it('the NetBox mock reproduces the responses that scripts/record-netbox.mjs recorded', () => {
  const { exchanges } = JSON.parse(readFileSync(new URL('netbox-responses.json', import.meta.url), 'utf8'))
  const mock = new MockIpam('netbox')
  mock.addNetwork('192.0.2.0/30', { vrf: 'dmz', tenant: 'shop' })
  mock.addNetwork('192.0.2.0/30', { vrf: 'lab' })
  mock.addNetwork('198.51.100.0/24', { isPool: true })
  mock.addNetwork('2001:db8:1::/64')
  mock.addNetwork('198.51.100.5-198.51.100.9')
  mock.add('198.51.100.1', 'db1.ams.prod', { isAssigned: true })
  mock.add('192.0.2.2', 'old.shop.prod', { prefixLength: 32 })
  expect(exchanges.length).toBeGreaterThan(20)
  for (const { method, path, body, token, isTicketRequired = false, status, response } of exchanges) {
    Object.assign(mock, { isTicketRequired, mayDelete: token !== 'reader' })
    const authorization = `Token ${token === 'invalid' ? token : mock.token}`
    const [gotStatus, got] = mock.handle(method, path, { authorization }, JSON.stringify(body))
    const json = typeof got === 'string' ? undefined : got
    expect.soft([gotStatus, json], `${method} ${path}`).toEqual([status, response])
  }
})

it('the phpIPAM mock reproduces responses of phpIPAM 1.7.4', () => {
  const mock = new MockIpam('phpipam')
  mock.addNetwork('2001:db8:1::/64')
  const headers = { token: mock.token, 'content-type': 'application/json' }
  expect(mock.handle('GET', '/subnets/cidr/2001:db8:1::/64/', { token: mock.token })).toEqual([
    415,
    { code: 415, success: false, message: 'Invalid Content type ' },
  ])
  expect(mock.handle('GET', '/subnets/1/addresses/', headers)).toEqual([
    404,
    { code: 404, success: false, message: 'No addresses found' },
  ])
  expect(mock.handle('POST', '/addresses/first_free/1/', headers, '{"hostname":"web.shop.prod"}')).toEqual([
    201,
    { code: 201, success: true, message: 'Address created', id: '1', data: '2001:db8:1::' },
  ])
  expect(mock.handle('POST', '/addresses/', headers, '{"subnetId":"1","ip":"2001:db8:1::"}')).toEqual([
    409,
    { code: 409, success: false, message: 'IP address already exists' },
  ])
})
