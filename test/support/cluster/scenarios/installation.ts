import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { configuration, webServers, webService } from '../objects.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

const system = ['--namespace', 'metallb-system']

/** Installs Carillon in a new cluster. Later scenarios rely on the pool `lan` and the Service `web` that this creates. */
export function testInstallation(running: () => ScenarioCluster, overlay: string): void {
  it('installs with one command, runs controllers on two nodes, and serves IPv4 and IPv6 clients', async () => {
    const cluster = running()
    await cluster.kubectl('apply', '-k', overlay)
    await cluster.apply(webServers, webService('web'))
    const objects = [
      configuration('IPAddressPool', 'lan', {
        addresses: ['10.89.0.200-10.89.0.219', 'fd89::200-fd89::219'],
      }),
      configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
    ]
    await eventually('the webhooks to admit a pool', () => cluster.apply(...objects).catch(() => undefined))
    for (const address of await cluster.addressesOfService('web'))
      await eventually(`an answer from ${address}`, async () => {
        const url = `http://${address.includes(':') ? `[${address}]` : address}/`
        const { stdout } = await cluster.net.exec('client', 'curl', ['--silent', '--max-time', '2', url])
        return cluster.nodes.includes(stdout) || undefined
      })
    await cluster.kubectl('rollout', 'status', 'daemonset/web', '--timeout=55s')
    for (const what of ['daemonset/carillon-speaker', 'deployment/carillon-controller'])
      await cluster.kubectl('rollout', 'status', what, ...system, '--timeout=55s')
    const controllers = ['pods', ...system, '--selector', 'carillon.io/process=controller']
    const path = 'jsonpath={.items[*].spec.nodeName}'
    const nodes = (await cluster.kubectl('get', ...controllers, '-o', path)).split(' ')
    expect(new Set(nodes).size).toBe(2)
    expect(cluster.nodes).toEqual(expect.arrayContaining(nodes))
  })
}
