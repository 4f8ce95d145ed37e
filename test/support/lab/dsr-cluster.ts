import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, KubeLab } from './kube-lab.ts'
import { setUp } from './lab.ts'
import { l2, pool, service } from './manifests.ts'
import { addPods, nodeWithPods } from './pods.ts'
import { broken, streamsWhile } from './streams.ts'

export const nodes = ['node-a', 'node-b', 'node-c'] as const
export const [vip4, vip6] = ['10.77.0.100', 'fd77::100']
export const port = 443
const streamServer = fileURLToPath(new URL('../programs/stream-server.mjs', import.meta.url))

const podOf = { IPv4: (i: number) => `10.244.${i}.5`, IPv6: (i: number) => `fd44:${i}::5` } as const
export const slices = (ready: readonly string[], of = 'web'): string =>
  (['IPv4', 'IPv6'] as const)
    .map(
      family => `---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: ${of}-${family.toLowerCase()}, namespace: default, labels: { kubernetes.io/service-name: ${of} } }
addressType: ${family}
endpoints: ${JSON.stringify(nodes.map((nodeName, i) => ({ addresses: [podOf[family](i)], conditions: { ready: ready.includes(nodeName), serving: true }, nodeName })))}
ports: [{ name: https, protocol: TCP, port: ${port} }, { name: quic, protocol: UDP, port: ${port} }]
`,
    )
    .join('')

/** Three Nodes with a Pod each, and the DSR Service `web`. No controller or speaker runs yet. */
export async function buildDsrCluster(name: string): Promise<KubeLab> {
  const web = service('web', {
    addresses: [vip4, vip6],
    annotations: { 'carillon.io/direct-return': 'true' },
    spec: {
      ipFamilyPolicy: 'RequireDualStack',
      ports: [
        { name: 'https', port, protocol: 'TCP' },
        { name: 'quic', port, protocol: 'UDP' },
      ],
    },
  })
  const lab = await KubeLab.build(
    name,
    nodes,
    [
      ...nodes.map(nodeWithPods),
      ...[pool('lan', '10.77.0.100-10.77.0.120', 'fd77::100-fd77::120'), l2('all')].map(inSystem),
      inDefault(web),
      slices(nodes),
    ],
    { gossip: 'fast' },
  )
  return setUp(lab, async () => {
    await addPods(lab, nodes)
    for (const node of nodes) {
      const server = lab.speakers.net.spawn(`pod-${node}`, process.execPath, [
        streamServer,
        node,
        String(port),
      ])
      if (server.stdout) await once(server.stdout, 'data')
    }
  })
}

/** Waits until new connections reach the Pods of all nodes. */
export const waitForAllPods = (lab: KubeLab): Promise<unknown> =>
  eventually(
    'all Pods to serve',
    () => streamsWhile(lab.speakers.net, { to: vip4, port }, async () => {}),
    found =>
      broken(found).length === 0 && new Set(found.flatMap(({ servers }) => servers)).size === nodes.length,
  )
