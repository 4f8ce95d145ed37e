import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { RunOptions } from '../command-line/flags/run.ts'
import { fromFlags } from '../host/from-flags.ts'
import { merge } from '../host/merge.ts'
import { runSettings } from '../host/run-settings.ts'
import { objectsOf } from '../host/source.ts'
import { configText } from './print-config.ts'
import { isConfigFile, parseConfig } from './read-config.ts'

const flagsOf = (given: Partial<RunOptions>) =>
  fromFlags({ manifests: [], ...given } as RunOptions, new Map(Object.keys(given).map(key => [key, 'cli'])))
const parse = (text: string, flags: Partial<RunOptions> = {}) =>
  parseConfig({ path: 'carillon.yaml', text }, flagsOf(flags))
const settingsOf = (text: string, flags?: Partial<RunOptions>) => {
  const { settings, problems } = parse(text, flags)
  expect(problems).toEqual([])
  return runSettings(settings ?? expect.unreachable())
}
const linesOf = (text: string) =>
  parse(text).problems.map(({ place, field, message }) => `${place?.line} ${field}: ${message}`)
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
  [
    `${vip}    syncGroup: gatway\n  - { address: 192.0.2.2, syncGroup: gateway }\n  - { address: 192.0.2.3, syncGroup: gateway }`,
    '3 addresses[0].syncGroup: no other VIP is in this group; did you mean gateway?',
  ],
  [
    `${vip}    routes: [{ to: "::/0", via: 192.0.2.9 }]`,
    '3 addresses[0].routes[0].to: expected default, or an IPv4 prefix',
  ],
  [`${vip}    onInterface: true`, '3 addresses[0].onInterface: needs one interface, as in 192.0.2.1%eth1'],
  ['peers: [a, "b c"]', '1 peers[1]: write one list item for each value'],
  [
    'bgp: { asn: 1, peers: [{ address: 10.0.0.9, asn: 2, nodes: [a/b] }] }',
    /^1 bgp.peers\[0\].nodes: "a\/b"/,
  ],
  ['checkKey: /key', /^1 checkKey: the key \/key has no certificate/],
  ['bgp: { asn: 1, peers: [{ asn: 2 }] }', /^1 bgp.peers\[0\].address: is missing/],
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
  expect(linesOf(text)).toEqual([typeof expected === 'string' ? expected : expect.stringMatching(expected)])
  expect(parse(text).settings).toBeUndefined()
})

const peer = (fields: string) => `bgp: { asn: 1, peers: [{ address: 10.0.0.9, asn: 2, ${fields} }] }`

it.each([
  ['peers: [a]\nsticky:', '2 sticky: has no value'],
  [`${vip}    healthCheck: ~`, '3 addresses[0].healthCheck: has no value'],
  [`${vip}    nodes:`, '3 addresses[0].nodes: has no value'],
  [`${vip}    nodes: [a, b/c]`, '3 addresses[0].nodes[1]: expected a host name'],
  [`${vip}    preferredNodes: [a.example.]`, '3 addresses[0].preferredNodes[0]: expected a host name'],
  [
    `${vip}    nodes: [a-]\n    bgp: { asPathPrepend: 1 }\n${peer('port: 179')}`,
    '3 addresses[0].nodes[0]: expected a host name',
  ],
  [`${vip}    healthCheck: >\n      http://a/\n      http://b/\n`, 'healthCheck: is read as one item'],
  ['quorum: 2', '1 quorum: expected the name of a host, not a number'],
  ['quorum: a, b, c', '1 quorum: is read as one item'],
  [`${vip}    preferredNodes: [a b]`, '3 addresses[0].preferredNodes[0]: is read as one item'],
  ['layer2: { excludeInterfaces: "veth,docker" }', '1 layer2.excludeInterfaces: is read as one item'],
  [`${vip}    healthCheck: http://a/, http://b/`, '3 addresses[0].healthCheck: is read as one item'],
  [`${vip}onMove: /bin/a, /bin/b`, '3 onMove: is read as one item'],
  ...['012345', '0x1f', '1e3', '1.10', '1_000', '12345678901234567890'].map(password => [
    peer(`password: ${password}`),
    '1 bgp.peers[0].password: YAML reads this as a number',
  ]),
  ['peers: [a]\nlabel: 1.20', '2 label: YAML reads this as a number'],
  [`peers: ['192.0.2.1:7946']\n${vip}`, '3 addresses[0].address: 192.0.2.1 is in peers too'],
  ['peers: ["fd00::1"]\naddresses: fd00:0::1', '2 addresses[0].address: fd00::1 is in peers too'],
  [`addresses: 10.0.0.9\n${peer('port: 179')}`, '1 addresses[0].address: 10.0.0.9 is in bgp.peers too'],
])('reports the misreading of %j as an error, but still starts, as 0.3.0 did', (text, expected) => {
  expect(linesOf(text)).toEqual([expect.stringContaining(expected)])
  expect(parse(text)).toMatchObject({ settings: {}, problems: [{ severity: 'error' }] })
})

it.each([
  peer('password: 12345'),
  peer('password: "012345"'),
  'addresses:',
  `${vip}    healthCheck: tcp://192.0.2.10:80`,
  `${vip}    healthCheck: tcp://192.0.2.2:80\n  - 192.0.2.2`,
  `${vip}  - 192.0.2.2\nhealthCheck: 192.0.2.1=tcp://192.0.2.2:80`,
  `${vip}healthCheck: 192.0.2.1=tcp://127.0.0.1:80`,
  `${vip}    healthCheck: /usr/bin/curl -sf -H Host:192.0.2.1 http://127.0.0.1/`,
  `${vip}    layer2: false\n    healthCheck: tcp://192.0.2.1:80\n${peer('port: 179')}`,
  'layer2: { excludeInterfaces: "^veth.{1,3}$" }',
  `${vip}    healthCheck: /bin/grep -q a, /etc/file`,
  `name: 10.0.0.1\n${vip}    nodes: [10.0.0.1]`,
])('accepts %j', text => {
  expect(linesOf(text)).toEqual([])
})

it.each(['>', '|', '>+'])('reads a URL or a name in the block scalar %s without its line break', style => {
  const text = `${vip}    healthCheck: ${style}\n      http://a/\n\n    nodes: ${style}\n      a\n`
  expect(settingsOf(text).vips).toMatchObject([{ healthCheck: ['http://a/'], nodes: ['a'] }])
})

it.each([
  [`${vip}    healthCheck: /bin/nc -z 192.0.2.1 80`, 'addresses[0].healthCheck[0]', '192.0.2.1'],
  [`${vip}healthCheck: [/bin/true, /bin/dig @192.0.2.1]`, 'healthCheck[1]', '192.0.2.1'],
  [`addresses: fd00::1\nhealthCheck: fd00::1=/bin/curl http://[fd00:0::1]/`, 'healthCheck[0]', 'fd00::1'],
  [
    `${vip}    syncGroup: g\n  - { address: 192.0.2.2, syncGroup: g, healthCheck: '/bin/curl http://192.0.2.1/' }`,
    'addresses[1].healthCheck[0]',
    '192.0.2.1',
  ],
])('warns about a command that checks a layer 2 VIP itself in %j', (text, field, address) => {
  const message = expect.stringContaining(`a check of the VIP ${address} tests its owner`)
  expect(parse(text)).toMatchObject({ settings: {}, problems: [{ severity: 'warning', field, message }] })
})

it('lets a flag override its field, even with the default value', () => {
  const text = `http: 0.0.0.0:7472\ncheckOwners: false\nprofile: lan\n${vip}`
  const { http, announced, gossip, origins } = settingsOf(text, { http: '127.0.0.1:7472', checkOwners: 'on' })
  expect([http?.address, announced.checkOwners, gossip.profile]).toEqual(['127.0.0.1', true, 'lan'])
  expect(origins).toEqual({ http: 'flag', checkOwners: 'flag', gossipProfile: 'file', vips: 'file' })
})

it('names each setting of a conflict as the user wrote it', () => {
  expect(parse(`sticky: true\n${vip}`, { spread: true }).problems).toMatchObject([
    { field: 'sticky', message: expect.stringMatching(/^sticky and --spread cannot be combined/) },
  ])
  expect(() => parse(vip, { http: 'nowhere' })).toThrow('--http nowhere: not an IP address')
})

it('describes a rack: an unnumbered peer, a peer for some hosts, and prepending', () => {
  const settings = settingsOf(`
bgp:
  asn: 65001
  peers:
    - { interface: eth1.100, asn: external }
    - { address: 10.0.0.9, asn: 65000, nodes: [b, a] }
addresses: [{ address: 192.0.2.1, layer2: false, bgp: { asPathPrepend: 3 } }]`)
  const hosts = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['a', 'b'] }] }
  expect(objectsOf(settings)).toMatchObject([
    { kind: 'IPAddressPool' },
    { kind: 'BGPAdvertisement', spec: { asPathPrepend: 3 } },
    { kind: 'Service' },
    { metadata: { name: 'peer-eth1-100' }, spec: { interface: 'eth1.100', dynamicASN: 'external' } },
    { metadata: { name: 'peer-10-0-0-9' }, spec: { peerASN: 65000, nodeSelectors: [hosts] } },
  ])
})

it('prints a file that yields the same manifests, checks and settings as the flags', () => {
  const options = {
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
  const flags = runSettings(merge(flagsOf(options)))
  const text = configText(flags, {})
  const file = settingsOf(text)
  const leased = new Map([['dhcp:web', '192.0.2.7']])
  expect(objectsOf(file, leased)).toEqual(objectsOf(flags, leased))
  expect(file.checks.map(({ address }) => address)).toEqual(['fd00::1'])
  expect([file.gossip, file.http, file.announced.vrrp]).toEqual([
    { ...flags.gossip, keyOption: 'keyFile', nameOption: 'name', configOption: 'gossipConfig' },
    undefined,
    flags.announced.vrrp,
  ])
})

it('accepts the example of the Debian package, with and without its comment signs', () => {
  const text = readFileSync('deploy/debian/carillon.yaml', 'utf8')
  expect(settingsOf(text).vips).toBeUndefined()
  const active = text.replace(/^#(?! \S|$)/gm, '')
  expect(settingsOf(active).vips).toMatchObject([{ address: '192.168.1.240' }])
  for (const each of [active, active.replaceAll(/^/gm, '  ')])
    expect(isConfigFile({ path: '', text: each })).toBe(true)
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
  [`${vip}    preferredNodes: [a]\n    bgp: true`, []],
  [`${vip}    preferredNodes: [a]\n    layer2: {}\nsticky: true`, []],
  [`${vip}    preferredNodes: [a]\n    bgp: false`, []],
  [
    `${vip}    nodes: [192.0.2.7]`,
    ['3 addresses[0].nodes[0]: expected the name of a host, as "carillon members" shows it, not its IP'],
  ],
  [`${vip}    bgp: { localPref: 200 }`, ['3 addresses[0].bgp.localPref: has no effect']],
  [
    `${vip}  - 2001:db8::1`,
    ['3 addresses[1].address: no BGP peer carries IPv6, so 2001:db8::1 gets no route'],
  ],
])('with a router, accepts %j with the warnings %j', (text, expected) => {
  const warnings = parse(`${text}\n${router}`).problems
  expect(warnings.filter(({ severity }) => severity !== 'warning')).toEqual([])
  const lines = warnings.map(
    ({ place, field, message }) => `${place?.line} ${field}: ${message.split(': ')[0]}`,
  )
  expect(lines).toEqual(expected)
})

it('accepts a sync group with one member, with a warning', () => {
  const { settings, problems } = parse(`${vip}    syncGroup: gateway`)
  expect(settings?.vips).toMatchObject([{ syncGroup: 'gateway' }])
  expect(problems).toMatchObject([
    { severity: 'warning', field: 'addresses[0].syncGroup', message: 'no other VIP is in this group' },
  ])
})

it('locates a mistake in each of 10,000 entries', () => {
  const entries = Array.from(
    { length: 10_000 },
    (_, i) => `  - address: 10.0.${i >> 8}.${i & 255}\n    onMove:\n`,
  )
  const { problems } = parse(`addresses:\n${entries.join('')}`)
  expect(problems.map(({ place }) => place?.line)).toEqual(entries.map((_, i) => 3 + 2 * i))
})

it('locates an empty block scalar that ends the file', () => {
  expect(parse(`${vip}checkPeriodMs: |`).problems).toMatchObject([{ place: { line: 3, column: 16 } }])
})

it('finds a misspelled sync group after 500 groups of one VIP', () => {
  const nameOf = (i: number): string => `g${i}`.repeat(4)
  const groups = [...Array.from({ length: 500 }, (_, i) => nameOf(i)), 'gateway', 'gateway', 'gatewy']
  const entries = groups.map((name, i) => `  - { address: 10.0.${i >> 8}.${i & 255}, syncGroup: ${name} }\n`)
  expect(linesOf(`addresses:\n${entries.join('')}`)).toContainEqual(
    expect.stringContaining('addresses[502].syncGroup: no other VIP is in this group; did you mean gateway?'),
  )
})
