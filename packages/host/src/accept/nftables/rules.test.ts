import {
  type EndpointSlice,
  emptySnapshot,
  type Service,
  type ServiceEndpoint,
  type ServicePort,
  type Snapshot,
} from '@carillon/model'
import { describe, expect, it } from 'vitest'
import { type ServedAddress, targetsOf } from '../targets.ts'
import { noRules } from './nft-table.ts'
import * as rules from './rules.ts'
import { limitsOf } from './source-ranges.ts'

const web: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'default', name: 'web', labels: {}, annotations: {} },
  spec: {
    type: 'LoadBalancer',
    clusterIPs: [],
    ipFamilies: [],
    externalTrafficPolicy: 'Cluster',
    selector: {},
    ports: [
      { name: 'http', protocol: 'TCP', port: 80, targetPort: 8080 },
      { name: 'dns', protocol: 'UDP', port: 53 },
    ],
  },
  status: { loadBalancer: { ingress: [] } },
}
const slice: EndpointSlice = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    namespace: 'default',
    name: 'web-1',
    labels: { 'kubernetes.io/service-name': 'web' },
    annotations: {},
  },
  addressType: 'IPv4',
  ports: [{ name: 'http', protocol: 'TCP', port: 8081 }],
  endpoints: [
    { addresses: ['10.0.0.1'], conditions: {}, nodeName: 'a' },
    { addresses: ['10.0.0.2'], conditions: { ready: true }, nodeName: 'b' },
    { addresses: ['10.0.0.3'], conditions: { ready: false }, nodeName: 'b' },
    { addresses: ['10.0.0.4 } ; flush ruleset'], conditions: {}, nodeName: 'b' },
  ],
}
const addresses = [{ address: '192.0.2.1', services: ['default/web'] }]

const { limitingRules } = rules
const forwardingRules = (snapshot: Snapshot, of: readonly ServedAddress[], node: string) =>
  rules.forwardingRules(snapshot, of, targetsOf(snapshot, of, node))

it('forwards to ready endpoints, and masquerades for remote endpoints', () => {
  const snapshot = { ...emptySnapshot, services: [web], endpointSlices: [slice] }
  const { text, far } = forwardingRules(snapshot, addresses, 'a')
  expect(text).toContain(
    'dnat ip addr . port to numgen random mod 2 map { 0 : 10.0.0.1 . 8081, 1 : 10.0.0.2 . 8081 }',
  )
  expect(text).toContain('element inet carillon far4 { 10.0.0.2 . 8081 }')
  expect([...far]).toEqual([4])
})

it('uses only local endpoints with externalTrafficPolicy Local', () => {
  const local = { ...web, spec: { ...web.spec, externalTrafficPolicy: 'Local' } }
  const snapshot = { ...emptySnapshot, services: [local], endpointSlices: [slice] }
  expect(forwardingRules(snapshot, addresses, 'a').text).toContain('mod 1 map { 0 : 10.0.0.1 . 8081 }')
  expect(forwardingRules(snapshot, addresses, 'c').text).not.toContain('dnat ip addr')
})

it('redirects to the local target port without EndpointSlices', () => {
  const { text, far } = forwardingRules({ ...emptySnapshot, services: [web] }, addresses, 'a')
  expect(text).toMatch(/192\.0\.2\.1 \. tcp \. 80 : goto (\S+),.*192\.0\.2\.1 \. udp \. 53/)
  expect([...text.matchAll(/redirect to :(\d+)/g)].map(([, port]) => port)).toEqual(['8080', '53'])
  expect(far.size).toBe(0)
})

it('uses the first of two duplicate ports, which nftables would reject', () => {
  const [http, dns] = web.spec.ports as [ServicePort, ServicePort]
  const ports = [http, dns, { ...http, name: 'again', targetPort: 9090 }]
  const services = [{ ...web, spec: { ...web.spec, ports } }]
  const { text } = forwardingRules({ ...emptySnapshot, services }, addresses, 'a')
  expect(text.match(/192\.0\.2\.1 \. tcp \. 80 :/g)).toHaveLength(1)
  expect([...text.matchAll(/redirect to :(\d+)/g)].map(([, port]) => port)).toEqual(['8080', '53'])
})

describe('a terminating endpoint that is still serving', () => {
  const ending = { ready: false, serving: true, terminating: true }
  const at = (
    address: string,
    nodeName: string,
    conditions: ServiceEndpoint['conditions'],
  ): ServiceEndpoint => ({
    addresses: [address],
    conditions,
    nodeName,
  })
  const chosen = (policy: string, ...endpoints: readonly ServiceEndpoint[]): unknown => {
    const service = { ...web, spec: { ...web.spec, externalTrafficPolicy: policy } }
    const snapshot = { ...emptySnapshot, services: [service], endpointSlices: [{ ...slice, endpoints }] }
    const { text } = forwardingRules(snapshot, addresses, 'a')
    return [...text.matchAll(/\d+ : (10\.\S+) \. 8081/g)].map(([, address]) => address)
  }

  it('gets connections if no endpoint is ready', () => {
    expect(chosen('Cluster', at('10.0.0.1', 'a', ending), at('10.0.0.2', 'b', ending))).toEqual([
      '10.0.0.1',
      '10.0.0.2',
    ])
    expect(chosen('Cluster', at('10.0.0.1', 'a', ending), at('10.0.0.2', 'b', {}))).toEqual(['10.0.0.2'])
  })

  it('is used only on its own host with externalTrafficPolicy Local', () => {
    expect(chosen('Local', at('10.0.0.1', 'a', ending), at('10.0.0.2', 'b', {}))).toEqual(['10.0.0.1'])
    expect(chosen('Local', at('10.0.0.1', 'a', ending), at('10.0.0.2', 'a', {}))).toEqual(['10.0.0.2'])
  })

  it('gets no connections once it stops serving', () => {
    expect(chosen('Cluster', at('10.0.0.1', 'a', { ...ending, serving: false }))).toEqual([])
  })
})

/** A Service with both families, and these fields. */
const snapshotOf = (spec: Partial<Service['spec']>): Snapshot => ({
  ...emptySnapshot,
  services: [{ ...web, spec: { ...web.spec, ...spec } }],
})
const both = [...addresses, { address: '2001:db8::1', services: ['default/web'] }]

describe('loadBalancerSourceRanges', () => {
  /** The source filter chains, keyed by address and port. */
  const limits = (...loadBalancerSourceRanges: readonly string[]): unknown => {
    const { text } = limitingRules(snapshotOf({ loadBalancerSourceRanges }), both)
    const rules = new Map(
      [...text.matchAll(/chain (from\S+) \{\n\s+(.*)\n/g)].map(([, name, rule]) => [name, rule]),
    )
    return Object.fromEntries(
      [...text.matchAll(/(\S+ \. \w+ \. \d+) : goto (from\d-\d+)/g)].map(([, to = '', name]) => [
        to,
        rules.get(name),
      ]),
    )
  }

  it('drop other clients on all ports of the Service', () => {
    expect(limits('10.0.0.7/8', ' 192.0.2.0/25 ', '2001:db8:1::/48')).toEqual({
      '192.0.2.1 . tcp . 80': 'ip saddr != { 10.0.0.0-10.255.255.255, 192.0.2.0-192.0.2.127 } drop',
      '192.0.2.1 . udp . 53': 'ip saddr != { 10.0.0.0-10.255.255.255, 192.0.2.0-192.0.2.127 } drop',
      '2001:db8::1 . tcp . 80': 'ip6 saddr != { 2001:db8:1::-2001:db8:1:ffff:ffff:ffff:ffff:ffff } drop',
      '2001:db8::1 . udp . 53': 'ip6 saddr != { 2001:db8:1::-2001:db8:1:ffff:ffff:ffff:ffff:ffff } drop',
    })
  })

  it('close the Service to a family without valid ranges', () => {
    for (const range of ['2001:db8::/32', '10.0.0.0/33', '10.0.0.1', '0.0.0.0 } accept'])
      expect(limits(range)).toMatchObject({ '192.0.2.1 . tcp . 80': 'drop' })
  })

  const [one4, one6] = [['10.0.0.1-10.0.0.1'], ['fd00::1-fd00::1']]
  const ranges4 = [
    [[], 'unlisted'],
    [['10.0.0.1/32'], one4],
    [['0.0.0.0/0'], 'all'],
    [['10.0.0.1/32', ' 0.0.0.0/0'], 'all'],
    [['10.0.0.0/33'], []],
  ] as const
  const ranges6 = [
    [[], 'unlisted'],
    [['fd00::1/128'], one6],
    [['::/0'], 'all'],
    [['::/0', 'fd00::1/128'], 'all'],
  ] as const

  it.each([
    ['allow', 'all'],
    ['deny', []],
  ] as const)('apply to each family on its own, and %s an unlisted family', (unlisted, clients) => {
    for (const [texts4, clients4] of ranges4)
      for (const [texts6, clients6] of ranges6) {
        const loadBalancerSourceRanges = [...texts4, ...texts6]
        const found = limitsOf(snapshotOf({ loadBalancerSourceRanges }), both, unlisted)
        const otherwise = loadBalancerSourceRanges.length === 0 ? 'all' : clients
        expect(
          both.map(({ address }) => found.find(limit => limit.address === address)?.clients ?? 'all'),
          String(loadBalancerSourceRanges),
        ).toEqual([clients4, clients6].map(expected => (expected === 'unlisted' ? otherwise : expected)))
      }
  })

  it('are merged if they overlap', () => {
    expect(limits('10.1.0.0/16', '10.0.0.0/8', '10.0.0.0/8', '9.0.0.0/8')).toMatchObject({
      '192.0.2.1 . tcp . 80': 'ip saddr != { 9.0.0.0-9.255.255.255, 10.0.0.0-10.255.255.255 } drop',
    })
  })

  it('need no rules if they are empty or allow all clients', () => {
    expect(limitingRules(snapshotOf({}), both)).toBe(noRules)
    expect(limitingRules(snapshotOf({ loadBalancerSourceRanges: [] }), both)).toBe(noRules)
    expect(
      limitingRules(snapshotOf({ loadBalancerSourceRanges: ['10.0.0.0/8', '0.0.0.0/0', '::/0'] }), both),
    ).toBe(noRules)
  })

  it('also apply to forwarded connections', () => {
    const snapshot = snapshotOf({ loadBalancerSourceRanges: ['10.0.0.0/8'] })
    expect(forwardingRules(snapshot, both, 'a').text).toContain(
      'ip saddr != { 10.0.0.0-10.255.255.255 } drop',
    )
  })
})

describe('sessionAffinity ClientIP', () => {
  const rules = (endpoints: readonly ServiceEndpoint[], seconds?: number) => {
    const config =
      seconds === undefined ? {} : { sessionAffinityConfig: { clientIP: { timeoutSeconds: seconds } } }
    const snapshot = snapshotOf({ sessionAffinity: 'ClientIP', ...config })
    return forwardingRules({ ...snapshot, endpointSlices: [{ ...slice, endpoints }] }, addresses, 'a')
  }
  const [first, second] = slice.endpoints as [ServiceEndpoint, ServiceEndpoint]

  it('keeps a client at its endpoint for the given time', () => {
    expect(rules([first, second]).text).toContain('{ ip saddr timeout 10800s }')
    expect(rules([first, second], 60).text).toContain('{ ip saddr timeout 60s }')
  })

  it('keeps the affinity set of an endpoint when other endpoints change', () => {
    const [before, after] = [rules([first, second]).persistentSets, rules([second]).persistentSets]
    expect([before.size, after.size]).toEqual([2, 1])
    for (const name of after.keys()) expect(before.has(name)).toBe(true)
  })

  it('produces the same rules on every host', () => {
    expect(rules([second, first]).text).toBe(rules([first, second]).text)
  })
})

it('does not translate established TCP connections that arrive through a DSR tunnel', () => {
  const { text } = forwardingRules({ ...emptySnapshot, services: [web] }, addresses, 'a')
  const drop = 'iifname { "carillon1", "carillon2", "carillon3" } tcp flags & (syn | ack) != syn drop'
  const [chain = ''] = /chain arriving .*?vmap @services4/s.exec(text) ?? []
  expect(chain).toContain(drop)
})
