import { emptySnapshot, type NodeConditions, type NodeMetadata, plan } from '@carillon/model'
import type { Member, Membership } from '@carillon/runtime'
import { FakeClock, MemoryMembership, RecordingLogger, RecordingMetrics } from '@carillon/runtime/testing'
import { forwardingSigns } from '@carillon/runtime/unstable'
import { expect, it } from 'vitest'
import {
  ad,
  allocation,
  bgpAd,
  config,
  node,
  peer,
} from '../../../../../model/src/test-support/plan-fixtures.ts'
import { Peers } from '../../inputs/peers.ts'
import { operatorMessages } from '../../messages.ts'
import { EligibilityReport } from './eligibility-report.ts'

const able: NodeConditions = { unable: {}, without: {} }
const unprivileged: NodeConditions = {
  unable: { ipv4: 'CAP_NET_RAW is missing', ipv6: 'no IPv6 here' },
  without: {},
}

const lan = config({ lan: { layer2: [ad()], families: [4] } })

function setup(membership?: Membership) {
  const standalone = true
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const metrics = new RecordingMetrics()
  const events: string[] = []
  const logged = new Map<string, NodeMetadata>()
  const peers = new Peers('a', membership)
  peers.metadataOf = ({ name }) => logged.get(name)
  const report = new EligibilityReport({
    node: 'a',
    clock,
    log,
    metrics,
    membership,
    messages: operatorMessages(standalone),
    peers,
    links: () => undefined,
    report: ({ type }) => events.push(type),
  })
  const follow = (own: NodeConditions, divergentNodes: readonly string[] = [], configured = lan): void => {
    const inputs = {
      snapshot: { ...emptySnapshot, nodes: ['a', 'b', 'c'].map(name => node(name)) },
      config: configured,
    }
    const pools = configured.pools.map(({ name }) => ({
      name,
      assignedIPv4: 0,
      assignedIPv6: 0,
      availableIPv4: 1,
      availableIPv6: 0,
    }))
    const planned = plan({
      ...inputs,
      allocation: { ...allocation({}), pools },
      alive: new Set(['a', 'b', 'c']),
      apart: new Set(divergentNodes),
      standalone,
      ignoreExcludeLb: false,
    })
    report.update({
      plan: planned,
      ownConfig: configured,
      configOn: () => configured,
      own,
      divergentNodes: new Set(divergentNodes),
    })
  }
  const lines = () => log.lines.map(({ level, message }) => `${level} ${message}`)
  const messages = (name: string): readonly string[] => {
    const member: Member = { name, address: '', liveness: 'alive' }
    return report.reasonsFor(name, member).map(({ message }) => message)
  }
  return { report, clock, metrics, events, said: logged, follow, lines, messages }
}

it('reports once that this node is ineligible, and once that it is eligible again', () => {
  const { follow, lines, events, metrics, messages } = setup()
  follow(able)
  expect(lines()).toEqual([])
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv4' })).toBe(1)
  follow(unprivileged)
  follow({ ...unprivileged, unable: { ipv4: 'eth0 is down' } })
  expect(messages('a')).toEqual(['cannot be elected for IPv4 addresses: eth0 is down'])
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv4' })).toBe(0)
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv6' })).toBeUndefined()
  follow(able)
  expect(lines()).toEqual([
    'warn this node cannot be elected for IPv4 addresses: CAP_NET_RAW is missing',
    'info this node is eligible for IPv4 addresses again',
  ])
  expect(events).toEqual(['stoodDown', 'standsAgain'])
})

it('a drained node is ineligible for all roles, and reports no recovery', () => {
  const { follow, events, metrics } = setup()
  follow(unprivileged)
  follow({ unable: { ipv4: 'it is drained' }, without: {}, drained: true })
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv4' })).toBe(0)
  follow(unprivileged)
  expect(events).toEqual(['stoodDown'])
})

it('a node with deprioritized addresses stays eligible for the rest', () => {
  const { follow, lines, metrics } = setup()
  const ranges = ['10.0.0.3-10.0.0.3', '10.0.0.7-10.0.0.9']
  follow({ ...able, lost: new Set(ranges), unserved: new Map([[ranges[0] ?? '', 'port 80 is closed']]) })
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv4' })).toBe(1)
  follow({ ...able, lost: new Set(['10.0.0.0/24']) })
  expect(metrics.value('carillon_speaker_stands', { duty: 'ipv4' })).toBe(0)
  follow(able)
  expect(lines()).toEqual([
    'warn this node has the lowest priority for 10.0.0.3: port 80 is closed',
    'warn this node has the lowest priority for 10.0.0.7-10.0.0.9: its replies do not arrive',
    'warn this node has the lowest priority for 10.0.0.0/24: its link to that subnet is down',
    'info this node has normal priority for 10.0.0.3 again',
    'info this node has normal priority for 10.0.0.7-10.0.0.9 again',
    'info this node has normal priority for 10.0.0.0/24 again',
  ])
})

it('does not report a removed role as recovered', () => {
  const { follow, events } = setup()
  follow(unprivileged)
  follow(unprivileged, [], config({}))
  expect(events).toEqual(['stoodDown'])
})

it('shows the conditions that peers publish, limited to their roles', () => {
  const { follow, said: logged, messages, report } = setup()
  follow(able)
  logged.set('b', { ...unprivileged, knows: '' })
  logged.set('c', { knows: '', unable: {}, without: { ipv4: new Set(['eth1']) } })
  expect(messages('b')).toEqual(['cannot be elected for IPv4 addresses: CAP_NET_RAW is missing'])
  expect(messages('c')).toEqual([])
  expect(report.reasonsFor('b', { name: 'b', address: '', liveness: 'dead' })).toEqual([])
  follow(
    able,
    [],
    config({ lan: { layer2: [ad({ name: 'one', interfaces: ['eth1'] }), ad()], families: [4] } }),
  )
  expect(messages('c')).toEqual([
    'cannot be elected for IPv4 addresses of L2Advertisement one: interface eth1 is missing or down',
  ])
})

it('a node is unavailable only if it can perform none of its roles', () => {
  const { follow, report } = setup()
  follow(unprivileged)
  expect(report.hasNoRoleAvailable).toBe(true)
  const both = { layer2: [ad()], bgp: [bgpAd()], families: [4] as const }
  follow(unprivileged, [], config({ lan: both }, [peer('tor')]))
  expect(report.hasNoRoleAvailable).toBe(false)
  follow(
    { unable: {}, without: { ipv4: new Set(['eth1']) } },
    [],
    config({ lan: [ad({ interfaces: ['eth1'] })] }),
  )
  expect(report.hasNoRoleAvailable).toBe(false)
  follow(unprivileged, [], config({}))
  expect(report.hasNoRoleAvailable).toBe(false)
})

it('reports hosts whose election config differs for some time, and when they agree again', () => {
  const { follow, clock, lines, events, messages } = setup()
  follow(able, ['b'])
  clock.advance(4000)
  follow(able)
  clock.advance(10_000)
  expect(events).toEqual([])
  follow(able, ['b'])
  follow(able, ['b', 'c'])
  expect(messages('b')).toEqual(['uses different manifests than a'])
  clock.advance(5000)
  follow(able, ['c'])
  clock.advance(5000)
  follow(able)
  expect(lines()).toEqual([
    'warn b, c use different manifests than a',
    'info all nodes use the same manifests again',
  ])
  expect(events).toEqual(['manifestsDiffer', 'manifestsAgree'])
})

it('a node without configuration blames itself, not its peers', () => {
  const { follow, messages } = setup()
  follow(able, ['b', 'c'], config({}))
  expect(messages('a')).toEqual(['has no configuration, unlike other nodes'])
  expect(messages('b')).toEqual([])
})

it('a node with a duplicate name is unavailable, and reports the IP of the other host', () => {
  const membership = Object.assign(new MemoryMembership('b', 'c'), { namesake: '10.0.0.9:7946' })
  const { follow, report, messages } = setup(membership)
  follow(able)
  expect(report.hasNoRoleAvailable).toBe(true)
  expect(messages('a')).toEqual(['announces nothing: the host at 10.0.0.9:7946 has the same node name'])
})

it('reports a sign once for all ranges, also if its text is truncated', () => {
  const { follow, messages } = setup()
  const ranges = ['0.0.0.0-10.0.0.3', '10.0.0.7-10.0.0.9']
  const unserved = new Map(ranges.map(range => [range, forwardingSigns.apiServer.slice(0, 30)]))
  follow({ ...able, lost: new Set(ranges), unserved })
  expect(messages('a')).toEqual([`may not reach Pods: ${forwardingSigns.apiServer}`])
})

it('distinguishes a witness from a drained node', () => {
  const { follow, report } = setup()
  follow({ ...able, drained: true })
  expect(report.isWitness('a')).toBe(false)
  follow({ ...able, drained: true }, [], config({}))
  expect(report.isWitness('a')).toBe(true)
})

it.each([
  [
    'the kernel refuses addresses',
    'a process that has dropped its privileges, as with setuid, lacks CAP_NET_ADMIN',
  ],
  ['the health check returned false', 'check the backend on that node: its health check is failing'],
])('the advice for "%s" names the cause', (why, advice) => {
  const { follow, report } = setup()
  const range = '10.0.0.1-10.0.0.1'
  follow({ ...able, lost: new Set([range]), unserved: new Map([[range, why]]) })
  const reasons = report.reasonsFor('a', { name: 'a', address: '', liveness: 'alive' })
  expect(reasons.map(reason => reason.advice)).toEqual([expect.stringContaining(advice)])
})
