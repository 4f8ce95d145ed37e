// Runs on every node, and announces the IPs of each VirtualIP. One node also allocates the IPs, and writes the statuses.
import { createServer } from 'node:http'
import { env, exit } from 'node:process'
import { setInterval, setTimeout as sleep } from 'node:timers/promises'
import * as k8s from '@kubernetes/client-node'
import { AddressPool, createSpeaker, followInformer, join } from 'carillon'
import { entriesOf, reconcile, type VirtualIP } from './reconciler.ts'

const { NODE_NAME: name, KEY_FILE: keyFile = 'gossip.key', RANGES: ranges = '' } = env
const type = { group: 'example.org', version: 'v1', plural: 'virtualips' }
const config = new k8s.KubeConfig()
config.loadFromDefault()
const core = config.makeApiClient(k8s.CoreV1Api)
const custom = config.makeApiClient(k8s.CustomObjectsApi)
const nodes = k8s.makeInformer(config, '/api/v1/nodes', () => core.listNode())
const ips = k8s.makeInformer<VirtualIP>(config, '/apis/example.org/v1/virtualips', () =>
  custom.listClusterCustomObject(type),
)

const speaker = await createSpeaker({ name, keyFile, stallTimeoutMs: 15_000 })
createServer(speaker.httpHandler).listen(7472, '127.0.0.1')
// A Lease elects the leader, so the group needs no peers.
const group = await join({ name, keyFile, leases: {}, bind: { address: '127.0.0.1' } })
process.once('SIGTERM', () => void Promise.all([group.leave(), speaker.close()]).then(() => exit()))

await followInformer(nodes, list => speaker.setNodes(list)).synced
followInformer(ips, (list, { revision }) => speaker.setAddresses(entriesOf(list), { revision }))
await speaker.ready

/** The body has the cached resourceVersion, so a write that is based on an outdated object is rejected. */
async function writeStatus(body: VirtualIP): Promise<void> {
  await custom.replaceClusterCustomObjectStatus({ ...type, name: body.metadata.name, body }).catch(error => {
    if (![404, 409].includes(error.code)) console.error(`${body.metadata.name}: ${error.message}`)
  })
}

// Level-triggered and rate-limited: each pass retries the writes that have failed.
group.lead('virtual-ips', async ({ signal }) => {
  const pools = ranges.split(',').map(range => new AddressPool([range]))
  for await (const _ of setInterval(500, undefined, { signal })) {
    const writes = reconcile(ips.list(), pools, speaker).slice(0, 20).map(writeStatus)
    await Promise.race([Promise.all(writes), sleep(5000)])
  }
})
