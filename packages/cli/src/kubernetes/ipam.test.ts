import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { openIpam } from './ipam.ts'

const clock = new FakeClock()
const complete = {
  ipam: 'netbox',
  ipamUrl: 'https://netbox.example.com',
  ipamCluster: 'prod.example.com',
  ipamSecretDir: '/etc/carillon/ipam',
} as const

it('creates no IPAM client without a URL', () => {
  expect(openIpam({ ipam: 'http' }, clock)).toBeUndefined()
  expect(openIpam({ ...complete, ipamUrl: '' }, clock)).toBeUndefined()
  expect(openIpam(complete, clock)).toMatchObject({ cluster: 'prod.example.com' })
})

it.each([
  [{ ipamUrl: 'netbox.example.com' }, '--ipam-url'],
  [{ ipamUrl: 'https://user:geheim@netbox.example.com' }, '--ipam-url'],
  [{ ipamUrl: 'https://:geheim@netbox.example.com' }, '--ipam-url'],
  [{ ipamCluster: '' }, '--ipam-cluster'],
  [{ ipamCluster: 'Prod' }, '--ipam-cluster'],
  [{ ipamSecretDir: '' }, '--ipam-secret-dir'],
])('rejects invalid flags at startup: %j', (mistake, flag) => {
  const attempt = () => openIpam({ ...complete, ...mistake }, clock)
  expect(attempt).toThrow(expect.objectContaining({ code: 'USAGE', message: expect.stringContaining(flag) }))
  expect(attempt).not.toThrow('geheim')
})
