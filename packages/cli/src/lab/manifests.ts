/** Nodes and addresses of a lab. */
interface Lab {
  readonly nodes: readonly string[]
  readonly addresses: readonly string[]
  /** Names of further Services, which get free addresses of the pool. */
  readonly otherServices?: readonly string[]
}

/** The lab for layer 2. */
export interface LabManifests extends Lab {
  /** Nodes that may not announce. */
  readonly without?: readonly string[]
  readonly pinned?: PinnedService | undefined
}

/** A Service that only one node may announce, so that its VIP is down when that node fails. */
export interface PinnedService {
  readonly name: string
  readonly address: string
  readonly node: string
}

/** The lab with a router. */
export interface BgpManifests extends Lab {
  readonly asn: number
  readonly router: { readonly address: string; readonly asn: number }
}

/** Manifests with a pool, an L2Advertisement, a Service and the nodes. */
export function labManifests({ without = [], pinned, ...lab }: LabManifests): string {
  const selectors =
    without.length === 0
      ? ''
      : `
  nodeSelectors:
    - matchExpressions:
        - { key: kubernetes.io/hostname, operator: NotIn, values: [${without.join(', ')}] }`
  return cluster(
    lab,
    `apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: lab }
spec:
  ipAddressPools: [lab]${selectors}
${pinned ? pinnedManifests(pinned) : ''}`,
  )
}

const pinnedManifests = ({ name, address, node }: PinnedService): string => `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: solo }
spec:
  addresses: [${address}/32]
  autoAssign: false
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: solo }
spec:
  ipAddressPools: [solo]
  nodeSelectors:
    - matchLabels: { kubernetes.io/hostname: ${node} }
---
apiVersion: v1
kind: Service
metadata:
  name: ${name}
  annotations:
    metallb.io/address-pool: solo
spec:
  type: LoadBalancer
  ports: [{ port: 80 }]
`

/** Manifests with a pool, a BGPAdvertisement, a BGPPeer, a Service and the nodes. */
export function bgpManifests({ asn, router, ...lab }: BgpManifests): string {
  return cluster(
    lab,
    `apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: lab }
spec:
  ipAddressPools: [lab]
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: router }
spec:
  myASN: ${asn}
  peerASN: ${router.asn}
  peerAddress: ${router.address}
  connectTime: 1s
  dualStackAddressFamily: true
`,
  )
}

/** A range that starts at `address`, which ends in a decimal number. It has spare addresses, because a full pool raises a warning. */
const rangeFrom = (address: string): string =>
  `${address}-${address.replace(/\d+$/, last => String(Number(last) + 19))}`

function cluster({ nodes, addresses, otherServices = [] }: Lab, announced: string): string {
  const pool = addresses.map(address => `    - ${rangeFrom(address)}`).join('\n')
  const serviceObjects = otherServices.map(
    name => `---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec:
  type: LoadBalancer
  ports: [{ port: 80 }]
`,
  )
  const nodeObjects = nodes.map(
    node => `---
apiVersion: v1
kind: Node
metadata:
  name: ${node}
  labels: { kubernetes.io/hostname: ${node} }
`,
  )
  return `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lab }
spec:
  addresses:
${pool}
---
${announced}---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    metallb.io/loadBalancerIPs: ${addresses.join(',')}
spec:
  type: LoadBalancer
  ports: [{ port: 80 }]
${serviceObjects.join('')}${nodeObjects.join('')}`
}
