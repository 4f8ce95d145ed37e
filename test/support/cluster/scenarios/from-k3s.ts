import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { webService } from '../objects.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

const guide = readFileSync(new URL('../../../../docs/migrating/from-k3s.md', import.meta.url), 'utf8')
/** Returns the arguments of the guide's kubectl command that begins with `start`. */
const guideCommand = (start: string): readonly string[] => {
  const command = new RegExp(`kubectl (${start}[^\`\n]*)`).exec(guide)?.[1]
  if (command === undefined) throw new Error(`the guide has no kubectl ${start}`)
  return command.split(' ')
}

const prefix = 'svccontroller.k3s.cattle.io'
const finalizer = 'service.kubernetes.io/load-balancer-cleanup'
/** Port of the Service that is migrated. */
export const servicePort = 8888

/** The DaemonSet that K3s ServiceLB creates for a Service, with a no-op image. */
function proxies(service: string): object {
  const app = `svclb-${service}-0a1b2c3d`
  const own = { [`${prefix}/svcname`]: service, [`${prefix}/svcnamespace`]: 'default' }
  const ports = [{ name: `lb-tcp-${servicePort}`, containerPort: servicePort, hostPort: servicePort }]
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: {
      name: app,
      namespace: 'kube-system',
      labels: { ...own, [`${prefix}/nodeselector`]: 'false' },
    },
    spec: {
      selector: { matchLabels: { app } },
      template: {
        metadata: { labels: { app, ...own } },
        spec: {
          terminationGracePeriodSeconds: 0,
          containers: [{ name: `lb-tcp-${servicePort}`, image: 'localhost/pause:1', ports }],
        },
      },
    },
  }
}

/** Controls a real or emulated K3s ServiceLB. */
interface ServiceLB {
  /** Makes ServiceLB serve the Service, which adds its finalizer. */
  serve(service: string): Promise<unknown>
  switchOff(): Promise<unknown>
  /** The nodes that serve. */
  readonly nodes: readonly string[]
}

/** Emulates ServiceLB in a cluster without K3s: creates its DaemonSet and finalizer, and publishes a stale node IP. */
const emulatedServiceLB = (cluster: ScenarioCluster): ServiceLB => ({
  nodes: cluster.nodes,
  async serve(service) {
    const patch = (what: object, ...more: readonly string[]): Promise<string> =>
      cluster.kubectl('patch', 'service', service, '--type=merge', '--patch', JSON.stringify(what), ...more)
    await cluster.apply(proxies(service))
    await patch({ metadata: { finalizers: [finalizer] } })
    await patch({ status: { loadBalancer: { ingress: [{ ip: '10.89.0.99' }] } } }, '--subresource=status')
  },
  switchOff: () => cluster.kubectl(...guideCommand('delete daemonsets')),
})

/** Tests the guide for migrating from K3s ServiceLB. No other load balancer may run in the cluster. */
export function testMigrationFromK3s(
  running: () => ScenarioCluster,
  serviceLB: (cluster: ScenarioCluster) => ServiceLB = emulatedServiceLB,
): void {
  it('the steps of the guide replace K3s ServiceLB, and uninstall cleanly', async () => {
    const cluster = running()
    const { nodes, serve, switchOff } = serviceLB(cluster)
    const service = ['service', 'from-k3s']
    const read = (path: string): Promise<string> =>
      cluster.kubectl('get', ...service, '-o', `jsonpath=${path}`)
    const addresses = async (): Promise<readonly string[]> =>
      (await read('{..ingress[*].ip}')).split(' ').filter(address => address.includes('.'))
    await cluster.apply(webService('from-k3s', {}, { ports: [{ port: servicePort, targetPort: 8080 }] }))
    await serve('from-k3s')
    expect(await read('{.metadata.finalizers}')).toContain(finalizer)
    const before = await addresses()

    await cluster.kubectl(...guideCommand('apply'))
    const own = ['--namespace', 'carillon-system']
    await cluster.kubectl('rollout', 'status', 'deployment/carillon-servicelb', ...own, '--timeout=55s')
    await eventually(
      'the event that ServiceLB is still enabled',
      async () =>
        (await cluster.kubectl('describe', ...service)).includes('disable: [servicelb]') || undefined,
    )
    expect(await addresses()).toEqual(before)

    await switchOff()
    const expected = nodes.map(name => cluster.addressOf(name))
    await eventually(
      'the addresses of all nodes',
      async () => (await addresses()).join() === expected.join() || undefined,
    )
    for (const address of expected)
      await eventually(`an answer from ${address}`, async () => {
        const words = ['--silent', '--max-time', '1', `http://${address}:${servicePort}/`]
        return (await cluster.net.exec('client', 'curl', words)).code === 0 || undefined
      })
    await eventually(
      'the finalizer to be removed',
      async () => (await read('{.metadata.finalizers}')) === '' || undefined,
    )
    await cluster.kubectl(...guideCommand('delete -k'), '--timeout=55s')
    expect(await addresses()).toEqual(expected)
    await cluster.kubectl('delete', ...service, '--timeout=20s')
  })
}
