import { randomBytes } from 'node:crypto'
import type { NewObject } from '@carillon/test-apiserver'

/** Number of Node objects. Only the first few are backed by a lab host. */
export const nodeCount = 100

/** The nodes that can run a speaker have the first numbers. */
export const nodeName = (number: number): string => `node-${number}`

const own = { namespace: 'metallb-system' }

/** Returns the initial objects of the cluster, without Services. */
export function cluster(podAddresses: readonly string[]): readonly NewObject[] {
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: own.namespace } },
    ...Array.from({ length: nodeCount }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: nodeName(i), labels: { 'kubernetes.io/hostname': nodeName(i), rack: `${i % 10}` } },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    })),
    ...podAddresses.map((podIP, i) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...own, name: `speaker-${nodeName(i)}`, labels: { component: 'speaker' } },
      spec: { containers: [{ name: 'speaker', image: 'carillon' }] },
      status: { phase: 'Running', podIP },
    })),
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      metadata: { ...own, name: 'lan' },
      spec: { addresses: ['10.77.64.0/18'] },
    },
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      metadata: { ...own, name: 'probes' },
      spec: { addresses: ['10.77.32.0/20'], autoAssign: false },
    },
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'L2Advertisement',
      metadata: { ...own, name: 'lan' },
      spec: { ipAddressPools: ['lan'] },
    },
    // Probe Services are announced by node 0, so that the packet capture sees their announcements.
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'L2Advertisement',
      metadata: { ...own, name: 'probes' },
      spec: {
        ipAddressPools: ['probes'],
        nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': nodeName(0) } }],
      },
    },
  ]
}

/** Pads an object to its typical size in a cluster. Random text compresses worse than a real spec, status and managed fields. */
const padding = (kilobytes: number): Record<string, string> => ({
  'example.org/padding': randomBytes(750 * kilobytes).toString('base64'),
})

/** A further Node of 8 kB, and its speaker Pod of 6 kB, which is unreachable. */
export function remoteNode(number: number): readonly [node: NewObject, pod: NewObject] {
  const name = nodeName(number)
  const conditions = [{ type: 'Ready', status: 'True' }]
  return [
    {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { 'kubernetes.io/hostname': name }, annotations: padding(8) },
      status: { conditions },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        ...own,
        name: `speaker-${name}`,
        labels: { component: 'speaker' },
        annotations: padding(6),
      },
      spec: { nodeName: name, containers: [{ name: 'speaker', image: 'carillon' }] },
      status: { phase: 'Running', podIP: `10.99.${number >> 8}.${number & 255}`, conditions },
    },
  ]
}

/** A typical Helm-managed Service, and its EndpointSlice with three endpoints on three nodes. */
export function service(name: string, number: number): readonly [service: NewObject, slice: NewObject] {
  const labels = { 'app.kubernetes.io/name': name, 'app.kubernetes.io/managed-by': 'Helm' }
  const ports = [
    { name: 'http', port: 80 },
    { name: 'https', port: 443 },
  ]
  return [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: 'default', name, labels },
      spec: { type: 'LoadBalancer', selector: labels, ports },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        namespace: 'default',
        name: `${name}-slice`,
        labels: { ...labels, 'kubernetes.io/service-name': name },
      },
      addressType: 'IPv4',
      ports,
      endpoints: [0, 33, 66].map(step => ({
        addresses: [`10.244.${(number + step) % nodeCount}.${1 + (number % 250)}`],
        conditions: { ready: true, serving: true, terminating: false },
        nodeName: `node-${(number + step) % nodeCount}`,
      })),
    },
  ]
}
