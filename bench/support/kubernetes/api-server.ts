import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { argv, stdin, stdout } from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { KubeApiServer, type NewObject } from '@carillon/test-apiserver'
import { parse } from 'yaml'
import { cluster, nodeCount, remoteNode, service } from './objects.ts'

// Runs the test API server with a populated cluster: `api-server.js ADDRESS KUBECONFIG POD-ADDRESS...`. Reads
// one command per line and responds with one line of JSON:
//   services COUNT   creates Services with their EndpointSlices
//   nodes COUNT      adds Nodes with speaker Pods, until there are COUNT
//   unready COUNT    marks the first COUNT added Nodes and their Pods as not ready
//   reads            counts the read requests since the last `reads` or `services`
//   writes           counts the write requests since `services`
//   restart          compacts the watch history and goes down for a second
//   change SECONDS   changes 200 Services per second
const [address = '', kubeconfig = '', ...podAddresses] = argv.slice(2)
// This file runs compiled, in node_modules/.cache/bench/support/kubernetes.
const crds = fileURLToPath(new URL('../../../../../deploy/crds', import.meta.url))

const server = await KubeApiServer.start({ host: address, nodePorts: [10_000, 65_000] })

async function create(object: NewObject): Promise<void> {
  const created = await server.store.create(object)
  // As in Kubernetes, a create request ignores the status.
  if (object.status !== undefined) await server.store.updateStatus({ ...created, status: object.status })
}

/** Changes an annotation that speakers ignore, as a rollout does. */
async function change(name: string, tick: number): Promise<void> {
  const annotations = { 'example.org/revision': `${tick}` }
  const key = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name }
  await server.store.patch(key, { metadata: { annotations } })
}

async function markUnready(object: NewObject): Promise<void> {
  const conditions = [{ type: 'Ready', status: 'False' }]
  await server.store.updateStatus({ ...object, status: { ...(object.status as object), conditions } })
}

async function handle(command: string, count: number): Promise<unknown> {
  if (command === 'nodes') {
    for (let i = nodeCount; i < count; i++) for (const object of remoteNode(i)) await create(object)
    return {}
  }
  if (command === 'unready') {
    for (let i = nodeCount; i < nodeCount + count; i++)
      for (const object of remoteNode(i)) await markUnready(object)
    return {}
  }
  if (command === 'reads') {
    const { requests } = server
    const reads = { all: requests.count() - requests.writes(), watches: requests.count('watch') }
    requests.reset()
    return reads
  }
  if (command === 'writes')
    return {
      services: server.requests.writes('services/status') + server.requests.writes('services'),
      all: server.requests.writes(),
    }
  if (command === 'restart') {
    server.faults.compact()
    await server.faults.down()
    await pause(1000)
    await server.faults.up()
    return {}
  }
  if (command === 'change') {
    for (let tick = 0; tick < count * 20; tick++) {
      const due = pause(50)
      for (let i = 0; i < 10; i++) await change(`web-${(tick * 10 + i) % 5000}`, tick)
      await due
    }
    return {}
  }
  for (let i = 0; i < count; i++) for (const object of service(`web-${i}`, i)) await create(object)
  server.requests.reset()
  return {}
}

for (const name of readdirSync(crds).filter(file => file.endsWith('.yaml'))) {
  const definition = parse(readFileSync(join(crds, name), 'utf8'))
  // The conversion webhook is not running.
  delete definition.spec.conversion
  await create(definition)
}
for (const object of cluster(podAddresses)) await create(object)
writeFileSync(kubeconfig, server.kubeconfig())

const lines = createInterface(stdin)
stdout.write('{}\n')
for await (const line of lines) {
  const [command = '', count] = line.split(' ')
  stdout.write(`${JSON.stringify(await handle(command, Number(count)))}\n`)
}
