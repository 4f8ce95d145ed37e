import { MemorySource } from '@carillon/core'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  arp,
  bgp,
  type CreateSpeakerOptions,
  createSpeaker,
  type VipSpeaker,
  type VirtualAddress,
} from './index.ts'

let clock: FakeClock
let network: MemoryNetwork
let speakers: Map<string, VipSpeaker>
let log: RecordingLogger
/** Every event of every speaker, as `node event key`. */
let events: string[]

const names = ['a', 'b', 'c']
const ipOf = (name: string): string => `10.0.0.${names.indexOf(name) + 1}`
const web = { key: 'web', address: '10.0.0.100' }
const run = (ms: number): Promise<void> => clock.advanceAsync(ms)
const node = (name: string | undefined): VipSpeaker =>
  speakers.get(name ?? '') ?? expect.unreachable(`no speaker ${name}`)
const holders = (key: string): string[] =>
  [...speakers.values()]
    .filter(({ held }) => held.some(address => address.key === key))
    .map(({ name }) => name)

async function create(
  name: string,
  options: CreateSpeakerOptions = {},
  address = ipOf(name),
): Promise<VipSpeaker> {
  const host = network.host(`${name} ${address}`, address)
  const mac = Uint8Array.of(2, 0, 0, 0, 0, Number(address.split('.')[3]))
  host.setLink({
    name: 'eth0',
    mac,
    addresses: [{ address, prefixLength: 24, scope: 'global', usable: true }],
  })
  const common = {
    name,
    network: host,
    clock,
    log,
    random: seededRandom(mac[5] ?? 0),
    peers: names.map(ipOf),
  }
  const speaker = await createSpeaker({ ...common, ...options })
  speaker.on('acquired', ({ key, again }) => events.push(`${name} acquired ${key}${again ? ' again' : ''}`))
  speaker.on('released', ({ key }) => events.push(`${name} released ${key}`))
  speakers.set(speakers.has(name) ? `${name} ${address}` : name, speaker)
  return speaker
}

/** Starts three nodes, waits until they have converged, and forgets the events so far. */
async function startCluster(
  addresses: (name: string) => readonly VirtualAddress[],
  options: CreateSpeakerOptions = {},
): Promise<void> {
  for (const name of names) (await create(name, options)).setAddresses(addresses(name))
  await run(10_000)
  events.length = 0
}

async function close(speaker: VipSpeaker): Promise<void> {
  const closed = speaker.close()
  await run(2000)
  await closed
}

const isolate = (name: string): void => network.partition([`${name} ${ipOf(name)}`])

beforeEach(() => {
  clock = new FakeClock()
  network = new MemoryNetwork({ clock, random: seededRandom(1) })
  network.setDefaultPath({ delayMs: 0.2, jitterMs: 0.3 })
  speakers = new Map()
  log = new RecordingLogger()
  events = []
})

afterEach(async () => {
  for (const speaker of speakers.values()) await close(speaker)
  // The simulated TCP retransmits across a partition.
  network.heal()
  await run(15_000)
  expect(clock.pending).toBe(0)
})

describe('ownership', () => {
  it('elects one owner, which every node reports by key and by address', async () => {
    await startCluster(() => [web])
    const [owner] = holders('web')
    expect(holders('web')).toHaveLength(1)
    for (const speaker of speakers.values())
      expect([speaker.owner('web'), speaker.owner(web.address)]).toEqual([owner, owner])
    expect(node(owner).status().announcers[0]?.status).toMatchObject([
      { address: web.address, state: 'announced', via: ['eth0'] },
    ])
  })

  it('fails over to the next node of the failover order within half a second', async () => {
    await startCluster(() => [web])
    const [owner = '', standby] = node('a').explain('web')?.failoverOrder ?? []
    const changes: unknown[] = []
    node(standby).on('ownerChanged', change => changes.push(change))
    isolate(owner)
    await run(500)
    expect(events).toContain(`${standby} acquired web`)
    expect(changes).toEqual([{ ...web, owner: standby, previous: owner }])
  })

  it.each(names)('emits acquired last on the real owner after %s was partitioned', async name => {
    await startCluster(() => [web])
    const [owner] = holders('web')
    isolate(name)
    await run(5000)
    network.heal()
    await run(15_000)
    expect(holders('web')).toEqual([owner])
    expect(events.filter(event => event.includes('acquired')).at(-1)).toMatch(
      new RegExp(`^${owner} acquired web`),
    )
  })

  it('does not elect a node before its first address list', async () => {
    const preferred = [{ ...web, preferredNodes: ['a'] }]
    const late = await create('a')
    for (const name of ['b', 'c']) (await create(name)).setAddresses(preferred)
    await run(10_000)
    expect(holders('web')).toEqual([expect.stringMatching(/b|c/)])
    expect(node('b').owner('web')).toBe(holders('web')[0])
    late.setAddresses(preferred)
    await run(10_000)
    expect(holders('web')).toEqual(['a'])
  })

  it('hands its addresses over when it is closed, before it releases them', async () => {
    await startCluster(() => [{ ...web, preferredNodes: ['a', 'b'] }])
    await close(node('a'))
    expect(events).toEqual(['b acquired web', 'a released web'])
  })

  it('releases a removed address, and reports a changed key without moving the address', async () => {
    const mail = { key: 'mail', address: 'fd00::25', layer2: { interfaces: ['eth0'] } }
    await startCluster(() => [web, { address: '10.0.0.101' }])
    const [[first], [second]] = [holders('web'), holders('10.0.0.101')]
    for (const speaker of speakers.values()) speaker.setAddresses([{ ...web, key: 'www' }, mail])
    await run(2000)
    expect(events.filter(event => !event.includes('mail')).sort()).toEqual(
      [`${first} released web`, `${first} acquired www`, `${second} released 10.0.0.101`].sort(),
    )
  })

  it('agrees on owners when nodes list the addresses in different orders', async () => {
    const all = Array.from({ length: 20 }, (_, i) => ({
      address: `10.0.0.${100 + i}`,
      ...(i % 3 === 0 && { preferredNodes: ['c'] }),
    }))
    await startCluster(name => (name === 'a' ? all.toReversed() : all))
    for (const { address } of all) expect(holders(address)).toHaveLength(1)
    expect(
      node('a')
        .explain('10.0.0.101')
        ?.nodes.map(({ reason }) => reason),
    ).not.toContain('otherManifests')
  })
})

describe('nodeSelector', () => {
  const nodes = [
    { name: 'a', labels: { zone: 'x' } },
    {
      metadata: { name: 'b', labels: { zone: 'y' } },
      status: { addresses: [{ type: 'InternalIP', address: ipOf('b') }] },
    },
    { name: 'c', labels: { zone: 'x' }, address: ipOf('c') },
  ]

  it.each([{ zone: 'y' }, { matchExpressions: [{ key: 'zone', operator: 'NotIn', values: ['x'] }] }])(
    '%j limits the election, and nodes with an IP serve as peers',
    async nodeSelector => {
      for (const name of names) {
        const speaker = await create(name, { peers: [] })
        speaker.setNodes(nodes)
        speaker.setAddresses([{ ...web, nodeSelector }, { address: '10.0.0.101' }])
      }
      await run(10_000)
      expect([holders('web'), holders('10.0.0.101').length]).toEqual([['b'], 1])
      expect(node('a').explain('web')?.nodes[0]).toEqual({
        node: 'a',
        protocol: 'layer2',
        announces: false,
        reason: 'noMatchingAdvertisement',
        message: 'the node does not match the nodeSelector of the address',
      })
      await close(node('b'))
      expect(holders('web')).toEqual([])
    },
  )
})

describe('healthCheck', () => {
  it.each([
    ['returns false', () => false],
    ['throws', () => Promise.reject(new Error('refused'))],
    ['hangs', () => new Promise<boolean>(() => {})],
  ])('moves only its address when it %s on the owner, and moves it back', async (_, failing) => {
    let isHealthy = true
    const addresses = (name: string): VirtualAddress[] => [
      { ...web, preferredNodes: ['a', 'b'], healthCheck: () => name !== 'a' || isHealthy || failing() },
      { key: 'other', address: '10.0.0.101', preferredNodes: ['a'] },
    ]
    await startCluster(addresses)
    expect(holders('web')).toEqual(['a'])
    isHealthy = false
    await run(5000)
    expect([holders('web'), holders('other')]).toEqual([['b'], ['a']])
    // New closures keep the state of the check.
    node('a').setAddresses(addresses('a'))
    isHealthy = true
    await run(100)
    expect(holders('web')).toEqual(['b'])
    await run(15_000)
    expect(holders('web')).toEqual(['a'])
  })
})

describe('invalid addresses', () => {
  it.each([
    [{ address: '10.0.0.300' }, 'address', 'must be an IP address'],
    [{ address: '0.0.0.0' }, 'address', 'must be a unicast address'],
    [{ addresses: ['10.0.0.7', '224.0.0.5'] }, 'addresses[1]', 'must be a unicast address'],
    [{ addresses: [] }, 'addresses', 'at least one'],
    [{ address: 'fd00::7', bgp: false }, 'address', 'add ndp()'],
    [{ address: web.address }, 'address', 'already used by web'],
    [{ address: '10.0.0.7', nodeSelectr: {} }, '', 'did you mean "nodeSelector"'],
    [
      { address: '10.0.0.7', nodeSelector: { matchExpressions: [{ key: 'a', operator: 'Near' }] } },
      'nodeSelector',
      'Near',
    ],
    [{ address: '10.0.0.7', healthCheck: '/bin/true' }, 'healthCheck', 'must be a function, or a URL'],
    [{ address: '10.0.0.7', bgp: { communities: ['blue'] } }, 'bgp.communities', 'blue'],
    [{ address: '10.0.0.7', layer2: false, bgp: false }, '', 'no announcer'],
  ])('%j is reported once, and does not affect the valid ones', async (entry, field, message) => {
    const speaker = await create('a', { announcers: [arp(), bgp()] })
    const reported: unknown[] = []
    speaker.on('invalid', invalid => reported.push(invalid))
    const list = [web, { key: 'wrong', ...entry } as VirtualAddress]
    const expected = [{ key: 'wrong', field, message: expect.stringContaining(message) }]
    expect(speaker.setAddresses(list)).toEqual(expected)
    expect(speaker.setAddresses(list)).toEqual(expected)
    await run(10_000)
    expect(reported).toEqual(expected)
    expect(log.lines.filter(line => line.message.includes('invalid address'))).toHaveLength(1)
    expect(speaker.held).toEqual([web])
  })
})

describe('start and options', () => {
  const definition = { name: 'provider', claim() {} }

  it.each([
    [{ seeds: [] }, 'did you mean "peers"'],
    [{ stiky: true }, 'did you mean "sticky"'],
    [{ peers: '10.0.0.2' }, 'peers must be a list'],
    [{ bind: 7946 }, 'bind must be an endpoint'],
    [{ announcers: [arp] }, 'such as [arp(), ndp()]'],
    [{ announcers: [arp(), () => arp()] }, 'announcers[1] was not called'],
    [{ announcers: [definition] }, 'announcers[0] is only a definition: pass defineAnnouncer(definition)'],
    [{ announcers: [() => definition] }, 'announcers[0] returns only a definition: call it'],
    [{ announcers: [arp(), undefined] }, 'announcers[1] is undefined'],
    [{ announcers: ['arp'] }, 'announcers[0] must be the result of a call such as arp()'],
    [{ announcers: [() => {}] }, 'announcers[0] returns no announcer'],
    [{ announcers: [() => {}], stallTimeoutMs: 1000 }, 'announcers[0] returns no announcer'],
    [{ key: '' }, 'not empty'],
    [{ key: 'secret', keyFile: 'file' }, 'cannot be combined'],
    [{ stallTimeoutMs: 5 }, 'stallTimeoutMs must be'],
    [{ announcers: [] }, 'announcers must be a list'],
    [{ sticky: true, spread: true }, 'cannot be combined'],
  ])('rejects %j', async (options, message) => {
    await expect(create('a', options as CreateSpeakerOptions)).rejects.toThrow(message)
  })

  it.each([
    [{ peers: [{ address: '10.0.0.254', asn: 65000 }] }, 'bgp: asn: '],
    [{ asn: 65001, peers: [{ address: 'router', asn: 65000 }] }, 'peers[0].address'],
    [
      { asn: 65001, peers: [{ address: '10.0.0.254', asn: 65000, holdTimeSeconds: 1 }] },
      'peers[0].holdTimeSeconds',
    ],
    [{ asn: 65001, peers: [{ address: '10.0.0.254', peerASN: 65000 }] }, 'did you mean "asn"'],
  ])('bgp(%j) names the invalid option', (options, message) => {
    expect(() => bgp(options as never)).toThrow(message)
  })

  it('closes without ever having had an address list', async () => {
    const speaker = await create('a')
    await close(speaker)
    await expect(speaker.ready).resolves.toBeUndefined()
  })

  it('rejects ready with NAME_TAKEN for a duplicate name, and leaves the owner alone', async () => {
    await startCluster(() => [{ ...web, preferredNodes: ['a'] }])
    const twin = await create('a', {}, '10.0.0.9')
    const rejected = expect(twin.ready).rejects.toMatchObject({ code: 'NAME_TAKEN' })
    twin.setAddresses([{ ...web, preferredNodes: ['a'] }])
    await run(10_000)
    await rejected
    expect([twin.held, node('a').held]).toEqual([[], [web]])
  })

  it('announces the Services of a source under their names', async () => {
    const own = { apiVersion: 'metallb.io/v1beta1', metadata: { name: 'lan' } }
    const source = new MemorySource([
      { ...own, kind: 'IPAddressPool', spec: { addresses: ['10.0.0.100/32'] } },
      { ...own, kind: 'L2Advertisement' },
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { type: 'LoadBalancer' } },
    ])
    const speaker = await create('a', { source, standalone: true, peers: [] })
    await run(3000)
    expect([speaker.held, speaker.owner('default/web')]).toEqual([
      [{ key: 'default/web', address: web.address }],
      'a',
    ])
    expect(() => speaker.setAddresses([])).toThrow('option source')
  })
})

it('warns that gossip without a key is not encrypted, and names the option', async () => {
  await create('a', { keyFile: undefined })
  expect(log.lines[0]).toMatchObject({
    level: 'warn',
    fields: { advice: expect.stringContaining('keyFile') },
  })
})
