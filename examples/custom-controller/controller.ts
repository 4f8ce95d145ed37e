// Announces the IP of each FloatingIP from a node with a ready Pod, and writes that node into its status. Runs on every node.
import { env, exit } from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import * as k8s from '@kubernetes/client-node'
import { createSpeaker, followInformer } from 'carillon'
import { entriesOf, type FloatingIP } from './entries.ts'

const type = { group: 'example.org', version: 'v1', plural: 'floatingips' }
const config = new k8s.KubeConfig()
config.loadFromDefault()
const core = config.makeApiClient(k8s.CoreV1Api)
const custom = config.makeApiClient(k8s.CustomObjectsApi)
const nodes = k8s.makeInformer(config, '/api/v1/nodes', () => core.listNode())
const pods = k8s.makeInformer(config, '/api/v1/pods', () => core.listPodForAllNamespaces())
const ips = k8s.makeInformer<FloatingIP>(config, '/apis/example.org/v1/floatingips', () =>
  custom.listClusterCustomObject(type),
)

const speaker = await createSpeaker({ name: env.NODE_NAME, keyFile: env.KEY_FILE })
await followInformer(nodes, list => speaker.setNodes(list)).synced

// This node becomes eligible with its first list, so a restart during an API server outage takes no IP offline.
followInformer([ips, pods], ([ipList, podList], { revision }) =>
  speaker.setAddresses(entriesOf(ipList, podList), { revision }),
)
process.once('SIGTERM', () => void speaker.close().then(() => exit()))
await speaker.ready

/** Only the owner writes the status. If the IP has no owner, any node does. */
async function reconcileStatus(ip: FloatingIP): Promise<void> {
  const { name } = ip.metadata
  const state = speaker.state(name)
  if (!state || state.state === 'pending') return
  const status = { node: state.owner, message: state.message || undefined }
  if (ip.status?.node === status.node && ip.status?.message === status.message) return
  if (status.node !== undefined && !speaker.held.some(({ key }) => key === name)) return
  // The body has the cached resourceVersion, so a delayed write of a former owner is rejected with 409.
  await custom.replaceClusterCustomObjectStatus({ ...type, name, body: { ...ip, status } }).catch(error => {
    if (error.code !== 409) console.error(`cannot update the status of ${name}: ${error.message}`)
  })
}

// Level-triggered and rate-limited: each pass retries failed writes, and corrects those of other nodes.
for (;;) {
  for (const ip of ips.list()) await Promise.race([reconcileStatus(ip), sleep(5000)])
  await sleep(1000)
}
