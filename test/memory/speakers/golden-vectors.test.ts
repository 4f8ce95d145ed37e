// Golden vectors for every hash that nodes must agree on. Each node computes these results on its own, so during a rolling
// upgrade a changed result means two owners or none. Never update a value: add the new algorithm under a new rules version,
// with vectors of its own, and keep the old one for clusters that contain the previous release.

import { elect, failoverOrder, parseResource, plan } from '@carillon/core'
import type { Group } from '@carillon/group'
import { decodeNodeMetadata } from '@carillon/model/unstable'
import { rank } from '@carillon/runtime/unstable'
import { describe, expect, it } from 'vitest'
import { Ring } from '../../../packages/gossip/src/detector/ring.ts'
import { taskKey } from '../../../packages/group/src/task-claims/task-claims.ts'
import { endless, MemoryGroups } from '../../../packages/group/src/test-support/memory-groups.ts'
import { listBuckets } from '../../../packages/host/src/direct-return/buckets/bucket.ts'
import { BucketTables } from '../../../packages/host/src/direct-return/buckets/bucket-table.ts'
import { marksOf } from '../../../packages/host/src/direct-return/tunnels.ts'
import { wantedAddress } from '../../../packages/kubernetes/src/dhcp/wanted-address.ts'
import { NodeProxySelection } from '../../../packages/kubernetes/src/servicelb/node-proxy.ts'
import type { PlanInputs } from '../../../packages/model/src/ownership/plan-inputs.ts'
import {
  ad,
  assigned,
  config,
  inputs,
  node,
  service,
  slice,
} from '../../../packages/model/src/test-support/plan-fixtures.ts'
import { daemon, embedded } from '../../support/simulator/site/programs.ts'
import { Site } from '../../support/simulator/site/site.ts'

const nodes = ['node-a', 'node-b', 'node-c', 'node-d', 'node-e']
const candidates = nodes.map(name => ({ node: name }))

const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i))
const ipv4 = (i: number): string => `192.168.1.${200 + i}`
const ipv6 = (i: number): string => `2001:db8::${(0xa0 + i).toString(16)}`

/** A vector has the last character of each owner's name, or `-` for no owner: `ca` is node-c, then node-a. */
const vector = (owners: readonly (string | undefined)[]): string =>
  owners.map(name => name?.at(-1) ?? '-').join('')

/** The owner of each IP in the plan of five nodes. `services` has the IPs of each Service. */
function owners(services: readonly (readonly string[])[], overrides: Partial<PlanInputs> = {}): string {
  const cluster = inputs({
    nodes: nodes.map((name, i) => node(name, { zone: i < 2 ? 'east' : 'west' })),
    services: services.map((_, i) => service(`web-${i}`)),
    slices: services.map((_, i) => slice(`web-${i}`, nodes)),
    assigned: Object.fromEntries(services.map((ips, i) => [`default/web-${i}`, assigned(...ips)])),
    alive: nodes,
  })
  const { addresses } = plan({ ...cluster, ...overrides })
  return vector(services.flat().map(ip => addresses.get(ip)?.node))
}

const singleStack = times(40, i => [ipv4(i)])
const ipv6Only = times(40, i => [ipv6(i)])
const dualStack = times(20, i => [ipv4(i), ipv6(i)])
const threeIps = times(12, i => times(3, j => ipv4(3 * i + j)))
const nodeCDown = { alive: new Set(nodes.filter(name => name !== 'node-c')) }

describe('layer 2 election', () => {
  it('ranks a node by the SHA-256 of node#address, as MetalLB does', () => {
    const digests = rank('192.168.1.240', [{ node: 'node-a' }]).map(({ digest }) =>
      Buffer.from(digest).toString('hex'),
    )
    expect(digests.join()).toBe('0905ce28e61d7edba0d1a1e81637d349ef0299ecc2fb9fc9c8347049ba3a9c82')
  })

  it('elects the released owners with elect()', () => {
    expect(vector(times(40, i => elect(ipv4(i), candidates)))).toBe(
      'aabbeebddccccbcbcbacaecdeccacccddddcbbaa',
    )
    expect(vector(times(40, i => elect(ipv6(i), candidates)))).toBe(
      'cbcdcdebeeecabbbeaabeeecdcabadcdeedbccdb',
    )
  })

  it('computes the released failover order, from the canonical form of an IPv6 address', () => {
    expect(vector(failoverOrder('192.168.1.240', candidates))).toBe('adecb')
    expect(vector(failoverOrder('2001:db8::a0', candidates))).toBe('cbaed')
    expect(vector(failoverOrder('2001:0DB8:0:0:0:0:0:00A0', candidates))).toBe('cbaed')
  })

  it('plans the released owners for IPv4, IPv6 and dual-stack Services', () => {
    expect(owners(singleStack)).toBe('aabbeebddccccbcbcbacaecdeccacccddddcbbaa')
    expect(owners(ipv6Only)).toBe('cbcdcdebeeecabbbeaabeeecdcabadcdeedbccdb')
    expect(owners(dualStack)).toBe('aaaabbbbeeeebbddddccccccccbbccbbccbbaacc')
  })

  it('plans the released owners while a node is down', () => {
    expect(owners(singleStack, nodeCDown)).toBe('aabbeebdddeebbabbbaeaeadedaaddddddddbbaa')
  })

  it('plans the released owners among preferred nodes', () => {
    const preferEast = config({ first: [ad({ prefer: [[10, 'zone=east']] })] })
    expect(owners(singleStack, { config: preferEast })).toBe('aabbabbbbbaabbabbbababababaababbbaaabbaa')
  })

  it('plans the released owners for Services with several IPs', () => {
    expect(owners(threeIps)).toBe('aebbecbdeceacbabceaceecdecaacdcdedca')
    expect(owners(threeIps, nodeCDown)).toBe('aebbeabdedeaebabdeabeeadedaaedbdedba')
    expect(owners(threeIps, { simple: true })).toBe('aaabbbbbbccccccbbbaaaeeeeeeaaacccddd')
  })
})

describe('--spread', () => {
  const spread = true

  it('plans the released owners for IPv4, IPv6 and dual-stack Services', () => {
    expect(owners(singleStack, { spread })).toBe('bbebacaaacdeacdcbddcdedccdecbdbeacdeebea')
    expect(owners(ipv6Only, { spread })).toBe('abddddaaeadbcdaecbcceedbeeadebdaebecbcca')
    expect(owners(dualStack, { spread })).toBe('bbeeeebbeeccbbaaaaccddeeaaccddccbbddddaa')
  })

  it('plans the released owners while a node is down', () => {
    expect(owners(singleStack, { spread, ...nodeCDown })).toBe('bbebabaaaadeaadabddadedbddedbdbeaedeebea')
  })

  it('plans the released owners for Services with several IPs', () => {
    expect(owners(threeIps, { spread })).toBe('aebcdebaeceabdcbdeacedabecabdccdbadc')
  })

  it('plans the released owners of a few IPs', () => {
    const few = singleStack.slice(0, 10)
    expect(owners(few, { spread })).toBe('beebdcdaac')
  })
})

describe('groups', () => {
  const keys = [...times(36, i => `customer-${i}`), '', 'Zürich', '東京', '🔔']
  const tasks = times(20, i => `task-${i}`)

  /** Members n1 to n4; with `withSha256` also n5, which makes all members use the SHA-256 rule. */
  async function startGroup(withSha256: boolean): Promise<{ memory: MemoryGroups; members: Group[] }> {
    const memory = new MemoryGroups()
    const members = await memory.joinAll(4)
    if (withSha256) await memory.join('n5', { placement: 'sha256' })
    await memory.clock.advanceAsync(3000)
    return { memory, members }
  }

  /** The distinct results of all members: one vector if they agree. */
  const agreed = (
    members: readonly Group[],
    compute: (member: Group) => readonly (string | undefined)[],
  ): string => [...new Set(members.map(member => vector(compute(member))))].join(' or ')

  async function leaders(withSha256: boolean): Promise<string> {
    const { memory, members } = await startGroup(withSha256)
    for (const member of members) for (const task of tasks) member.lead(task, endless)
    await memory.clock.advanceAsync(5000)
    return agreed(members, member => tasks.map(task => member.leader(task)))
  }

  it('owner() and owners() return the released members', async () => {
    const { members } = await startGroup(false)
    expect(agreed(members, member => keys.map(key => member.owner(key)))).toBe(
      '1141111231331111421414343213321411333442',
    )
    expect(agreed(members, member => keys.slice(-8).flatMap(key => member.owners(key, 4)))).toBe(
      '14321342321434123412431243122134',
    )
  })

  it('owner() and owners() return the released members beside a member that selects SHA-256', async () => {
    const { members } = await startGroup(true)
    expect(agreed(members, member => keys.map(key => member.owner(key)))).toBe(
      '5443221214525533233512253251131214213231',
    )
    expect(agreed(members, member => keys.slice(-8).flatMap(key => member.owners(key, 5)))).toBe(
      '1452341253235411534235142245313421515234',
    )
  })

  it.each([1, 4])(
    "owner() returns the released members while %i of 4 members set placement: 'sha256'",
    async count => {
      const memory = new MemoryGroups()
      const members: Group[] = []
      for (let i = 1; i <= 4; i++)
        members.push(await memory.join(`n${i}`, i <= count ? { placement: 'sha256' } : {}))
      await memory.clock.advanceAsync(6000)
      // Computed by four members of commit de9cb9b6.
      expect(agreed(members, member => keys.map(key => member.owner(key)))).toBe(
        '2443221214323333233212233241131214213231',
      )
      // That commit has no owners(): each next member is its owner() after the previous members have left.
      expect(agreed(members, member => keys.slice(-8).flatMap(key => member.owners(key, 4)))).toBe(
        '14234123234113423142243134211234',
      )
    },
  )

  it('lead() places tasks on the released members', async () => {
    expect(await leaders(false)).toBe('22443224143332412332')
  })

  it('lead() places tasks on the released members beside a member that selects SHA-256', async () => {
    expect(await leaders(true)).toBe('12412224224121131312')
  })

  it('a task has the released key in member metadata', () => {
    expect(taskKey('mail-queue')).toBe('7544e2bd7336')
    expect(taskKey('東京')).toBe('130016b2599b')
  })
})

it('the failure detector assigns the released watchers to each member', () => {
  const ring = new Ring(2)
  for (const name of nodes) ring.set(name, true)
  expect(nodes.map(name => vector(ring.watchersOf(name))).join(' ')).toBe('bd dc ea ce ab')
})

it('direct server return assigns the pinned buckets and marks to nodes', () => {
  const weights = new Map(nodes.slice(0, 3).map((name, i) => [name, i + 1]))
  const owned = [...(new BucketTables().of(weights)?.owned.values() ?? [])].map(listBuckets)
  expect(owned.map(buckets => `${buckets.length}: ${buckets.slice(0, 6)}`)).toEqual([
    '166: 2,7,9,11,21,24',
    '331: 3,6,8,13,16,17',
    '527: 0,1,4,5,10,12',
  ])
  expect([...marksOf(nodes).values()]).toEqual([2680, 2616, 2192, 1592, 193])
})

it("OpenELB's node proxy mode selects the released node for each Service", () => {
  const all = nodes.map(name => node(name))
  const selection = new NodeProxySelection(all)
  const selected = times(20, i => selection.inOrder(service(`web-${i}`), all, new Set())[0]?.metadata.name)
  expect(vector(selected)).toBe('ddddddbddcbebaddcddd')
})

it('a Service requests the released IP from a DHCP server', () => {
  const pool = parseResource({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'lan', namespace: 'metallb-system' },
    spec: { addresses: ['10.0.0.0/24', 'fd00::/112'] },
  })?.resource
  if (pool?.kind !== 'IPAddressPool') throw new Error('the pool is invalid')
  const requested = (lease: string, family: 4 | 6): string | undefined =>
    wantedAddress(lease, { service: service('web'), pool, family, place: 0 }, new Set())
  expect(requested('default/web', 4)).toBe('10.0.0.100')
  expect(requested('default/web+ipv6', 6)).toBe('fd00::b830')
})

it('the election config of an address list', async () => {
  const site = new Site(1, environment => daemon(environment, []))
  await site.form(['observer', 'other'])
  const { options } = site.addMachine('a').spawn()
  const { speaker } = await embedded({ ...options, name: 'a', peers: [site.node('observer').address] })
  speaker.setAddresses([
    ...Array.from({ length: 300 }, (_, i) => ({ address: `10.9.${1 + (i >> 8)}.${i & 255}` })),
    // The last is the address of the node.
    ...['fd09::1:1', 'fd09:1::1', '10.9.0.3'].map(address => ({ address })),
    { key: 'db', address: '10.9.3.1', preferredNodes: ['b'] },
    { address: '10.9.3.2', nodeSelector: { zone: 'x' } },
  ])
  await site.run(1000)
  const member = site
    .on('observer')
    .cluster?.members()
    .find(({ name }) => name === 'a')
  expect(decodeNodeMetadata(member?.meta)?.knows).toBe('aa4eaed579813de2')
})
