import { routerAs } from '../site/router.ts'
import type { Manifest } from './api-store.ts'
import type { KubernetesNode } from './node.ts'
import { type Service, vipOf } from './scenario.ts'

export const namespace = 'metallb-system'

function setting(kind: string, name: string, spec: object, version = 'v1beta1'): Manifest {
  return { apiVersion: `metallb.io/${version}`, kind, metadata: { name, namespace }, spec }
}

export const layer2Manifests: readonly Manifest[] = [
  setting('IPAddressPool', 'lan', { addresses: ['10.9.1.0/24'] }),
  setting('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
]

export function bgpManifests(peerAddress: string): readonly Manifest[] {
  return [
    setting('IPAddressPool', 'routed', { addresses: ['10.7.0.0/24'] }),
    setting('BGPAdvertisement', 'routed', { ipAddressPools: ['routed'] }),
    setting('BGPPeer', 'router', { peerAddress, peerASN: routerAs, myASN: routerAs + 1 }, 'v1beta2'),
  ]
}

/** A LoadBalancer Service with its assigned VIP. With `isRemoved`, it has another type and no VIP. */
export function serviceManifest(service: Service, isRemoved: boolean): Manifest {
  const annotations = service.syncGroup ? { 'carillon.io/sync-group': service.syncGroup } : {}
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `web-${service.id}`, namespace: 'default', annotations },
    spec: {
      type: isRemoved ? 'ClusterIP' : 'LoadBalancer',
      externalTrafficPolicy: service.policy,
      ports: [{ port: 80, protocol: 'TCP' }],
    },
    status: { loadBalancer: { ingress: isRemoved ? [] : [{ ip: vipOf(service) }] } },
  }
}

/** @param hosts the nodes with a running or terminating Pod of the Service */
export function sliceManifest(service: Service, hosts: readonly KubernetesNode[]): Manifest {
  const name = `web-${service.id}`
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [{ port: 80, protocol: 'TCP' }],
    endpoints: hosts.map(node => ({
      addresses: [node.podIpOf(service)],
      nodeName: node.name,
      conditions: node.runs(service)
        ? { ready: node.isReady, serving: node.isReady }
        : { ready: false, serving: node.isReady, terminating: true },
    })),
  }
}

export function nodeManifest(node: KubernetesNode): Manifest {
  const labels = node.has('exclude') ? { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } : {}
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: node.name, labels },
    spec: { unschedulable: node.has('cordon') },
    status: {
      addresses: [{ type: 'InternalIP', address: node.host.address }],
      conditions: [{ type: 'Ready', status: node.isReady ? 'True' : 'Unknown' }],
    },
  }
}

export function speakerPodManifest({ name, host }: KubernetesNode): Manifest {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `speaker-${name}`, namespace },
    spec: { nodeName: name },
    status: { podIP: host.address },
  }
}
