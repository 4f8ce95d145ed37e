import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { webService } from '../objects.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

const system = ['--namespace', 'metallb-system']
const pods = ['pods', ...system, '--selector', 'carillon.io/process=controller']
const deployment = ['deployment/carillon-controller', ...system]

/** In a two-node cluster, both controllers end up on one node while the other node is under maintenance. */
export function testControllerNodeFailure(running: () => ScenarioCluster): void {
  it('IP assignment resumes well within five minutes when the node with both controllers fails', async () => {
    const cluster = running()
    const dying = cluster.nodes.at(-1) ?? ''
    const controllerNodes = async (): Promise<readonly string[]> =>
      (await cluster.kubectl('get', ...pods, '-o', 'jsonpath={.items[*].spec.nodeName}')).split(' ')
    const others = cluster.nodes.filter(name => name !== dying)
    await cluster.kubectl('cordon', ...others)
    try {
      await cluster.kubectl('delete', ...pods)
      await cluster.kubectl('rollout', 'status', ...deployment, '--timeout=55s')
    } finally {
      await cluster.kubectl('uncordon', ...others)
    }
    expect(await controllerNodes()).toEqual([dying, dying])
    await cluster.cut(dying, true)
    try {
      await cluster.apply(webService('late'))
      // The timeout of 150 s excludes the default toleration, which replaces the Pods after 300 s.
      await cluster.addressesOfService('late')
    } finally {
      await cluster.cut(dying, false)
    }
    // A K3s server also has to catch up with etcd.
    await eventually(`${dying} to be ready`, () =>
      cluster.kubectl('wait', 'node', dying, '--for=condition=Ready', '--timeout=10s').catch(() => undefined),
    )
    await cluster.kubectl('delete', 'service', 'late')
    // With two nodes, both new controllers share a node until the failed node has been back for a while.
    await eventually(
      'controllers on two nodes',
      controllerNodes,
      found => found.length === 2 && new Set(found).size === 2,
    )
  })
}
