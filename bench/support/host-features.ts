// The inputs of bench/growth.ts.

/** A feature of a host's files, with this many entries. */
export interface Feature {
  /** Fields of the configuration file. */
  readonly file?: (count: number) => string
  readonly manifests?: (count: number) => string
  /** The most entries that a host accepts. */
  readonly limit?: number
}

const ipv4 = (i: number): string => `10.64.${1 + Math.floor(i / 250)}.${1 + (i % 250)}`
const repeat = (count: number, text: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => text(i)).join('')

/** Each entry has its own IPv4 address, unless `fields` has one. */
const entries =
  (fields: (i: number) => object, header: (count: number) => string = () => '') =>
  (count: number): string =>
    `${header(count)}addresses:\n${repeat(count, i => `  - ${JSON.stringify({ address: ipv4(i), ...fields(i) })}\n`)}`

/** A router for every 100 VIPs. None of them answers. */
const routers = (count: number): string =>
  `bgp:\n  asn: 65001\n  peers:\n${repeat(Math.ceil(count / 100), i => `    - { address: 10.77.0.${100 + i}, asn: 65000 }\n`)}`

const object = (apiVersion: string, kind: string, metadata: object, spec: object): string =>
  `---\n${JSON.stringify({ apiVersion, kind, metadata, spec })}\n`

/** A pool, an advertisement that selects it by a label, and a Service. */
function tenant(i: number): string {
  const name = `tenant-${i}`
  const labels = { tenant: name }
  return [
    object('metallb.io/v1beta1', 'IPAddressPool', { name, labels }, { addresses: [`${ipv4(i)}/32`] }),
    object(
      'metallb.io/v1beta1',
      'L2Advertisement',
      { name },
      { ipAddressPoolSelectors: [{ matchLabels: labels }] },
    ),
    object(
      'v1',
      'Service',
      { name },
      { type: 'LoadBalancer', loadBalancerIP: ipv4(i), ports: [{ port: 80 }] },
    ),
  ].join('')
}

export const features: Readonly<Record<string, Feature>> = {
  plain: { file: entries(() => ({})) },
  ipv6: { file: entries(i => ({ address: `fd77::1:${i.toString(16)}` })), limit: 3000 },
  preferredNodes: { file: entries(i => ({ nodes: ['n1', 'n2'], preferredNodes: [`n${1 + (i % 2)}`] })) },
  syncGroups: { file: entries(i => ({ syncGroup: `group-${Math.floor(i / 5)}` })) },
  checks: { file: entries(() => ({ healthCheck: 'tcp://127.0.0.1:7946' })) },
  trackInterfaces: { file: entries(() => ({ trackInterfaces: ['eth0'] })) },
  hooks: { file: entries(() => ({ onMove: '/bin/true' })) },
  routes: {
    file: entries(i => ({ routes: [{ to: `${ipv4(i).replace('10.64', '10.65')}/32`, via: '10.77.0.1' }] })),
  },
  onInterface: { file: entries(i => ({ address: `${ipv4(i)}%eth0`, onInterface: true })) },
  communities: { file: entries(i => ({ bgp: { communities: [`65000:${i % 10}`] } }), routers) },
  lease: {
    file: entries(
      () => ({ lease: true }),
      () => 'quorum: [n1]\n',
    ),
    limit: 100,
  },
  labelledPools: { manifests: count => repeat(count, tenant) },
}
