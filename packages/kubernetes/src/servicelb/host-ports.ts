import type { Node, Service } from '@carillon/model'
import { canonicalAddress } from '@carillon/runtime'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { isFields } from '../fields.ts'
import { k3sPrefixes } from './node-selection.ts'
import { portsOf, type TakenPort } from './port-reservations.ts'
import { addressesOf } from './published-addresses.ts'
import type { RelatedKind } from './related-objects.ts'

/** The relevant fields of a Pod that uses host ports. */
export interface HostPortPod extends KubeObject {
  readonly node: string
  readonly hostPorts: readonly HostPort[]
}

/** A host port that a Pod uses. */
export interface HostPort {
  /** `TCP/80` */
  readonly port: string
  /** Absent: on every address of the node. */
  readonly address?: string
}

const listOf = (value: unknown): readonly Readonly<Record<string, unknown>>[] =>
  Array.isArray(value) ? value.filter(isFields) : []

/** With `hostNetwork`, every container port counts as a host port, as it does for the scheduler. */
function hostPortsOf(spec: Readonly<Record<string, unknown>>): readonly HostPort[] {
  const sidecars = listOf(spec.initContainers).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...sidecars, ...listOf(spec.containers)]
    .flatMap(({ ports }) => listOf(ports))
    .flatMap(({ protocol = 'TCP', hostPort, containerPort, hostIP }) => {
      const number = hostPort || (spec.hostNetwork === true ? containerPort : undefined)
      if (!number) return []
      const address = typeof hostIP === 'string' ? canonicalAddress(hostIP) : undefined
      const isAny = address === undefined || address === '0.0.0.0' || address === '::'
      return { port: `${protocol}/${number}`, ...(isAny ? {} : { address }) }
    })
}

/** Whether a Pod is a K3s ServiceLB or OpenELB proxy, which binds host ports on behalf of a Service. */
const isLoadBalancerProxy = ({ name = '', labels = {} }: KubeObject['metadata']): boolean =>
  name.startsWith('svclb-') ||
  k3sPrefixes.some(prefix => `${prefix}/svcname` in labels) ||
  // OpenELB's proxy Pods have no other label.
  labels.name?.startsWith('node-proxy-') === true

/** Keeps only a few fields of Pods with host ports, and drops all other Pods: a cluster may have 10,000. */
function reduce({ metadata, spec, status }: KubeObject): HostPortPod | undefined {
  if (!isFields(spec) || typeof spec.nodeName !== 'string' || isLoadBalancerProxy(metadata)) return undefined
  if (isFields(status) && (status.phase === 'Succeeded' || status.phase === 'Failed')) return undefined
  const hostPorts = hostPortsOf(spec)
  if (hostPorts.length === 0) return undefined
  const { namespace = '', name = '', labels = {} } = metadata
  return { metadata: { namespace, name, labels }, node: spec.nodeName, hostPorts }
}

/** How to watch the Pods that use host ports. */
export const hostPortPods: RelatedKind<HostPortPod> = {
  type: resourceTypes.pods,
  select: { fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' },
  transform: reduce,
  forbiddenWarning: 'may not read Pods, so conflicts with their host ports are not detected',
}

/** Whether traffic to the Service goes to the Pod anyway. */
function selects({ metadata, spec: { selector } }: Service, pod: HostPortPod): boolean {
  const wanted = Object.entries(selector)
  const { namespace, labels = {} } = pod.metadata
  return (
    wanted.length > 0 &&
    metadata.namespace === namespace &&
    wanted.every(([key, value]) => labels[key] === value)
  )
}

/** An index of the host ports that Pods use, by port and node. */
export class HostPorts {
  /** By port and node. */
  readonly #pods = new Map<string, Map<string, HostPortPod[]>>()

  constructor(pods: readonly HostPortPod[] = []) {
    for (const pod of pods)
      for (const { port } of pod.hostPorts) {
        const nodes = this.#pods.get(port) ?? new Map<string, HostPortPod[]>()
        this.#pods.set(port, nodes.set(pod.node, [...(nodes.get(pod.node) ?? []), pod]))
      }
  }

  /** Whether any Pod on any node uses a port of the Service as a host port. */
  concern(service: Service): boolean {
    return this.#pods.size > 0 && portsOf(service).some(port => this.#pods.has(port))
  }

  /** Finds a port of the Service that a Pod uses on this node. Publishing the node's IP would divert that Pod's traffic. */
  find(service: Service, node: Node): TakenPort | undefined {
    for (const port of portsOf(service)) {
      const pods = this.#pods.get(port)?.get(node.metadata.name) ?? []
      const pod = pods.find(candidate => !selects(service, candidate) && isReachable(candidate, port, node))
      if (pod) return { port, holder: `Pod ${pod.metadata.namespace}/${pod.metadata.name}` }
    }
    return undefined
  }
}

/** Whether the Pod binds the port on an IP that could be published, rather than only on 127.0.0.1 or the like. */
const isReachable = ({ hostPorts }: HostPortPod, port: string, node: Node): boolean =>
  hostPorts.some(
    hostPort =>
      hostPort.port === port &&
      (hostPort.address === undefined ||
        [...addressesOf(node, 'ExternalIP'), ...addressesOf(node, 'InternalIP')].includes(hostPort.address)),
  )
