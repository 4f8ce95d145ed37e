import { env, execPath } from 'node:process'
import type { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { it } from 'vitest'
import { KubernetesCluster } from '../../test/support/cluster/cluster.ts'
import { enableDirectReturn } from '../../test/support/cluster/direct-return.ts'
import { webServers, webService } from '../../test/support/cluster/objects.ts'
import { eventually } from '../../test/support/eventually.ts'
import { addressOwnedBy, install, podsReady, record, waitForOwner } from './support/measurements.ts'

// For `npm run bench -- speed`.
const services = Number(env.CARILLON_BENCH_SERVICES || 500)
const rounds = env.CARILLON_BENCH_RUNS || '10'
const client = fileURLToPath(new URL('../../test/support/cluster/speed.mjs', import.meta.url))
const dsr = { 'carillon.io/direct-return': 'true' }
const ipv4 = { ipFamilyPolicy: 'SingleStack' }
const ports = [
  { name: 'http', port: 80, targetPort: 8080 },
  { name: 'echo', port: 7000, protocol: 'UDP' },
]

/** The results, by their key in the client's output. */
const results = {
  connections: { name: 'new connections', unit: '/s' },
  packets: { name: 'small packets', unit: '/s' },
  megabytes: { name: 'single download', unit: 'MB/s' },
}

const echo = `const socket = require('node:dgram').createSocket('udp4')
socket.on('message', (message, { port, address }) => socket.send(message, port, address)).bind(7000)`

/** The web servers, each with a UDP echo server in its Pod. */
function servers(): object {
  const { template } = webServers.spec
  const containers = template.spec.containers.flatMap(web => [
    web,
    { ...web, name: 'echo', command: ['node', '-e', echo] },
  ])
  return {
    ...webServers,
    spec: { ...webServers.spec, template: { ...template, spec: { ...template.spec, containers } } },
  }
}

it('measures throughput with direct server return and with kube-proxy alone', {
  timeout: 3600_000,
}, async () => {
  await using cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'])
  await cluster.apply(servers())
  await install(cluster, '10.89.0.130-10.89.0.249', '10.90.0.0/22')
  await enableDirectReturn(cluster)
  // Both IPs have the same owner, so that the network path is the same.
  const direct = addressOwnedBy(cluster, 'n2')
  const proxied = addressOwnedBy(cluster, 'n2', 190)
  await cluster.apply(
    webService('direct', { 'metallb.io/loadBalancerIPs': direct, ...dsr }, { ...ipv4, ports }),
    webService('proxied', { 'metallb.io/loadBalancerIPs': proxied }, { ...ipv4, ports }),
  )
  await podsReady(cluster, cluster.nodes.length)
  for (const address of [direct, proxied]) await waitForOwner(cluster, address, 'n2')
  const more = Array.from({ length: services - 1 }, (_, i) => webService(`more-${i}`, dsr, ipv4))
  // In batches, so that no call of kubectl times out.
  while (more.length > 0) await cluster.apply(...more.splice(0, 100))
  await eventually('all Services to have an IP', async () => {
    const addresses = await cluster.kubectl('get', 'services', '-o', 'jsonpath={..ingress[*].ip}')
    return addresses.split(' ').length > services || undefined
  })
  // Kubernetes creates 20 EndpointSlices per second, and kube-proxy and the speakers then update their rules.
  await eventually('all Services to have endpoints', async () => {
    const slices = await cluster.kubectl('get', 'endpointslices', '-o', 'name')
    return slices.trim().split('\n').length > services + 1 || undefined
  })
  await pause(10_000)

  const { stdout } = cluster.net.spawn('client', execPath, [client, rounds, direct, proxied], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const measured = (await json(stdout as Readable)) as Readonly<
    Record<string, readonly (readonly number[])[]>
  >
  for (const [key, result] of Object.entries(results))
    for (const [i, product] of ['Carillon DSR', 'kube-proxy'].entries())
      for (const value of measured[key]?.[i] ?? []) record({ ...result, product, value })
})
