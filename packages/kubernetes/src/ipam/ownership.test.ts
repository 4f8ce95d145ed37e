import { describe, expect, it } from 'vitest'
import { IpamCluster } from '../test-support/ipam/ipam-cluster.ts'
import { MockIpam } from '../test-support/ipam/mock-ipam.ts'

const hour = 3_600_000
const mark = 'carillon.io/cluster=prod'
const requests = (ip: string) => ({ annotations: { 'metallb.io/loadBalancerIPs': ip } })

function setUp(kind: 'netbox' | 'phpipam', vrf?: string) {
  const mock = new MockIpam(kind)
  mock.addNetwork('10.0.0.0/24', { vrf })
  mock.addNetwork('10.20.0.0/24')
  return { mock, cluster: new IpamCluster(clock => mock.connect(clock)) }
}

describe.each(['netbox', 'phpipam'] as const)('ownership in %s', kind => {
  it('marks each record that it creates, and logs each deletion', async () => {
    const { mock, cluster } = setUp(kind)
    await cluster.put({ web: '', api: requests('10.0.0.9') })
    expect(mock.records.map(({ note }) => note)).toEqual([mark, mark])
    await cluster.put({}, hour)
    expect(mock.records).toEqual([])
    expect(cluster.logged('deleted the IPAM record')).toEqual([
      { pool: 'public', ip: '10.0.0.9', record: 'api.default.prod' },
      { pool: 'public', ip: '10.0.0.1', record: 'web.default.prod' },
    ])
  })

  it.each([
    ['has no mark', '10.0.0.1', 'web.default.prod', {}],
    ['is outside the pools', '10.20.0.5', 'web.default.prod', { note: mark }],
    ['is assigned to an interface', '10.0.0.1', 'web.default.prod', { note: mark, isAssigned: true }],
    ['has the mark of another cluster', '10.0.0.1', 'web.default.prod', { note: `${mark}.eu` }],
    ['was renamed', '10.0.0.1', 'www.example.com', { note: mark }],
    ['is in another VRF', '10.0.0.7', 'web.default.prod', { note: mark, vrf: 'lab' }],
  ])('neither assigns, changes nor deletes a record that %s', async (_, address, name, fields) => {
    const { mock, cluster } = setUp(kind)
    const before = { ...mock.add(address, name, fields) }
    expect((await cluster.put({ web: '' })).web).toBe(address === '10.0.0.1' ? '10.0.0.2' : '10.0.0.1')
    await cluster.put({}, hour)
    expect(mock.records).toEqual([before])
  })

  it('refuses a requested IP whose unmarked record has the name of another Service', async () => {
    const { mock, cluster } = setUp(kind)
    const before = { ...mock.add('10.0.0.5', 'db1.ams.prod') }
    expect(await cluster.put({ web: requests('10.0.0.5') }, hour)).toEqual({ web: '' })
    expect(cluster.why('web')).toContain(
      '10.0.0.5 is recorded for db1.ams.prod, and that record does not belong',
    )
    expect(mock.records).toEqual([before])
  })

  it.each([
    ['deletes it', {}],
    ['assigns its IP again', { web: '' }],
  ])('reads an unused record again before it %s', async (_, services) => {
    const { mock, cluster } = setUp(kind)
    await cluster.put({ web: '' })
    await cluster.put({}, 60_000)
    const taken = { ...Object.assign(mock.at('10.0.0.1') ?? {}, { isAssigned: true }) }
    expect(Object.values(await cluster.put(services, 300_000))).not.toContain('10.0.0.1')
    expect(mock.at('10.0.0.1')).toEqual(taken)
    expect(cluster.logged('deleted the IPAM record')).toEqual([])
  })

  it('releases the former IP of a recreated Service that waits for a requested IP', async () => {
    const { mock, cluster } = setUp(kind)
    mock.add('10.0.0.5', 'printer')
    await cluster.put({ web: '' })
    await cluster.put({})
    await cluster.put({ web: requests('10.0.0.5') }, hour)
    expect(mock.names()).toEqual({ '10.0.0.5': 'printer' })
  })

  it('reports the records of a removed pool, and releases them when the pool returns', async () => {
    const { mock, cluster } = setUp(kind)
    await cluster.put({ web: '' })
    cluster.pools = []
    await cluster.put({}, hour)
    expect(mock.names()).toEqual({ '10.0.0.1': 'web.default.prod' })
    expect(cluster.logged('outside all IPAM pools')).toEqual([{ pool: 'public', ips: ['10.0.0.1'] }])
    cluster.pools = [{}]
    await cluster.put({}, hour)
    expect(mock.records).toEqual([])
  })

  it('finds the records of a pool that is created after the controller has started', async () => {
    const { mock, cluster } = setUp(kind)
    mock.add('10.0.0.77', 'web.default.prod', { note: `checked by the network team\n${mark}` })
    cluster.pools = [{ name: 'other', addresses: ['10.20.0.0/24'], spec: { autoAssign: false } }]
    await cluster.put({ web: '' }, 1000)
    cluster.pools = [...cluster.pools, {}]
    expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.77' })
    expect(mock.records).toHaveLength(1)
  })

  describe.each([
    ['is reserved', { status: 'reserved' }],
    ['has a description', { description: 'ticket 7' }],
    ['has a comment', { note: 'ticket 7' }],
    ['has only a name, and predates the Service', { created: '2026-06-01T11:59:00Z' }],
  ])("an administrator's record that %s", (_, fields) => {
    it.each(['before', 'after'])('is used but never changed, if made %s the first list', async when => {
      const { mock, cluster } = setUp(kind)
      if (when === 'after') await cluster.put({}, 1000)
      const before = { ...mock.add('10.0.0.77', 'web.default.prod', fields) }
      expect(await cluster.put({ web: requests('10.0.0.77') }, hour)).toEqual({ web: '10.0.0.77' })
      await cluster.put({ web: '10.0.0.77' })
      cluster.replaceLeader()
      expect(await cluster.put({ web: '10.0.0.77' }, hour)).toEqual({ web: '10.0.0.77' })
      await cluster.put({}, hour)
      expect(await cluster.put({ web: requests('10.0.0.77') })).toEqual({ web: '10.0.0.77' })
      await cluster.put({}, hour)
      expect([mock.records, cluster.conflicts]).toEqual([[before], []])
      expect(mock.requests.filter(request => !request.startsWith('GET'))).toEqual([])
    })
  })

  describe('migration of unmarked records', () => {
    const unmarked = {
      description: kind === 'phpipam' ? 'Carillon' : '',
      status: 'active',
      created: '2026-06-01T12:00:00.4Z',
    }

    it('adopts the records that match a Service by IP and name, and reports the others once', async () => {
      const { mock, cluster } = setUp(kind)
      mock.add('10.0.0.1', 'web.default.prod', unmarked)
      mock.add('10.0.0.2', 'tls.default.prod', unmarked)
      const others = [
        { ...mock.add('10.0.0.3', 'gone.default.prod', unmarked) },
        { ...mock.add('10.0.0.4', 'web.default.prod', unmarked) },
      ]
      const services = { web: '10.0.0.1', tcp: '10.0.0.2', tls: '10.0.0.2' }
      expect(await cluster.put(services, hour)).toEqual(services)
      expect(mock.records.map(({ note }) => note)).toEqual([mark, mark, '', ''])
      expect(cluster.conflicts).toEqual([])
      expect(cluster.logged('adopted').map(({ ip }) => ip)).toEqual(['10.0.0.1', '10.0.0.2'])
      expect(cluster.logged('no ownership mark').map(({ ip }) => ip)).toEqual(['10.0.0.3', '10.0.0.4'])
      await cluster.put({}, hour)
      expect(mock.records).toEqual(others)
    })

    it('does not adopt a matching record that is assigned to an interface', async () => {
      const { mock, cluster } = setUp(kind)
      const before = { ...mock.add('10.0.0.1', 'web.default.prod', { ...unmarked, isAssigned: true }) }
      expect(await cluster.put({ web: '10.0.0.1' }, hour)).toEqual({ web: '10.0.0.1' })
      expect(cluster.conflicts).toEqual([expect.stringContaining('is assigned to an interface')])
      expect(mock.records).toEqual([before])
    })
  })
})

it('moves an unmarked NetBox record from the global table into the VRF of its prefix', async () => {
  const { mock, cluster } = setUp('netbox', 'dmz')
  mock.isTicketRequired = true
  mock.add('10.0.0.1', 'web.default.prod', { prefixLength: 32 })
  const fields = { description: 'Kubernetes', custom_fields: { ticket: 'T-1' } }
  cluster.pools = [{ annotations: { 'carillon.io/ipam-fields': JSON.stringify(fields) } }]
  expect(await cluster.put({ web: '10.0.0.1', api: '' })).toEqual({ web: '10.0.0.1', api: '10.0.0.2' })
  expect(mock.records).toMatchObject([
    { id: 1, vrf: 'dmz', prefixLength: 24, note: mark, description: 'Kubernetes', ticket: 'T-1' },
    { name: 'api.default.prod', description: 'Kubernetes' },
  ])
})

it('returns an unmarked phpIPAM record with the description "Carillon" to its waiting Service', async () => {
  const { mock, cluster } = setUp('phpipam')
  mock.add('10.0.0.77', 'web.default.prod', { description: 'Carillon', note: 'ticket 12' })
  expect(await cluster.put({ web: '' })).toEqual({ web: '10.0.0.77' })
  expect(mock.records).toMatchObject([{ note: `ticket 12\n\n${mark}` }])
})
