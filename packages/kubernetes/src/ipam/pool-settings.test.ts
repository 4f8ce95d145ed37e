import { describe, expect, it } from 'vitest'
import { IpamCluster } from '../test-support/ipam/ipam-cluster.ts'
import { MockIpam } from '../test-support/ipam/mock-ipam.ts'
import type { IpamKind } from './connect-ipam.ts'

const hour = 3_600_000
const block = '10.0.0.0/24'
const requests = (ip: string) => ({ annotations: { 'metallb.io/loadBalancerIPs': ip } })
const ipv6 = { spec: { clusterIPs: ['fd00::1'], ipFamilies: ['IPv6'] } }

function setUp(kind: IpamKind) {
  const mock = new MockIpam(kind)
  return { mock, cluster: new IpamCluster(clock => mock.connect(clock)) }
}

describe.each(['netbox', 'phpipam'] as const)('VRFs, tenants and fields in %s', kind => {
  const ticket = kind === 'netbox' ? { custom_fields: { ticket: 'T-1' } } : { custom_ticket: 'T-1' }

  it('records a requested IP in the VRF of its prefix, whatever other VRFs have', async () => {
    const { mock, cluster } = setUp(kind)
    const network = mock.addNetwork(block, { vrf: 'dmz' })
    mock.addNetwork('10.0.0.0/16', { vrf: 'lab' })
    mock.add('10.0.0.1', 'printer', { vrf: 'lab' })
    expect(await cluster.put({ web: requests('10.0.0.1') })).toEqual({ web: '10.0.0.1' })
    expect(mock.at('10.0.0.1', 'dmz')).toMatchObject({ name: 'web.default.prod', prefixLength: 24 })
    expect(mock.firstFree(network)).toBe('10.0.0.2')
  })

  it('asks for the VRF of a prefix that exists twice, and uses it as soon as the pool names it', async () => {
    const { mock, cluster } = setUp(kind)
    for (const vrf of ['dmz', 'lab']) mock.addNetwork(block, { vrf })
    await cluster.put({ web: '' })
    expect(cluster.why('web')).toContain('carillon.io/ipam-vrf')
    cluster.pools = [{ annotations: { 'carillon.io/ipam-vrf': 'typo' } }]
    expect(await cluster.put({ web: '', api: requests('10.0.0.9') })).toEqual({ web: '', api: '' })
    expect(cluster.why('api')).toContain('"typo"')
    cluster.pools = [{ annotations: { 'carillon.io/ipam-vrf': 'lab' } }]
    expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.1' })
    expect(mock.records).toMatchObject([{ vrf: 'lab' }])
  })

  it('shows that a field is required, and writes the tenant and the fields of the pool', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(block)
    mock.isTicketRequired = true
    await cluster.put({ web: '' })
    expect(cluster.why('web')).toContain('ticket')
    cluster.pools = [
      {
        annotations: {
          'carillon.io/ipam-tenant': 'office',
          'carillon.io/ipam-fields': JSON.stringify(ticket),
        },
      },
    ]
    await cluster.put({ web: '', api: requests('10.0.0.9') })
    const expected = { tenant: 'office', ticket: 'T-1' }
    expect(mock.records).toMatchObject([expected, expected])
  })

  it('refuses fields that would change the identity of a record', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(block)
    const field = kind === 'netbox' ? 'assigned_object_id' : 'subnetId'
    cluster.pools = [{ annotations: { 'carillon.io/ipam-fields': JSON.stringify({ [field]: 1 }) } }]
    await cluster.put({ web: '' })
    expect(cluster.why('web')).toContain(`must not set "${field}"`)
    expect(mock.records).toEqual([])
  })

  it('skips pool entries that are unknown or full, and names each of them', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork('10.0.0.0/30')
    cluster.pools = [{ addresses: ['10.1.0.0/24', '10.2.0.5-10.2.0.6', '10.0.0.0/30'] }]
    expect(await cluster.put({ a: '', b: '', c: '' })).toEqual({ a: '10.0.0.1', b: '10.0.0.2', c: '' })
    expect(cluster.why('c')).toMatch(
      /no (prefix|subnet) 10.1.0.0\/24; .* no (IP range|subnet) 10.2.0.5-10.2.0.6; no address is free in 10.0.0.0\/30/,
    )
  })
})

it('NetBox records inherit from their IP range, or from the longest prefix around the pool entry', async () => {
  const { mock, cluster } = setUp('netbox')
  mock.addNetwork('10.0.0.0/8')
  mock.addNetwork('10.0.0.0/16', { vrf: 'dmz', tenant: 'shop' })
  mock.addNetwork('10.1.0.5-10.1.0.9', { vrf: 'lab', tenant: 'office', prefixLength: 23 })
  cluster.pools = [{ addresses: [block, '10.1.0.5-10.1.0.9', '192.0.2.0/24'] }]
  await cluster.put({ a: requests('10.0.0.9'), b: requests('192.0.2.9'), c: '' })
  expect(mock.at('10.0.0.9', 'dmz')).toMatchObject({ tenant: 'shop', prefixLength: 16 })
  expect(mock.at('10.1.0.5', 'lab')).toMatchObject({ tenant: 'office', prefixLength: 23 })
  expect(mock.at('192.0.2.9')).toMatchObject({ prefixLength: 32 })
})

it('phpIPAM refuses a requested IP that the parent subnet has recorded', async () => {
  const { mock, cluster } = setUp('phpipam')
  mock.addNetwork(block)
  mock.addNetwork('10.0.0.0/16')
  mock.add('10.0.0.9', 'printer', { prefixLength: 16 })
  await cluster.put({ web: requests('10.0.0.9') })
  expect(cluster.why('web')).toContain('10.0.0.9 is recorded for printer')
})

it('phpIPAM refuses a requested IP whose record has a malformed subnet ID', async () => {
  const { mock, cluster } = setUp('phpipam')
  mock.addNetwork(block)
  const data = [{ id: '7', ip: '10.0.0.9', hostname: 'printer', subnetId: {} }]
  mock.proxy = ({ path }, forward) =>
    path.includes('/addresses/search/') ? [200, { code: 200, success: true, data }] : forward()
  expect(await cluster.put({ web: requests('10.0.0.9') })).toEqual({ web: '' })
  expect(cluster.why('web')).toContain('10.0.0.9 is recorded for printer')
})

it('phpIPAM repeats an allocation at once if another client took the same IP', async () => {
  const { mock, cluster } = setUp('phpipam')
  mock.addNetwork(block)
  mock.proxy = ({ method }, forward) => {
    if (method !== 'POST' || mock.records.length > 0) return forward()
    mock.add('10.0.0.1', 'printer')
    return [409, { code: 409, success: false, message: 'IP address already exists' }]
  }
  expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.2' })
})

describe.each(['http', 'netbox', 'phpipam'] as const)('unusable IPs in %s', kind => {
  it('holds an IP that avoidBuggyIPs excludes as a placeholder, for as long as the pool excludes it', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(block, { isPool: true })
    cluster.pools = [{ spec: { avoidBuggyIPs: true } }]
    expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.1' })
    cluster.replaceLeader()
    await cluster.put({ web: '10.0.0.1' }, hour)
    expect(mock.records).toMatchObject([{ id: 1, name: 'ip-10-0-0-0.carillon-unusable.prod' }, { id: 2 }])
    cluster.pools = [{}]
    await cluster.put({ web: '10.0.0.1' }, hour)
    expect(mock.names()).toEqual({ '10.0.0.1': 'web.default.prod' })
  })

  it('records a reserved IP for its Service before that Service exists', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(block)
    cluster.pools = [{ annotations: { 'carillon.io/reserved': '10.0.0.1=default/later' } }]
    expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.2' })
    await cluster.put({ web: '10.0.0.2' }, hour)
    expect(mock.names()).toEqual({ '10.0.0.1': 'later.default.prod', '10.0.0.2': 'web.default.prod' })
    expect(await cluster.put({ web: '10.0.0.2', later: '' })).toMatchObject({ later: '10.0.0.1' })
  })

  it('skips IPs of nodes and of other load balancers that the IPAM does not know', async () => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(block)
    cluster.nodeAddresses = new Map([['10.0.0.1', 'node-a']])
    const other = { ip: '10.0.0.2', spec: { loadBalancerClass: 'example.com/other' } }
    const external = { spec: { type: 'ClusterIP', externalIPs: ['10.0.0.3'] } }
    expect(await cluster.put({ web: '', other, external })).toMatchObject({ web: '10.0.0.4' })
  })

  it.each([
    ['2001:db8:1::/64', '2001:db8:1::', '2001:db8:1::1'],
    ['2001:db8:1::100/120', '2001:db8:1::100', '2001:db8:1::101'],
  ])('never assigns the subnet-router anycast address of %s', async (prefix, anycast, next) => {
    const { mock, cluster } = setUp(kind)
    mock.addNetwork(prefix, { isPool: true })
    cluster.pools = [{ addresses: [prefix] }]
    expect(await cluster.put({ web: ipv6, api: { ...ipv6, ...requests(anycast) } })).toEqual({
      web: next,
      api: '',
    })
    expect(cluster.why('api')).toContain('is the subnet-router anycast address')
  })
})
