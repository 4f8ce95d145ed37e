import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { carillon } from './carillon.ts'

const folder = mkdtempSync(join(tmpdir(), 'carillon-unsafe-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(name: string, ...lines: readonly string[]): string {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`)
  return join(folder, name)
}

const key = write('key', randomBytes(32).toString('base64'))
const config = (...lines: readonly string[]): string => write('host.yaml', `keyFile: ${key}`, ...lines)
const peers = 'peers: [198.51.100.1]'
const routers = 'bgp: { asn: 1, peers: [{ address: 198.51.100.9, asn: 2 }] }'
const entry = (fields: string, address = '198.51.100.240'): string =>
  `addresses: [{ address: "${address}", ${fields} }]`
const group = (fields: string): string =>
  `addresses: [{ address: 198.51.100.240, syncGroup: g }, { address: 198.51.100.241, syncGroup: g, ${fields} }]`
const selfCheck = /a check of the VIP 198.51.100.240 tests its owner/

it.each([
  [['addresses: [198.51.100.240]'], /:2: error: addresses\[0\].address: without peers.*127.0.0.1/],
  [['peers: []', 'addresses: [dhcp:web]'], /without peers, every host would announce dhcp:web/],
  [
    [peers, routers, entry('preferredNodes: [a]')],
    /:4: error: addresses\[0\]: .* has preferredNodes.*bgp: false/,
  ],
  [[peers, routers, entry('onMove: /bin/true', '198.51.100.240%eth0')], /has onMove/],
  [[peers, routers, entry('onRelease: /bin/true')], /has onRelease/],
  [[peers, routers, group('nodes: [a]')], /has syncGroup/],
  [[peers, entry('healthCheck: "http://198.51.100.240/?from=localhost"')], selfCheck],
  [[peers, group('healthCheck: "tcp://198.51.100.240:80"')], selfCheck],
  [[peers, 'addresses: [198.51.100.240]', 'healthCheck: https://198.51.100.240/'], selfCheck],
  [[peers, entry('healthCheck: "http://[2001:DB8:0::1]/"', '2001:db8::1')], /the VIP 2001:db8::1 tests/],
  [[peers, 'accept: none', 'quorum: [a]', entry('lease: true')], /accept: a VIP with a lease needs local/],
  [[peers, 'accept: none', entry('onInterface: true', '198.51.100.240%eth0')], /needs accept: local/],
  [[peers, 'accept: none', entry('routes: [{ to: default, via: 198.51.100.9 }]')], /needs accept: local/],
])('run and validate refuse %j', async (lines, cause) => {
  const validated = await carillon('validate', config(...lines))
  expect(validated).toMatchObject({ code: 1, out: expect.stringMatching(cause) })
  expect(await carillon('run', config(...lines))).toEqual({ code: 1, out: '', err: validated.out })
})

it.each([
  [['peers: [127.0.0.1]', 'addresses: [198.51.100.240]']],
  [['peers: [lb.example]', 'addresses: [198.51.100.240]']],
  [['addresses: []']],
  [[routers, entry('layer2: false')]],
  [['vrrp: { virtualRouterIds: 50-99 }', 'addresses: [198.51.100.240]']],
  [[peers, routers, entry('preferredNodes: [a], bgp: true')]],
  [[peers, routers, entry('preferredNodes: [a], bgp: false')]],
  [[peers, routers, entry('preferredNodes: [a], layer2: {}')]],
  [[peers, routers, 'quorum: [a]', entry('preferredNodes: [a], lease: true')]],
  [[peers, routers, 'addresses: [198.51.100.240]', 'onMove: /bin/true']],
  [[peers, routers, entry('healthCheck: "http://198.51.100.240/"')]],
  [[peers, entry('healthCheck: "http://lb.example/198.51.100.240"')]],
  [
    [
      peers,
      'addresses: [198.51.100.240, { address: 198.51.100.241, healthCheck: "http://198.51.100.240/" }]',
    ],
  ],
])('validate accepts %j without a warning', async lines => {
  expect(await carillon('validate', config(...lines))).toMatchObject({ code: 0, out: 'valid' })
})

it('takes the peers from a flag', async () => {
  const file = config('addresses: [198.51.100.240]')
  expect(await carillon('validate', file, '--gossip-join', '127.0.0.1')).toMatchObject({ code: 0 })
})

it.each([
  ['a command', [entry('healthCheck: /usr/bin/curl 198.51.100.240')]],
  [
    'a VIP that manifests may announce by BGP',
    [
      entry('healthCheck: "http://198.51.100.240/"'),
      `manifests: [${write('bgp.yaml', '{ apiVersion: metallb.io/v1beta1, kind: BGPAdvertisement, metadata: { name: all } }')}]`,
    ],
  ],
])('only warns about the self-check of %s', async (_, lines) => {
  const { code, out } = await carillon('validate', config(peers, ...lines))
  expect([code, out]).toEqual([0, expect.stringMatching(selfCheck)])
})

it.each([
  [[], /--address: without peers.*--gossip-join/],
  [['--gossip-join', '127.0.0.1', '--check', 'http://198.51.100.240/'], /--check: a check of the VIP/],
])('run refuses --address with %j', async (flags, cause) => {
  const result = await carillon('run', '--address', '198.51.100.240', '--gossip-key-file', key, ...flags)
  expect(result).toMatchObject({ code: 1, err: expect.stringMatching(cause) })
})

describe('on hosts, a Service', () => {
  const pool = (spec = '', annotations = '', name = 'first', range = '198.51.100.240/29'): string =>
    `{ apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: { name: ${name}, annotations: { ${annotations} } }, spec: { addresses: [${range}], ${spec} } }\n---`
  const service = (name: string, annotations = ''): string =>
    `{ apiVersion: v1, kind: Service, metadata: { name: ${name}, annotations: { ${annotations} } }, spec: { type: LoadBalancer, ports: [{ port: 80 }] } }\n---`
  const request = 'metallb.io/loadBalancerIPs: 198.51.100.240'
  const planned = async (manifests: readonly string[], flags = ['--standalone']) => {
    const { out } = await carillon('plan', write('manifests.yaml', ...manifests), '--json', ...flags)
    const { services } = JSON.parse(out) as {
      services: { name: string; addresses: string[]; reason?: { code: string } }[]
    }
    return services.map(({ name, addresses, reason }) => [name, ...addresses, reason?.code].join(' ').trim())
  }

  it.each([
    ['a request', [pool(), service('web', request)]],
    ['a reservation', [pool('', 'carillon.io/reserved: 198.51.100.240=default/web'), service('web')]],
    ['autoAssign: true', [pool('autoAssign: true'), service('web')]],
  ])('gets its IP with %s', async (_, manifests) => {
    expect(await planned(manifests)).toEqual(['web 198.51.100.240'])
  })

  it.each([
    ['nothing', [pool(), service('web')]],
    ['a pool', [pool(), service('web', 'metallb.io/address-pool: first')]],
    [
      'a pool without autoAssign',
      [pool('autoAssign: false'), service('web', 'metallb.io/address-pool: first')],
    ],
  ])('is refused if it names %s, unlike in a cluster', async (_, manifests) => {
    expect(await planned(manifests)).toEqual(['web AddressNotRequested'])
    expect(await planned(manifests, [])).toEqual(['web 198.51.100.240'])
  })

  it('keeps its IP beside a refused Service', async () => {
    const automatic = pool('autoAssign: true', '', 'second', '203.0.113.0/30')
    const others = [service('web', request), service('www', 'metallb.io/address-pool: second')]
    expect(await planned([pool(), automatic, service('admin'), ...others])).toEqual([
      'admin AddressNotRequested',
      'web 198.51.100.240',
      'www 203.0.113.0',
    ])
  })

  it('keeps its requested IP without its automatic ones', async () => {
    const manifests = [pool(), service('web', `${request}, carillon.io/addresses: "2"`)]
    expect(await planned(manifests)).toEqual(['web 198.51.100.240 AddressNotRequested'])
  })

  it("is told no IP of a peer, or of the file's VIPs", async () => {
    const manifests = write('manifests.yaml', pool(), service('web'))
    const lines = ['peers: [198.51.100.240]', 'addresses: [198.51.100.241]', `manifests: [${manifests}]`]
    expect((await carillon('validate', config(...lines))).out).toContain('loadBalancerIPs: 198.51.100.242"')
  })

  it('is an error of validate that has the IP to paste', async () => {
    const manifests = write('manifests.yaml', pool(), service('admin'), service('web'))
    const refusal = expect.stringMatching(/error: .*web.*"metallb.io\/loadBalancerIPs: 198.51.100.241"/)
    for (const words of [[manifests, '--standalone'], [config(peers, `manifests: [${manifests}]`)]])
      expect(await carillon('validate', ...words)).toMatchObject({ code: 1, out: refusal })
    expect(await carillon('validate', manifests)).toMatchObject({ code: 0 })
  })
})
