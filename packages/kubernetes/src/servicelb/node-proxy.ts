import type { Node, Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { failoverOrder } from '@carillon/runtime'
import type { SelectedNodes } from './node-selection.ts'
import { addressesOf } from './published-addresses.ts'
import { Tolerations } from './tolerations.ts'

/** Domain of the labels and annotations of OpenELB's node-proxy mode. */
const domain = 'node-proxy.openelb.kubesphere.io'

/** How many nodes a Service gets: with `deployment` one, with `daemonset` all. */
export type NodeProxyType = 'deployment' | 'daemonset'

/** Undefined if the Service does not request OpenELB's node-proxy mode, or has a `loadBalancerClass`. */
export function nodeProxyType({ metadata: { annotations }, spec }: Service): NodeProxyType | undefined {
  const mark = annotations['lb.kubesphere.io/v1alpha1']
  const type = annotations[`${domain}/type`]
  if (spec.loadBalancerClass || (mark !== 'openelb' && mark !== 'porter')) return undefined
  return type === 'deployment' || type === 'daemonset' ? type : undefined
}

/** Adds a synthetic class to a node-proxy Service, so that it can be selected by class. OpenELB itself has no class. */
export const withNodeProxyClass = (service: Service): Service =>
  nodeProxyType(service) === undefined
    ? service
    : { ...service, spec: { ...service.spec, loadBalancerClass: domain } }

/** Selects nodes as OpenELB does for its proxies. */
export class NodeProxySelection {
  readonly selected: SelectedNodes

  constructor(all: readonly Node[]) {
    const tolerations = new Tolerations(undefined)
    const nodes = all.filter(
      ({ metadata, spec }) =>
        !(`${domain}/exclude-node` in metadata.labels) && tolerations.accept(spec.taints),
    )
    const reason = `all nodes have taints, or the label ${domain}/exclude-node`
    this.selected = nodes.length > 0 ? { nodes } : { nodes, reason }
  }

  /** Orders candidates: the currently published node first, or else by failover order with externally reachable nodes first. */
  inOrder(service: Service, nodes: readonly Node[], published: ReadonlySet<Node>): readonly Node[] {
    const present = nodes.find(node => published.has(node))
    if (present) return [present, ...nodes.filter(node => node !== present)]
    const byName = new Map(nodes.map(node => [node.metadata.name, node]))
    const candidates = nodes.map(node => ({ node: node.metadata.name, score: isPreferred(node) ? 1 : 0 }))
    return failoverOrder(serviceKey(service), candidates).flatMap(name => byName.get(name) ?? [])
  }
}

/** OpenELB sets this label on nodes with an external IP. The misspelling is OpenELB's. */
const isPreferred = (node: Node): boolean =>
  `${domain}/external-ip-preffered` in node.metadata.labels || addressesOf(node, 'ExternalIP').length > 0

/** The annotations that list a Service's node IPs; null if there is no IP of that type. */
export function nodeProxyAnnotations(nodes: readonly Node[]): Readonly<Record<string, string | null>> {
  const listed = (type: 'ExternalIP' | 'InternalIP'): string | null =>
    [...new Set(nodes.flatMap(node => addressesOf(node, type)))].sort().join() || null
  return { [`${domain}/external-ip`]: listed('ExternalIP'), [`${domain}/internal-ip`]: listed('InternalIP') }
}
