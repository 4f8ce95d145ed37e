import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, KubeLab, system } from './kube-lab.ts'
import { setUp } from './lab.ts'
import { l2, pool, service } from './manifests.ts'
import { addPods, nodeWithPods } from './pods.ts'

export const nodes = ['node-a', 'node-b', 'node-c'] as const
export const [vip4, vip6] = ['10.77.0.100', 'fd77::100']
export const outside = ['10.77.0.1', 'fd77::1']
export const port = 9000
export const program = (name: string): string =>
  fileURLToPath(new URL(`../programs/${name}.mjs`, import.meta.url))

const slice = (family: 'IPv4' | 'IPv6', addressOf: (i: number) => string): string => `---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: mail-${family.toLowerCase()}, namespace: default, labels: { kubernetes.io/service-name: mail } }
addressType: ${family}
endpoints: ${JSON.stringify(nodes.map((nodeName, i) => ({ addresses: [addressOf(i)], conditions: { ready: true }, nodeName })))}
ports: []
`

/** The shipped role lets a speaker read only the DaemonSet of this name. */
export const daemonSetName = 'carillon-speaker'

const daemonSet = `---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: ${daemonSetName}, namespace: ${system} }
spec:
  selector: { matchLabels: { app: speaker } }
  template:
    metadata: { labels: { app: speaker } }
    spec: { containers: [{ name: speaker, image: speaker, args: [--egress] }] }
`

/** Connects from a Pod. Returns the source IP and byte count that the server saw, or `none`. */
export const sourceSeen = async (
  lab: KubeLab,
  pod: string,
  to: string,
  size = 10,
  protocol = 'tcp',
): Promise<string> => {
  const args = [program('source-client'), to, String(port), String(size), '1', protocol]
  const { stdout } = await lab.speakers.net.exec(pod, process.execPath, args)
  return stdout.trim().replace(/^\d+ /, '')
}

/** Three Nodes with a Pod each, the egress Service `mail`, a controller, and a server outside. No speaker runs yet. */
export async function buildEgressCluster(gossip: 'lan' | 'fast'): Promise<KubeLab> {
  const objects = [
    ...nodes.map(nodeWithPods),
    ...[pool('lan', '10.77.0.100-10.77.0.120', 'fd77::100-fd77::120'), l2('all')].map(inSystem),
    inDefault(
      service('mail', {
        addresses: [vip4, vip6],
        annotations: { 'carillon.io/egress': 'true' },
        spec: { ipFamilyPolicy: 'RequireDualStack' },
      }),
    ),
    slice('IPv4', i => `10.244.${i}.5`),
    slice('IPv6', i => `fd44:${i}::5`),
    daemonSet,
  ]
  return setUp(await KubeLab.build('egress', nodes, objects, { gossip }), async lab => {
    const uid = await lab.kubectl(
      '-n',
      system,
      'get',
      'daemonset',
      daemonSetName,
      '-o',
      'jsonpath={.metadata.uid}',
    )
    const owner = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: daemonSetName, uid }
    const patch = JSON.stringify({ metadata: { ownerReferences: [owner] } })
    for (const name of nodes)
      await lab.kubectl('-n', system, 'patch', 'pod', `speaker-${name}`, '--type', 'merge', '--patch', patch)
    const { net } = lab.speakers
    const server = net.spawn('client', process.execPath, [program('source-server'), String(port)])
    if (server.stdout) await once(server.stdout, 'data')
    await addPods(lab, nodes)
    lab.controller(0)
  })
}

/** Waits until the Pod of each node uses the egress IPs of both families. */
export async function waitForEgress(lab: KubeLab): Promise<void> {
  for (const node of nodes)
    for (const [i, to] of outside.entries())
      await eventually(
        `${node} to use the egress IP for ${to}`,
        () => sourceSeen(lab, `pod-${node}`, to),
        seen => seen === `${[vip4, vip6][i]} 10`,
      )
}
