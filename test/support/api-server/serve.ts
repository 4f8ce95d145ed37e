import type { KubeApiServer, NewObject } from '@carillon/test-apiserver'

/** Adds a ready Pod named `<service>-<node>` on each node, with an EndpointSlice for it. */
export async function serve(server: KubeApiServer, service: string, nodes: readonly string[]): Promise<void> {
  for (const node of nodes) {
    const name = `${service}-${node}`
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' } }
    const spec = { nodeName: node, containers: [{ name: 'web', image: 'web' }] }
    const { metadata } = await server.store.create({ ...pod, spec } as NewObject)
    const conditions = ['Ready', 'ContainersReady'].map(type => ({ type, status: 'True' }))
    await server.store.updateStatus({ ...pod, status: { phase: 'Running', podIP: '10.1.0.1', conditions } })
    await server.store.create({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name,
        namespace: 'default',
        labels: {
          'kubernetes.io/service-name': service,
          'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
        },
      },
      addressType: 'IPv4',
      endpoints: [
        {
          addresses: ['10.1.0.1'],
          nodeName: node,
          conditions: { ready: true },
          targetRef: { kind: 'Pod', namespace: 'default', name, uid: metadata.uid },
        },
      ],
    } as NewObject)
  }
}
