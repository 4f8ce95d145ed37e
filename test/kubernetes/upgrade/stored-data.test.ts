// An old build writes the data and stops. Only then does the current build read it.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ipv6, Lab, minute } from '../../../packages/dhcp/src/test-support/lab.ts'
import { DhcpLeaseStore } from '../../../packages/host/src/dhcp/dhcp-lease-store.ts'
import { openRankFile } from '../../../packages/host/src/rank-file.ts'
import { openTermFile } from '../../../packages/host/src/term-file.ts'
import { failoverClaimLeaseName } from '../../../packages/kubernetes/src/failover/failover-claim-lease.ts'
import { readRecord } from '../../../packages/kubernetes/src/failover/failover-claims.ts'
import { IpamCluster } from '../../../packages/kubernetes/src/test-support/ipam/ipam-cluster.ts'
import { MockIpam } from '../../../packages/kubernetes/src/test-support/ipam/mock-ipam.ts'
import { importFrom } from '../../support/previous-release.ts'

const log = new RecordingLogger()

/** Gives both builds an empty state directory. Returns a function that waits until it holds exactly one file. */
function useStateFolder(): (file: string) => Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-state-'))
  vi.stubEnv('STATE_DIRECTORY', folder)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  return file => expect.poll(() => readdirSync(folder)).toEqual([file])
}

it('reads the term file of 3c8d4dc1', async () => {
  const written = useStateFolder()
  const old = await importFrom('3c8d4dc1', 'host', 'term-file')
  old.openTermFile('db-1', log).set('10.0.0.100', 7)
  await written('db-1.terms.json')

  const terms = openTermFile('db-1', log)
  expect([[...terms.keys()], terms.get('10.0.0.100')]).toEqual([['10.0.0.100'], 7])
})

it('reads the rank file of 8763a1d0', async () => {
  const written = useStateFolder()
  const hosts = [{ address: '10.0.0.2:7946', via: '10.0.0.254' }, { address: '10.0.0.3:7946' }]
  const ranks = { anycast: 2, owner: 3, hosts }
  const old = await importFrom('8763a1d0', 'host', 'rank-file')
  old.openRankFile('lb-a', log).write(ranks)
  await written('lb-a.ranks.json')

  expect(openRankFile('lb-a', log).read()).toEqual(ranks)
})

it('reads the Pod failover Lease of dbd49fee', async () => {
  const { claimLeaseName } = await importFrom('dbd49fee', 'kubernetes', 'failover/claim-lease')
  const { withClaims } = await importFrom('dbd49fee', 'kubernetes', 'failover/claims')
  const claim = {
    holder: 'controller-a',
    serial: 1,
    down: ['n1', 'n2'],
    recovering: ['n3'],
    challenged: false,
  }
  // The release of n2 starts a new epoch.
  const claims = [{ ...claim, serial: 2, down: ['n1'] }]
  const lease = withClaims(
    withClaims({ metadata: { name: claimLeaseName } }, [claim], 'first'),
    claims,
    'second',
  )

  expect(lease.metadata.name).toBe(failoverClaimLeaseName)
  expect(readRecord(lease)).toEqual({ claims, epoch: 'second' })
})

describe.each([
  [4, '10.0.0.50'],
  [6, 'fd00::50'],
] as const)('a DHCPv%i lease of 420cbd9d', (family, address) => {
  const identifier = 'carillon/web'

  async function leaseWithOldBuild() {
    const lab = await Lab.build(family === 6 ? ipv6 : {})
    const { Lease } = await importFrom('420cbd9d', 'dhcp')
    const { clock, random } = lab
    const lease = await Lease.open({ identifier, family, network: lab.host('old'), clock, random })
    await lab.pass(minute)
    const leased = lease.current
    await lease[Symbol.asyncDispose]()
    expect([leased?.address, lab.server.leased]).toEqual([address, [address]])
    return { lab, leased }
  }

  it('keeps its IP on a host without a lease file, because the client identifier is the same', async () => {
    const { lab } = await leaseWithOldBuild()
    const lease = await lab.open('new', { identifier })
    await lab.pass(minute)
    expect([lease.current?.address, lab.server.leased]).toEqual([address, [address]])
  })

  it('is read from the lease file', async () => {
    useStateFolder()
    const { leased } = await leaseWithOldBuild()
    const { LeaseMemory } = await importFrom('420cbd9d', 'cli', 'leases/lease-memory')
    new LeaseMemory('lb-a', log).write(new Map([['web', leased]]))
    expect(new DhcpLeaseStore('lb-a', log).read()).toEqual(new Map([['web', leased]]))
  })
})

describe.each([
  ['netbox', 'NetBox'],
  ['phpipam', 'PhpIpam'],
] as const)('the IPAM records in %s', (kind, className) => {
  it.each([
    ['without ownership marks', '420cbd9d'],
    ['with ownership marks', '2bc3f564'],
  ])('%s, of %s, keep their IPs, and are deleted with their Services', async (_, commit) => {
    const mock = new MockIpam(kind)
    mock.addNetwork('10.0.0.0/24')
    const hasMarks = commit === '2bc3f564'
    const clock = new FakeClock()
    const load = (file: string) => importFrom(commit, 'kubernetes', `ipam/${file}`)
    // 420cbd9d sends no content type with GET, which only phpIPAM 1.8 accepts. The mock is 1.7.
    const transport = mock.transport({ 'content-type': 'application/json' })
    const client = new (await load('ipam-client')).IpamClient(transport, clock)
    const backend = new (await load(kind))[className](client, clock)
    const old = hasMarks ? new (await load('shared-ipam')).SharedIpam(backend) : backend
    const web = await old.take('web.default.prod', ['10.0.0.0/24'])
    await old.keep('api.default.prod', '10.0.0.77', '10.0.0.0/24')
    await old[Symbol.asyncDispose]()
    const ids = mock.records.map(({ id }) => id)

    const cluster = new IpamCluster(clock => mock.connect(clock))
    // A mark alone identifies a record. An unmarked record needs the IP in the status of its Service.
    const api = hasMarks ? '' : '10.0.0.77'
    expect(await cluster.put({ web, api }, 60 * minute)).toEqual({ web: '10.0.0.1', api: '10.0.0.77' })
    expect(mock.records).toMatchObject(ids.map(id => ({ id, note: 'carillon.io/cluster=prod' })))
    expect([cluster.conflicts, cluster.logged('adopted').length]).toEqual([[], hasMarks ? 0 : 2])
    await cluster.put({}, 60 * minute)
    expect(mock.records).toEqual([])
  })
})
