import { l2, node, pool, service } from '../../support/lab/manifests.ts'

/** The desired state of a soak run. Each edit changes one aspect of it. */
export interface DesiredState {
  /** The IPs announced on layer 2. */
  readonly lan: readonly string[]
  /** The prefixes that every node announces to the router. */
  readonly routed: readonly string[]
  /** The prefixes that only some nodes announce to the router. */
  readonly someRouted: readonly string[]
  readonly someNodes: readonly string[]
  /** A node that is excluded from layer 2 announcements. */
  readonly without?: string
}

export const router = { address: '10.77.0.2', asn: 64_900 }
export const asn = 64_500

const addresses = (count: number, third: (i: number) => string): readonly string[] =>
  Array.from({ length: count }, (_, i) => third(i))

/** A thousand addresses: 750 by ARP, 250 by BGP, half of these from three nodes only. */
export const initialState = (nodes: readonly string[]): DesiredState => ({
  lan: addresses(750, i => `10.77.${4 + Math.floor(i / 250)}.${1 + (i % 250)}`),
  routed: addresses(125, i => `10.88.0.${1 + i}`),
  someRouted: addresses(125, i => `10.88.1.${1 + i}`),
  someNodes: nodes.slice(0, 3),
})

/** Returns a valid edit: fewer Services, a node excluded from layer 2, or other nodes for some routes. */
export function edited(wanted: DesiredState, nodes: readonly string[], choice: number): DesiredState {
  const node = nodes[choice % nodes.length] as string
  if (choice % 3 === 0) return { ...wanted, lan: wanted.lan.slice(50), routed: wanted.routed.slice(20) }
  if (choice % 3 === 1) return { ...wanted, without: node }
  return { ...wanted, someNodes: nodes.filter(one => one !== node) }
}

/** The prefixes that a node should announce to the router, in order. */
export const routesOf = (wanted: DesiredState, node: string): readonly string[] =>
  [...wanted.routed, ...(wanted.someNodes.includes(node) ? wanted.someRouted : [])]
    .map(address => `${address}/32`)
    .toSorted()

/** The YAML documents for a desired state. */
export interface DesiredDocuments {
  /** Pools, advertisements, the BGP peer and its BFD profile. */
  readonly configuration: readonly string[]
  readonly nodes: readonly string[]
  /** Services by name. */
  readonly services: ReadonlyMap<string, string>
}

export function documentsOf(wanted: DesiredState, nodes: readonly string[]): DesiredDocuments {
  const { lan, routed, someRouted, someNodes, without } = wanted
  const object = (kind: string, version: string, name: string, spec: unknown): string =>
    `---\napiVersion: metallb.io/${version}\nkind: ${kind}\nmetadata: { name: ${name} }\nspec: ${JSON.stringify(spec)}\n`
  const among = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: someNodes }] }
  const others = { key: 'kubernetes.io/hostname', operator: 'NotIn', values: [without] }
  const selectors = without === undefined ? {} : { nodeSelectors: [{ matchExpressions: [others] }] }
  const configuration = [
    pool('lan', '10.77.4.0/22'),
    pool('routed', '10.88.0.0/24'),
    pool('some', '10.88.1.0/24'),
    l2('lan', { ipAddressPools: ['lan'], ...selectors }),
    object('BGPAdvertisement', 'v1beta1', 'routed', { ipAddressPools: ['routed'] }),
    object('BGPAdvertisement', 'v1beta1', 'some', { ipAddressPools: ['some'], nodeSelectors: [among] }),
    object('BFDProfile', 'v1beta1', 'patient', {
      receiveInterval: 300,
      transmitInterval: 300,
      detectMultiplier: 5,
    }),
    object('BGPPeer', 'v1beta2', 'router', {
      myASN: asn,
      peerASN: router.asn,
      peerAddress: router.address,
      connectTime: '1s',
      holdTime: '9s',
      bfdProfile: 'patient',
    }),
  ]
  const services = [...lan, ...routed, ...someRouted].map(address => {
    const name = `web-${address.replaceAll('.', '-')}`
    return [name, service(name, { addresses: [address] })] as const
  })
  return { configuration, nodes: nodes.map(name => node(name)), services: new Map(services) }
}

/** Returns the manifest file for a desired state. */
export function manifestsOf(wanted: DesiredState, among: readonly string[]): string {
  const { configuration, nodes, services } = documentsOf(wanted, among)
  return [...configuration, ...nodes, ...services.values()].join('')
}

/** A pool that overlaps another, so that the whole configuration is refused. */
export const overlapping: string = pool('overlapping', '10.77.4.0/24')

/**
 * A configuration that is refused: not YAML at all, a pool that overlaps another, the same object twice, or a
 * field of the wrong type.
 */
export function broken(text: string, choice: number): string {
  const wrong = [
    '---\nkind: IPAddressPool\n  metadata: {\n',
    overlapping,
    pool('lan', '10.99.0.0/24'),
    '---\napiVersion: metallb.io/v1beta2\nkind: BGPPeer\nmetadata: { name: odd }\nspec: { myASN: many, peerASN: 1, peerAddress: 10.0.0.1 }\n',
  ]
  return text + (wrong[choice % wrong.length] as string)
}

/** Truncates the manifests in the middle of an object, as a full disk would. */
export const half = (text: string, choice: number): string =>
  text.slice(0, text.indexOf('"ports"', Math.floor((text.length * (2 + choice)) / 10)))
