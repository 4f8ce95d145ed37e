import type { AddressFault, VipVerdict } from '@carillon/core'
import type { Alert, NodeRow } from '@carillon/web'
import { expect, it } from 'vitest'
import { messageForAll, type ProblemGroup, problemGroups } from '../verdict-lines.ts'
import { type AlertContext, findAlerts } from './alerts.ts'

const nothing: AlertContext = {
  node: 'a',
  members: [],
  problems: [],
  source: undefined,
  pending: [],
  servicesOf: () => [],
  nodes: [],
  sessions: [],
  pools: [],
}

const node = (name: string, fields: Partial<NodeRow> = {}): NodeRow => ({
  name,
  liveness: 'alive',
  owns: 0,
  ...fields,
})
const report = {
  version: '1.0.0',
  startedAt: '2026-01-01T00:00:00Z',
  configuration: 'valid',
  standing: 'confirmed',
  load: 0,
  cpu: 0,
  memory: 0,
  failures: [],
  sessions: [],
} as const
/** The nodes that have a speaker are also members. */
function alertsOf(context: Partial<AlertContext>): readonly Alert[] {
  const members = (context.nodes ?? []).flatMap(({ name, liveness, obstacles = [] }) =>
    liveness === 'absent' ? [] : { name, address: '', liveness, obstacles },
  )
  return findAlerts({ ...nothing, members, ...context })
}
const found = (context: Partial<AlertContext>): readonly (readonly [string, string])[] =>
  alertsOf(context).map(({ severity, title }) => [severity, title])

it('returns no alerts for a healthy cluster', () => {
  expect(
    found({
      nodes: [node('a', { report: { ...report, health: 1 } })],
      pools: [{ name: 'p', assignedIPv4: 8, availableIPv4: 2, assignedIPv6: 0, availableIPv6: 0 }],
    }),
  ).toEqual([])
})

it('reports ineligible nodes, except those excluded by a label', () => {
  const message = 'cannot be elected for IPv4 addresses: CAP_NET_RAW is missing'
  const nodes = [
    node('a', {
      obstacles: [{ because: 'cannotAnnounce', duty: 'ipv4', message, advice: 'run it as root' }],
    }),
    node('b', { obstacles: [{ because: 'nodeLabeledExcludeBalancers', message: 'labelled', advice: '' }] }),
  ]
  expect(alertsOf({ nodes })).toMatchObject([
    { severity: 'warning', detail: `it ${message}`, advice: 'run it as root', view: 'nodes', search: 'a,' },
  ])
})

it('groups Services that are pending for the same reason, with advice', () => {
  const reason = { code: 'AllocationFailed', message: 'pool "lan" has no IPv4 address left. Add addresses' }
  const pending = ['a', 'b', 'c', 'd', 'e'].map(name => ({ service: `shop/${name}`, reason }))
  expect(
    findAlerts({
      ...nothing,
      pending: [...pending, { service: 'shop/x', reason: { ...reason, message: 'other' } }],
    }),
  ).toMatchObject([
    {
      title: '5 Services have no address',
      detail:
        'shop/a, shop/b, shop/c, shop/d, shop/e. AllocationFailed: pool "lan" has no IPv4 address left. Add addresses',
      count: 5,
    },
    { title: 'shop/x has no address' },
  ])
})

it('limits the number of distinct reasons', () => {
  const pending = Array.from({ length: 100 }, (_, i) => ({
    service: `shop/s${i}`,
    reason: { code: 'AllocationFailed', message: `no ${i}` },
  }))
  const all = findAlerts({ ...nothing, pending })
  expect(all).toHaveLength(41)
  expect(all.at(-1)).toMatchObject({ title: '60 more Services have no address', count: 60 })
})

const unannounced = (address: string, cause = 'all nodes are down'): AddressFault => ({
  address,
  code: 'unannounced',
  message: `no node announces ${address}: ${cause}`,
  advice: 'repair it',
  foundBy: 'a',
  since: '',
})
const down = (faults: readonly AddressFault[], fields: Partial<VipVerdict> = {}): readonly ProblemGroup[] =>
  problemGroups(
    faults.map(({ address, message, advice }) => ({
      address,
      state: 'down',
      cause: 'noEligibleNode',
      message,
      advice,
      nodes: [],
      ...fields,
    })),
  )
const one = unannounced('10.0.0.1')
const two = unannounced('10.0.0.2')

it.each([
  ['a verdict', { vipProblems: down([one]) }],
  ['a fault', { faults: [one] }],
  ['a verdict and a fault', { vipProblems: down([one]), faults: [one] }],
  [
    'a fault and a verdict in other words',
    { vipProblems: down([one], { cause: 'announcementFailed', message: 'no session' }), faults: [one] },
  ],
])("shows one error with the speaker's cause for an outage with %s", (_, context) => {
  expect(findAlerts({ ...nothing, ...context })).toMatchObject([
    { severity: 'error', title: 'No node announces 10.0.0.1', detail: one.message, advice: one.advice },
  ])
})

it('names all Services of a shared IP', () => {
  expect(found({ faults: [one], servicesOf: () => ['shop/a', 'shop/b'] })).toEqual([
    ['error', 'No node announces 10.0.0.1 (shop/a, shop/b)'],
  ])
})

it('groups VIPs with the same cause and names their Services, also if only some have a fault', () => {
  const servicesOf = (address: string): readonly string[] => [address === one.address ? 'shop/a' : 'shop/b']
  expect(findAlerts({ ...nothing, vipProblems: down([one, two]), faults: [one], servicesOf })).toMatchObject([
    {
      title: 'No node announces 2 addresses',
      detail: '10.0.0.1 (shop/a), 10.0.0.2 (shop/b): all nodes are down',
      search: '10.0.0.1, 10.0.0.2,',
      count: 2,
    },
  ])
})

it.each(['unannounced', 'failed'] as const)('keeps %s faults with different causes apart', code => {
  const faults = [one, unannounced('10.0.0.2', 'another cause')].map(fault => ({ ...fault, code }))
  expect(findAlerts({ ...nothing, faults })).toMatchObject(faults.map(({ message }) => ({ detail: message })))
})

it('shows no error for a VIP whose list of nodes is empty on purpose', () => {
  expect(found({ vipProblems: down([one], { cause: 'noNodes' }) })).toEqual([])
})

it('shows only a known outage as an error while this node is isolated', () => {
  const vipProblems = down([one], { state: 'unknown', cause: 'isolated', message: 'no peer answers' })
  const warning = ['warning', '10.0.0.1 is in an unknown state']
  expect(found({ vipProblems })).toEqual([warning])
  expect(found({ vipProblems, faults: [one] })).toEqual([['error', 'No node announces 10.0.0.1'], warning])
})

it('reports nodes, errors first', () => {
  expect(
    found({
      nodes: [
        node('absent', { liveness: 'absent' }),
        node('excluded', { liveness: 'absent', unfit: 'nodeLabeledExcludeBalancers' }),
        node('dead', { liveness: 'dead' }),
        node('suspect', { liveness: 'suspect' }),
        node('left', { liveness: 'left' }),
        node('deaf', { report: { ...report, health: 5 } }),
        node('alone', { report: { ...report, standing: 'isolated' } }),
        node('stale', { report: { ...report, configuration: 'stale' } }),
        node('broken', { report: { ...report, failures: ['arp: no permission'] } }),
      ],
    }),
  ).toEqual([
    ['error', 'broken has failed announcements'],
    ['warning', 'dead is down'],
    ['warning', 'suspect is not responding'],
    ['warning', 'deaf has degraded gossip health'],
    ['warning', 'alone is isolated'],
    ['warning', 'stale rejects invalid configuration objects'],
    ['warning', 'absent has no speaker'],
  ])
})

it('reports dead VIPs first, and then problems, the API server, sessions and full pools', () => {
  const verdict = { state: 'down', cause: 'healthCheck', message: 'x', advice: 'y', nodes: [] } as const
  const deadVip = { verdict, addresses: ['10.0.0.9'], subject: '10.0.0.9 is down', message: 'x' }
  const session = {
    peer: 'tor-1',
    at: '10.0.0.1',
    state: 'Active',
    since: '',
    routes: [1, 0, 1, 0],
    trouble: 'refused',
  } as const
  expect(
    found({
      source: { since: '2026-01-01T00:00:00Z', message: 'refused' },
      problems: [
        { severity: 'error', kind: 'IPAddressPool', name: 'p', field: 'spec.addresses', message: 'wrong' },
        { severity: 'warning', kind: 'BGPPeer', name: 'q', field: '', message: 'odd' },
      ],
      vipProblems: [deadVip],
      sessions: [
        { node: 'a', ...session },
        { node: 'b', ...session },
        { node: 'c', ...session, state: 'Established' },
      ],
      pools: [
        { name: 'full', assignedIPv4: 4, availableIPv4: 0, assignedIPv6: 0, availableIPv6: 0 },
        { name: 'tight', assignedIPv4: 1, availableIPv4: 9, assignedIPv6: 95, availableIPv6: 5 },
      ],
    }),
  ).toEqual([
    ['error', '10.0.0.9 is down'],
    ['error', 'IPAddressPool p'],
    ['warning', 'The API server is unreachable'],
    ['warning', 'BGPPeer q'],
    ['warning', '2 sessions with tor-1 are down'],
    ['warning', 'Pool full is full'],
    ['warning', 'Pool tight is nearly full'],
  ])
})

it.each([
  ['down', 'error'],
  ['degraded', 'warning'],
  ['unknown', 'warning'],
] as const)('gives the verdict %s the severity %s, as status does', (state, severity) => {
  const verdict = { state, cause: 'notReported', message: 'x', advice: 'y', nodes: [] } as const
  const problem = { verdict, addresses: ['10.0.0.9'], subject: '10.0.0.9', message: 'x' }
  expect(found({ vipProblems: [problem] })).toEqual([[severity, '10.0.0.9']])
})

it('groups the addresses that a node does not answer for, and reports a conflict once', () => {
  const fault = (address: string, code: 'silent' | 'conflict' | 'unannounced') =>
    ({
      address,
      code,
      node: 'a',
      message: `${address} is mute`,
      advice: 'x',
      foundBy: 'b',
      since: '',
    }) as const
  const faults = [fault('10.0.0.1', 'silent'), fault('10.0.0.2', 'silent'), fault('10.0.0.3', 'conflict')]
  expect(found({ faults: [...faults, fault('10.0.0.4', 'unannounced')] })).toEqual([
    ['error', 'No node announces 10.0.0.4'],
    ['error', 'a does not answer for 2 addresses'],
    ['error', 'Another device uses 10.0.0.3'],
  ])
})

it('names the root cause first in a two-node cluster: a failed peer, or a local link', () => {
  const dead = node('b', { liveness: 'dead' })
  const isolated = { ...report, standing: 'isolated' } as const
  const alone = node('a', { report: isolated })
  expect(alertsOf({ nodes: [alone, dead] })).toMatchObject([
    { title: 'b is down', detail: '', view: 'nodes', search: 'b,' },
  ])
  const message = 'cannot be elected for IPv4 addresses: eth0 has no carrier'
  const obstacles = [{ because: 'cannotAnnounce', duty: 'ipv4', message, advice: 'plug it in' }] as const
  const cut = node('a', { report: isolated, obstacles })
  expect(found({ nodes: [dead, cut], cutOff: true }).slice(0, 2)).toEqual([
    ['warning', 'a is disconnected'],
    ['warning', 'a is isolated: either it is cut off itself, or b is down'],
  ])
})

it('has the warnings of status about the gossip key, the expected members and DHCP leases', () => {
  const context = {
    unencrypted: true,
    unanswered: ['10.0.0.2:7946'],
    warnings: ['dhcp:web has no lease'],
  } as const
  expect(found(context).map(([, title]) => title)).toEqual([
    expect.stringContaining('gossip has no key'),
    'cannot reach the expected members at 10.0.0.2:7946',
    'dhcp:web has no lease',
  ])
})

it.each([
  ['10.0.0.1 is held by "c"', '10.0.0.1', 'each VIP is held by "c"'],
  ['no node announces 10.0.0.1: all are down', '10.0.0.1', 'all are down'],
  [
    'b does not answer for 7.0.0.1: ask 127.0.0.1 or 7.0.0.10',
    '7.0.0.1',
    'b does not answer for these VIPs: ask 127.0.0.1 or 7.0.0.10',
  ],
  [
    'b cannot announce fd00::1: fd00::1:2 is its IP',
    'fd00::1',
    'b cannot announce these VIPs: fd00::1:2 is its IP',
  ],
])('rewords "%s" for a group of VIPs', (message, address, expected) => {
  expect(messageForAll(message, address)).toBe(expected)
})

it('does not warn about a full pool without autoAssign', () => {
  const full = { name: 'p', assignedIPv4: 1, availableIPv4: 0, assignedIPv6: 0, availableIPv6: 0 }
  expect(found({ pools: [full] })).toHaveLength(1)
  expect(found({ pools: [{ ...full, autoAssign: false }] })).toEqual([])
})

it('returns one warning for a node whose health checks fail', () => {
  const failing = { because: 'cannotAnnounce', healthCheck: '', message: '', advice: '' } as const
  expect(found({ nodes: [node('b', { obstacles: [failing, failing] })] })).toEqual([
    ['warning', 'Health check failed on b'],
  ])
})
