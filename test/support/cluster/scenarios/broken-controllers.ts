import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

const deployment = ['deployment/carillon-controller', '--namespace', 'metallb-system']
const pods = ['pods', '--namespace', 'metallb-system', '--selector', 'carillon.io/process=controller']

/** Tests that crash-looping controllers do not block node maintenance. */
export function testDrainWithCrashingControllers(running: () => ScenarioCluster, overlay: string): void {
  it('a node can be drained while both controllers are in a crash loop', async () => {
    const cluster = running()
    const read = (path: string): Promise<string> => cluster.kubectl('get', ...pods, '-o', `jsonpath=${path}`)
    const container = '/spec/template/spec/containers/0/args'
    const patch = JSON.stringify([
      { op: 'replace', path: container, value: ['controller', '--no-such-flag'] },
    ])
    await cluster.kubectl('scale', ...deployment, '--replicas=0')
    await cluster.kubectl('patch', ...deployment, '--type=json', '--patch', patch)
    // Skip the grace period, during which the old Pods would keep serving.
    await cluster.kubectl('delete', ...pods, '--force', '--grace-period=0')
    await cluster.kubectl('scale', ...deployment, '--replicas=2')
    const reasons = '{.items[*].status.containerStatuses[*].state.waiting.reason}'
    await eventually(
      'both controllers to be in CrashLoopBackOff',
      async () => (await read(reasons)) === 'CrashLoopBackOff CrashLoopBackOff' || undefined,
    )
    const [node = ''] = (await read('{.items[*].spec.nodeName}')).split(' ')
    const only = ['--pod-selector=carillon.io/process=controller', '--timeout=20s']
    try {
      expect(await cluster.kubectl('drain', node, ...only)).toContain(`node/${node} drained`)
    } finally {
      await cluster.kubectl('uncordon', node)
    }
    await cluster.kubectl('apply', '-k', overlay)
    await cluster.kubectl('rollout', 'status', ...deployment, '--timeout=55s')
  })
}
