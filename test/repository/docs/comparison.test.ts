import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { parseResource, plan, type Service } from '@carillon/core'
import { NodeBalancer } from '@carillon/kubernetes/servicelb'
import { expect, it } from 'vitest'
import { carillon, type Planned, planOf } from '../../packages/cli/carillon.ts'
import { bfd, bgp, dual, l2, node, peer, pool, service } from '../../packages/cli/manifests.ts'

const folder = new URL('../../../', import.meta.url)
const page = readFileSync(new URL('docs/comparison.md', folder), 'utf8')
const [heads = [], , ...rows] = page
  .slice(page.indexOf('\n| |'), page.indexOf('\nThe columns follow'))
  .trim()
  .split('\n')
  .map(line =>
    line
      .split('|')
      .slice(1, -1)
      .map(cell => cell.trim()),
  )

const nodes = [
  node('n1', { addresses: ['10.0.0.1', 'fd00::1'] }),
  node('n2', { addresses: ['10.0.0.2', 'fd00::2'] }),
]
const lan = [pool('lan', ['192.0.2.0/28', '2001:db8::/124']), l2()]
const web = async (words: Parameters<typeof service>[1] = {}, ...flags: string[]): Promise<Planned> =>
  planOf([...nodes, ...lan, service('web', words)], '--standalone', ...flags)
const addressesOf = ({ services }: Planned): readonly string[] => services.flatMap(one => one.addresses)
const ownersOf = ({ services }: Planned): readonly string[] =>
  services.flatMap(({ announcements }) => announcements.map(one => one.node))
const isValid = async (...manifests: readonly object[]): Promise<boolean> =>
  (await planOf(manifests)).problems.every(({ severity }) => severity !== 'error')
const help = async (command: string): Promise<string> =>
  (await carillon(command, command === 'run' ? '--help-all' : '--help')).out

/** The node with the smallest SHA-256 of its name and the address, as in MetalLB. */
function elected(names: readonly string[], address: string): string | undefined {
  const digest = (name: string): string => createHash('sha256').update(`${name}#${address}`).digest('hex')
  return names.toSorted((a, b) => (digest(a) < digest(b) ? -1 : 1))[0]
}

/** Counts the distinct IPs assigned to Services that have the same sharing key and these ports. */
async function sharedBy(...ports: readonly string[]): Promise<number> {
  const sharing = ports.map((port, i) =>
    service(`s${i}`, { ports: [port], asks: { 'allow-shared-ip': 'key' } }),
  )
  return new Set(addressesOf(await planOf([...nodes, ...lan, ...sharing], '--standalone'))).size
}

/** What `carillon servicelb` publishes for a Service, by the rules of ServiceLB. */
function nodeAddresses(clusterIPs: readonly string[]): string {
  const parsed = (object: object): never => parseResource(object)?.resource as never
  const ipFamilies = clusterIPs.map(ip => (ip.includes(':') ? 'IPv6' : 'IPv4'))
  const one: Service = parsed(service('web', { clusterIPs, spec: { ipFamilies } }))
  const conditions = [{ type: 'Ready', status: 'True' }]
  const ready = nodes.map(({ status, ...rest }) => ({
    ...rest,
    status: { ...(status as object), conditions },
  }))
  const balance = new NodeBalancer().update({ services: [one], nodes: ready.map(parsed), endpointSlices: [] })
  return balance.services.get('default/web')?.addresses.join(' ') ?? ''
}

type Check = () => unknown

/** A check for each feature that the comparison claims for Carillon, by row title and `Carillon: cell text`. */
const checks: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  'BGP routing policy': {
    'Carillon: import filter': async () => expect(await help('speaker')).toContain('--bgp-import'),
  },
  Pools: { 'Carillon: yes': async () => expect(addressesOf(await web())).toEqual(['192.0.2.0']) },
  'Dual-stack': {
    'Carillon: yes': async () => expect(ownersOf(await web({ clusterIPs: dual }))).toHaveLength(2),
  },
  'Shared IPs with port check': {
    'Carillon: yes': async () =>
      expect([await sharedBy('TCP/80', 'TCP/81'), await sharedBy('TCP/80', 'TCP/80')]).toEqual([1, 2]),
  },
  'Node IPs as Service IPs': {
    'Carillon: yes': () => expect(nodeAddresses(dual)).toBe('10.0.0.1 10.0.0.2 fd00::1 fd00::2'),
  },
  'External IPAM': {
    'Carillon: yes': async () => expect(await help('controller')).toMatch(/"http",\s+"netbox",\s+"phpipam"/),
  },
  DHCP: { 'Carillon: yes': async () => expect(await help('run')).toContain('dhcp:web') },
  'Layer 2 failover': {
    'Carillon: gossip': async () =>
      expect(ownersOf(await web({ asks: { loadBalancerIPs: '192.0.2.7' } }))).toEqual([
        elected(['n1', 'n2'], '192.0.2.7'),
      ]),
  },
  'Failover without the API server': {
    'Carillon: yes': async () =>
      expect([ownersOf(await web({}, '--alive', 'n1')), ownersOf(await web({}, '--alive', 'n2'))]).toEqual([
        ['n1'],
        ['n2'],
      ]),
  },
  'No preemption': { 'Carillon: optional': async () => expect(await help('speaker')).toContain('--sticky') },
  'Pod failover': {
    'Carillon: yes': async () => expect(await help('controller')).toContain('--pod-failover'),
  },
  BFD: {
    'Carillon: yes': async () => expect(await isValid(bfd('fast', { receiveInterval: 10 }))).toBe(true),
  },
  'Unnumbered BGP, VRF': {
    'Carillon: yes': async () =>
      expect([
        await isValid(peer({ peerAddress: null, interface: 'eth0' })),
        await isValid(peer({ vrf: 'red' })),
      ]).toEqual([true, true]),
  },
  'Aggregation, communities': {
    'Carillon: yes': async () => {
      const route = { aggregationLength: 28, communities: ['65000:1'], localPref: 7 }
      const objects = [...nodes, pool('lan', ['192.0.2.0/28']), peer(), bgp(route), service('web')]
      const { services } = await planOf(objects, '--standalone')
      const announced = { prefix: '192.0.2.0/28', communities: ['65000:1'], localPref: 7 }
      expect(services[0]?.announcements[0]).toMatchObject(announced)
    },
  },
  DSR: { 'Carillon: optional': async () => expect(await help('speaker')).toContain('--direct-return') },
  'Egress IP': { 'Carillon: yes': async () => expect(await help('speaker')).toContain('--egress') },
  'Health checks': {
    'Carillon: yes': async () => expect(await help('run')).toMatch(/--check .*--on-move /s),
  },
  'Dry run': {
    'Carillon: yes': async () =>
      expect((await web({}, '--alive', 'n1')).services[0]?.silent).toMatchObject([
        { node: 'n2', because: 'notAlive' },
      ]),
  },
  'Without Kubernetes': { 'Carillon: yes': async () => expect(await help('run')).toContain('--manifests') },
  'Library API': { 'Carillon: yes': () => expect(plan).toBeTypeOf('function') },
}

const says = (title: string, program: string): string =>
  `${program}: ${rows.find(([row]) => row === title)?.[heads.indexOf(program)]}`

it('every feature that the table claims for Carillon has a check', () => {
  const claimed = rows.filter(([, cell = '']) => !cell.startsWith('**no'))
  expect(claimed.map(([title]) => title)).toEqual(Object.keys(checks))
  for (const [title, row] of Object.entries(checks))
    expect(Object.keys(row)).toContain(says(title, 'Carillon'))
})

for (const [title, row] of Object.entries(checks))
  for (const [cell, check] of Object.entries(row))
    it(`${title}, ${cell}`, async () => {
      expect(cell).toBe(says(title, cell.slice(0, cell.indexOf(':'))))
      await check()
    })
