import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { runSettings } from '../run-settings.ts'
import { defaultOptions } from './flag-fields.ts'
import { configText } from './print-config.ts'
import { isConfigFile, parseConfig } from './read-config.ts'

const parse = (text: string) => parseConfig({ path: 'carillon.yaml', text })
const settingsOf = (text: string) => {
  const result = parse(text)
  return 'config' in result
    ? runSettings(result.config.options)
    : expect.unreachable(JSON.stringify(result.problems))
}
const vip = 'addresses:\n  - address: 192.0.2.1\n'

it.each([
  ['keyfile: /key', '1 keyfile: unknown field; did you mean keyFile?'],
  ['gossip-join: [a]', '1 gossip-join: unknown field; did you mean peers?'],
  ['holdDownMs: 5s', '1 holdDownMs: expected a whole number from 0 up; did you mean 5000?'],
  ['profile: fastets', /^1 profile: expected one of .*; did you mean fastest\?/],
  ['sticky: true\nspread: true', /^1 sticky: sticky and spread cannot be combined/],
  ['peers: [a]\npeers: [b]', '2 peers: is set twice'],
  ['addresses:\n  - adress: 192.0.2.1', '2 addresses[0].adress: unknown field; did you mean address?'],
  [`${vip}  - 192.0.2.1/24`, '3 addresses[1].address: 192.0.2.1 is in addresses[0] too'],
  ['addresses: [192.0.2.1/33]', '1 addresses[0].address: the prefix length is too large'],
  [`${vip}    onMove: role master`, /^3 addresses\[0\].onMove\[0\]: give a URL/],
  [`${vip}    syncGroup: a`, '3 addresses[0].syncGroup: no other VIP is in this group'],
  [
    `${vip}    routes: [{ to: "::/0", via: 192.0.2.9 }]`,
    '3 addresses[0].routes[0].to: expected default, or an IPv4 prefix',
  ],
  [`${vip}    lease: true`, /^3 addresses\[0\].lease: needs the field quorum/],
  [
    `${vip}healthCheck: 192.0.2.2=/bin/true`,
    '3 healthCheck[0]: 192.0.2.2 matches no VIP of addresses; did you mean 192.0.2.1?',
  ],
  ['peers: [a]\nonMove: /bin/true', '2 onMove[0]: it matches no VIP of addresses'],
  [
    `${vip}    bgp: { communities: [x] }\nbgp: { asn: 1, peers: [{ address: 192.0.2.9, asn: 2 }] }`,
    /^3 addresses\[0\].bgp.communities/,
  ],
])('names the line, the field and the cause for %j', (text, expected) => {
  const result = parse(text)
  const lines =
    'problems' in result
      ? result.problems.map(({ place, field, message }) => `${place?.line} ${field}: ${message}`)
      : []
  expect(lines).toEqual([typeof expected === 'string' ? expected : expect.stringMatching(expected)])
})

it('prints a file that yields the same manifests, checks and settings as the flags', () => {
  const options = {
    ...defaultOptions,
    address: ['203.0.113.2/24%eth1', '192.0.2.1', 'fd00::1', 'dhcp:web'],
    interface: ['eth2', 'eth0'],
    prefer: ['192.0.2.1=a,b'],
    syncGroup: ['203.0.113.2,192.0.2.1'],
    gossipJoin: ['a', 'b:7000'],
    check: ['fd00::1=tcp://127.0.0.1:80'],
    checkOwners: 'off',
    http: 'off',
    garpCount: 2,
    vrrp: '50',
  } as const
  const flags = runSettings(options)
  const text = configText({ options, document: {} }, flags.addresses)
  const file = settingsOf(text)
  const leased = new Map([['dhcp:web', '192.0.2.7']])
  expect(file.addresses?.text(leased)).toBe(flags.addresses?.text(leased))
  expect(file.checks.map(({ address }) => address)).toEqual(['fd00::1'])
  expect([file.gossip, file.http, file.announced.vrrp]).toEqual([
    flags.gossip,
    undefined,
    flags.announced.vrrp,
  ])
})

it('accepts the example of the Debian package, with and without its comment signs', () => {
  const text = readFileSync('deploy/debian/carillon.yaml', 'utf8')
  expect(settingsOf(text).addresses).toBeUndefined()
  const active = text.replace(/^#(?! \S|$)/gm, '')
  expect(settingsOf(active).addresses?.fixed).toEqual(['192.168.1.240'])
  expect(isConfigFile({ path: '', text: active })).toBe(true)
})

it('runs the checks of a VIP only on the hosts that may hold it, and strictly with a lease', () => {
  const checksOn = (name: string) =>
    settingsOf(
      `name: ${name}\nquorum: [a, b, c]\n${vip}    lease: true\n    nodes: [a, b]\n    healthCheck: /bin/true`,
    ).checks
  expect([checksOn('a'), checksOn('c')]).toMatchObject([[{ address: '192.0.2.1', isStrict: true }], []])
})

const router = 'bgp: { asn: 1, peers: [{ address: 10.0.0.9, asn: 2 }] }'

it.each([
  [`${vip}    layer2: false\n    onMove: /bin/true`, ['4 addresses[0].onMove: has no effect']],
  [`${vip}    layer2: false\nsticky: true`, ['4 sticky: has no effect']],
  [`${vip}    preferredNodes: [a]`, ['3 addresses[0].preferredNodes: applies only to ARP and NDP']],
  [`${vip}    preferredNodes: [a]\n    layer2: {}\nsticky: true`, []],
  [`${vip}    preferredNodes: [a]\n    bgp: false`, []],
  [`${vip}    bgp: { localPref: 200 }`, ['3 addresses[0].bgp.localPref: has no effect']],
  [
    `${vip}  - 2001:db8::1`,
    ['3 addresses[1].address: no BGP peer carries IPv6, so 2001:db8::1 gets no route'],
  ],
])('with a router, accepts %j with the warnings %j', (text, expected) => {
  const result = parse(`${text}\n${router}`)
  const { warnings = [] } = 'config' in result ? result.config : expect.unreachable(JSON.stringify(result))
  const lines = warnings.map(
    ({ place, field, message }) => `${place?.line} ${field}: ${message.split(': ')[0]}`,
  )
  expect(lines).toEqual(expected)
})
