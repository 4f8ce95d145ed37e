import { once } from 'node:events'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { configuration, webService } from '../objects.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'
import { clientAddresses, clusterCidr } from '../segment.ts'

const server = fileURLToPath(new URL('../../programs/source-server.mjs', import.meta.url))
const port = 9000
/** The exit code of curl for a refused connection. */
const curlRefused = 7
const sources = ['10.89.0.245', 'fd89::245']
const speakers = ['daemonset/carillon-speaker', '--namespace', 'metallb-system']

/**
 * A script for a Pod that prints the source IP that the server saw, and the number of bytes received. It
 * exits after 5 s, because a connection opened before the SNAT rules exist is never translated, and the
 * server has no route to Pods.
 */
const clientScript = (address: string): string =>
  `require('node:net').connect({ host: '${address}', port: ${port} }, function () { this.end(Buffer.alloc(100000)) }).setTimeout(5000, () => process.exit()).pipe(process.stdout)`

/** Tests that Pods on every node use their Service's IP as the egress IP, alongside the CNI plugin's own masquerading. */
export function testEgress(running: () => ScenarioCluster): void {
  it('Pods on every node use the Service IP as their egress IP, in each kube-proxy mode', async () => {
    const cluster = running()
    const patch = [
      { op: 'add', path: '/spec/template/spec/containers/0/args/-', value: '--egress' },
      ...clusterCidr.split(',').map(prefix => ({
        op: 'add',
        path: '/spec/template/spec/containers/0/args/-',
        value: `--egress-except=${prefix}`,
      })),
      {
        op: 'add',
        path: '/spec/template/spec/containers/0/securityContext/capabilities/add/-',
        value: 'NET_ADMIN',
      },
    ]
    await cluster.kubectl('patch', ...speakers, '--type=json', '--patch', JSON.stringify(patch))
    await cluster.kubectl('rollout', 'status', ...speakers, '--timeout=55s')
    await cluster.apply(
      configuration('IPAddressPool', 'mail', {
        addresses: sources.map(one => `${one}/${one.includes(':') ? 128 : 32}`),
        autoAssign: false,
      }),
      configuration('L2Advertisement', 'mail', { ipAddressPools: ['mail'] }),
      webService('mail', { 'metallb.io/address-pool': 'mail', 'carillon.io/egress': 'true' }),
    )
    const listening = cluster.net.spawn('client', execPath, [server, String(port)])
    if (listening.stdout) await once(listening.stdout, 'data')
    const columns = 'jsonpath={range .items[*]}{.metadata.name} {.spec.nodeName}{"\\n"}{end}'
    const pods = (await cluster.kubectl('get', 'pods', '--selector', 'app=web', '-o', columns))
      .trim()
      .split('\n')
    expect(pods).toHaveLength(cluster.nodes.length)
    for (const [name = '', node = ''] of pods.map(line => line.split(' ')))
      for (const [i, address] of clientAddresses.entries())
        await eventually(`the Pod on ${node} to use the egress IP ${sources[i]}`, async () => {
          const seen = await cluster
            .kubectl('exec', name, '--', 'node', '-e', clientScript(address))
            .catch(() => '')
          return seen === `${sources[i]} 100000` || undefined
        })
    // Replies from these Pods must still reach clients that connect through any node port.
    const nodePort = await cluster.kubectl(
      'get',
      'service',
      'mail',
      '-o',
      'jsonpath={.spec.ports[0].nodePort}',
    )
    for (const name of cluster.nodes) {
      const words = ['--silent', '--max-time', '5', `http://${cluster.addressOf(name)}:${nodePort}/`]
      const request = async (): Promise<number | null> =>
        (await cluster.net.exec('client', 'curl', words)).code
      // A node refuses connections until its kube-proxy has the new Service's endpoints. A lost reply is a timeout instead.
      const first = await eventually(`kube-proxy on ${name}`, request, code => code !== curlRefused, {
        withinMs: 30_000,
      })
      expect(first, name).toBe(0)
      for (let i = 0; i < 8; i++) expect(await request(), name).toBe(0)
    }
    await eventually(
      'kubectl describe to show egressAssigned',
      async () =>
        (await cluster.kubectl('describe', 'service', 'mail')).includes('egressAssigned') || undefined,
    )
    listening.kill()
    await cluster.kubectl('delete', 'service', 'mail')
  })
}
