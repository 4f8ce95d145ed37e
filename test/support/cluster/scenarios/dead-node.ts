import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { ConnectingClient } from '../connections.ts'
import { database, webService } from '../objects.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

/** kube-proxy's minimum sync period plus a margin, in milliseconds. */
const proxyMs = 2000

/** Tests that traffic avoids the Pods of a failed node long before Kubernetes marks the node NotReady. */
export function testNodeFailure(running: () => ScenarioCluster): void {
  it('removes the endpoints of a failed node before Kubernetes marks the node NotReady', async () => {
    const cluster = running()
    const [address] = await cluster.addressesOfService('web')
    const url = `http://${address}/`
    const announcingNode = await cluster.ownerOfService('web')
    const failing = cluster.nodes.find(name => name !== 'n1' && name !== announcingNode) ?? 'n2'
    const nodeIsReady = (): Promise<string> =>
      cluster.kubectl(
        'get',
        'node',
        failing,
        '-o',
        'jsonpath={.status.conditions[?(@.type=="Ready")].status}',
      )
    const servesFrom = async (): Promise<boolean> => {
      const selector = ['--selector', 'kubernetes.io/service-name=web']
      const path = `{.items[*].endpoints[?(@.nodeName=="${failing}")].conditions.ready}`
      const text = await cluster.kubectl('get', 'endpointslices', ...selector, '-o', `jsonpath=${path}`)
      return text.includes('true')
    }
    await eventually('a ready endpoint on the node', async () => (await servesFrom()) || undefined)
    const client = await ConnectingClient.start(cluster.net, 'client', [url])
    try {
      await cluster.cut(failing, true)
      await eventually(
        'the endpoint on the node to become unready',
        async () => !(await servesFrom()) || undefined,
      )
      expect(await nodeIsReady()).toBe('True')
      await pause(proxyMs)
      const servedSince = Date.now()
      await pause(1000)
      const failed = (await client.stop()).filter(({ at, failure }) => at > servedSince && failure)
      expect(failed).toEqual([])
    } finally {
      await cluster.cut(failing, false)
    }
    await eventually('the endpoint to be ready again', async () => (await servesFrom()) || undefined)
    await eventually('the node to be ready', async () => (await nodeIsReady()) === 'True' || undefined)
  })

  it('keeps serving clients while a rejoined node takes its IP back', async () => {
    const cluster = running()
    const { name, owner } = await cluster.serviceNotOnFirst(one =>
      webService(one, {}, { externalTrafficPolicy: 'Local' }),
    )
    const [address] = await cluster.addressesOfService(name)
    await pause(proxyMs)
    const client = await ConnectingClient.start(cluster.net, 'client', [`http://${address}/`])
    await cluster.cut(owner, true)
    await pause(3000)
    await cluster.cut(owner, false)
    const backSince = Date.now()
    // Until the node has rejoined, its status object from before the outage may name it as the owner.
    await pause(proxyMs)
    await cluster.waitForHoldDown()
    await eventually(
      'the IP to return to its original owner',
      async () => (await cluster.ownerOfService(name)) === owner || undefined,
    )
    await pause(2 * proxyMs)
    const failed = (await client.stop()).filter(({ at, failure }) => at > backSince && failure)
    // A connection that is open while the IP moves may be reset.
    expect(failed.filter(({ failure }) => !failure?.includes('ECONNRESET'))).toEqual([])
    await cluster.kubectl('delete', 'service', name)
  })

  it('StatefulSet Pods stay ready while their node is isolated for 1, 2 and 5 s', async () => {
    const cluster = running()
    await cluster.apply(
      database,
      webService('db', {}, { selector: { app: 'db' }, ipFamilyPolicy: 'PreferDualStack' }),
    )
    await cluster.kubectl('rollout', 'status', 'statefulset/db', '--timeout=100s')
    /** Returns the Ready condition, including its transition time, of each Pod that is not on n1. */
    const readySince = async (): Promise<readonly string[]> => {
      const path = '{range .items[*]}{.spec.nodeName} {.status.conditions[?(@.type=="Ready")]}{"\\n"}{end}'
      const text = await cluster.kubectl('get', 'pods', '--selector', 'app=db', '-o', `jsonpath=${path}`)
      return text.split('\n').filter(line => line !== '' && !line.startsWith('n1 '))
    }
    const before = await readySince()
    expect(before).not.toEqual([])
    const [node = ''] = before[0]?.split(' ') ?? []
    for (const seconds of [1, 2, 5]) {
      await cluster.cut(node, true)
      await pause(1000 * seconds)
      await cluster.cut(node, false)
      await pause(2000)
      expect(await readySince()).toEqual(before)
    }
    await cluster.kubectl('delete', 'statefulset,service', 'db')
  })
}
