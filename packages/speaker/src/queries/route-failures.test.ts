import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import { FakeClock } from '@carillon/runtime/testing'
import { beforeEach, expect, it } from 'vitest'
import type { ReportChannel } from './reports.ts'
import { RouteFailures } from './route-failures.ts'

type Routes = SpeakerStatus['announcers'][number]['status']

const [four, six] = ['10.89.0.220/32', 'fd89::220/128']
const failing: Routes = [
  { address: four, state: 'announced', via: ['tor'], error: null },
  {
    address: six,
    state: 'failed',
    via: [],
    error: { code: 'NO_NEXT_HOP', message: 'eth0 has no IPv6 address' },
  },
]
const fine: Routes = failing.map(entry => ({ ...entry, state: 'announced', via: ['tor'], error: null }))
const nodes = ['n1', 'n2', 'n3']
const route = (prefix: string, node: string): ServiceStatus['announcements'][number] => ({
  protocol: 'bgp',
  prefix,
  node,
  peer: 'tor',
  localPref: 0,
  communities: [],
})
const pair = {
  namespace: 'default',
  name: 'pair',
  announcements: [four, six].flatMap(prefix => nodes.map(node => route(prefix, node))),
  silent: [],
} as unknown as ServiceStatus

let clock: FakeClock
let handlers: Map<string, (message: Uint8Array) => void>

const channelOf = (node: string): ReportChannel => ({
  broadcast: () => {},
  sendTo: async (to, message) => handlers.get(to)?.(message),
  receive: handle => void handlers.set(node, handle),
})
const speaker = (node: string, routes: Routes): RouteFailures =>
  new RouteFailures({ node, routes: () => routes, channel: channelOf(node), clock })

beforeEach(() => {
  clock = new FakeClock()
  handlers = new Map()
})

it('lists a node that cannot announce a route as silent, whichever node is queried', async () => {
  const speakers = [speaker('n1', failing), speaker('n2', fine), speaker('n3', fine)]
  for (const entry of speakers) {
    const [service] = await entry.correct([pair])
    expect(service?.announcements).toEqual(
      pair.announcements.filter(entry => entry !== pair.announcements[3]),
    )
    expect(service?.silent).toEqual([
      { protocol: 'bgp', node: 'n1', because: 'cannotAnnounce', detail: `${six}: eth0 has no IPv6 address` },
    ])
  }
})

it('lists the nodes that do not respond as unconfirmed', async () => {
  const correcting = speaker('n2', fine).correct([pair])
  clock.advance(300)
  expect(await correcting).toEqual([{ ...pair, unconfirmed: ['n1', 'n3'] }])
})

it('ignores a malformed message', () => {
  speaker('n1', fine)
  const send = (text: string): void => handlers.get('n1')?.(new TextEncoder().encode(text))
  for (const text of [
    '',
    '{',
    '[]',
    '{"carillon":1,"says":"failing"}',
    '{"carillon":1,"node":"x","says":"failures"}',
  ])
    expect(() => send(text)).not.toThrow()
})

it('lists a route only for the peers that received it, and an address only if its node announces it', async () => {
  const shared: ServiceStatus['announcements'] = [
    ...['tor', 'spine'].map(peer => ({ ...route(four, 'n1'), peer }) as (typeof pair.announcements)[number]),
    { protocol: 'layer2', address: '10.89.0.220', node: 'n2', interfaces: ['eth0', 'nosuch0'] },
    { protocol: 'layer2', address: 'fd89::220', node: 'n2', interfaces: 'all' },
  ]
  speaker('n1', fine)
  speaker('n2', [
    { address: '10.89.0.220', state: 'announced', via: ['eth0'], error: null },
    { address: 'fd89::220', state: 'pending', via: [], error: null },
  ])
  const [service] = await speaker('n3', fine).correct([{ ...pair, announcements: shared }])
  expect(service?.announcements).toEqual([shared[0], { ...shared[2], interfaces: ['eth0'] }])
  expect(service?.silent).toEqual([
    { protocol: 'bgp', node: 'n1', because: 'cannotAnnounce', detail: expect.stringContaining('to spine') },
    {
      protocol: 'layer2',
      node: 'n2',
      because: 'cannotAnnounce',
      detail: expect.stringContaining('fd89::220'),
    },
  ])
})
