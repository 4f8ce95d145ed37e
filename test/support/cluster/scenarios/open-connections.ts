import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { broken, type Stream, streamsWhile } from '../../lab/streams.ts'
import { enableDirectReturn, streamPort as port, streamServers, streamService } from '../direct-return.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'
import { clientAddresses } from '../segment.ts'

const speakers = ['daemonset/carillon-speaker', '--namespace', 'metallb-system']

/**
 * Tests that, with direct server return, connections survive the failure of the IP's owner, with an
 * unmodified kube-proxy.
 *
 * @param options `cutsApiServer` also isolates n1, the node of the first API server. K3s exits on an isolated
 * server.
 */
export function testOpenConnections(running: () => ScenarioCluster, { cutsApiServer = false } = {}): void {
  it('direct server return keeps connections open through a failover and a rolling update of the speakers', {
    timeout: 300_000,
  }, async () => {
    const cluster = running()
    await cluster.apply(streamServers)
    await cluster.kubectl('rollout', 'status', 'daemonset/stream', '--timeout=55s')
    const { name } = await cluster.serviceNotOnFirst(one => streamService({}, one))
    const addresses = await cluster.addressesOfService(name)
    /** Cuts off the owner of a Service while connections to it are open. */
    const whileDead = async (
      service = name,
    ): Promise<{ readonly owner: string; readonly streams: readonly Stream[] }> => {
      let owner = ''
      await cluster.waitForHoldDown()
      const [to = ''] = await cluster.addressesOfService(service)
      const streams = await streamsWhile(cluster.net, { to, port }, async () => {
        owner = await cluster.ownerOfService(service)
        await cluster.cut(owner, true)
        await pause(3000)
      })
      await cluster.cut(owner, false)
      return { owner, streams }
    }
    /** Only connections to the Pod on the failed owner may break. Returns that owner. */
    const expectFailover = async (service: string): Promise<string> => {
      const { owner, streams } = await whileDead(service)
      const lost = broken(streams)
      expect(
        lost.filter(({ servers }) => !servers.includes(owner)),
        `${owner} cut off`,
      ).toEqual([])
      expect(lost.length).toBeLessThan(streams.length)
      return owner
    }
    /** @param source the client IP that the Pods must see */
    const reachesAllPods = (to: string, protocol: 'tcp' | 'udp', source?: string): Promise<true> =>
      eventually(`clients to reach all Pods by ${protocol} at ${to} from ${source ?? 'any IP'}`, async () => {
        const seen = await streamsWhile(cluster.net, { to, port, protocol }, async () => {})
        const all = new Set(seen.flatMap(({ servers }) => servers)).size === cluster.nodes.length
        return (all && seen.every(({ client }) => source === undefined || client === source)) || undefined
      })
    const [first = ''] = addresses
    // Until kube-proxy knows the new Service, a SYN is lost, and its retransmission would connect after the failover.
    await reachesAllPods(first, 'tcp')
    const usual = await whileDead()
    const unbroken = usual.streams.filter(stream => broken([stream]).length === 0)
    expect(unbroken, `without direct return, ${usual.owner} cut off`).toEqual([])

    await enableDirectReturn(cluster)
    await cluster.kubectl('annotate', 'service', name, 'carillon.io/direct-return=true')
    for (const [i, to] of addresses.entries())
      for (const protocol of ['tcp', 'udp'] as const) await reachesAllPods(to, protocol, clientAddresses[i])
    // Connections from nodes and Pods work as before.
    for (const from of cluster.nodes)
      expect(
        broken(await streamsWhile(cluster.net, { to: first, port, from }, async () => {})),
        from,
      ).toEqual([])
    const clientScript = `require('node:net').connect({ host: '${first}', port: ${port} }).once('data', data => { console.log(String(data).split(' ')[0]); process.exit() })`
    const answer = await cluster.kubectl('exec', 'daemonset/stream', '--', 'node', '-e', clientScript)
    expect(cluster.nodes).toContain(answer.trim())

    // Other programs on the node, such as a firewall, can still list the ruleset.
    for (const node of cluster.nodes) {
      const { code, stdout } = await cluster.net.exec(node, 'nft', ['list', 'ruleset'])
      expect([code, stdout.includes('table netdev carillon-direct')], node).toEqual([0, true])
    }

    await expectFailover(name)

    // The rolling update starts from a healthy cluster, so that it does not overlap with the rejoin of the failed owner.
    await cluster.waitForHoldDown()
    await reachesAllPods(first, 'tcp', clientAddresses[0])
    const replaced = await streamsWhile(cluster.net, { to: addresses[0] ?? '', port }, async () => {
      await cluster.kubectl('rollout', 'restart', ...speakers)
      await cluster.kubectl('rollout', 'status', ...speakers, '--timeout=55s')
    })
    expect(broken(replaced)).toEqual([])

    const [pod = ''] = (await cluster.kubectl('get', 'pods', '-l', 'app=stream', '-o', 'name')).split('\n')
    const nodeOf = ['get', pod, '-o', 'jsonpath={.spec.nodeName}']
    const emptied = await cluster.kubectl(...nodeOf)
    const after = await streamsWhile(cluster.net, { to: first, port }, async () => {
      await cluster.kubectl('delete', pod)
      await cluster.kubectl('rollout', 'status', 'daemonset/stream', '--timeout=55s')
      await pause(3000)
    })
    expect(broken(after).filter(({ servers }) => !servers.includes(emptied))).toEqual([])

    if (cutsApiServer) {
      const onFirst = await cluster.serviceOnFirst(one =>
        streamService({ 'carillon.io/direct-return': 'true' }, one),
      )
      const [to = ''] = await cluster.addressesOfService(onFirst.name)
      await reachesAllPods(to, 'tcp', clientAddresses[0])
      expect(await expectFailover(onFirst.name)).toBe('n1')
      await eventually('the API server to be reachable again', () =>
        cluster.kubectl('delete', 'service', onFirst.name, '--ignore-not-found').catch(() => undefined),
      )
    }

    // Pods with host networking.
    const patch = { spec: { template: { spec: { hostNetwork: true } } } }
    await cluster.kubectl('patch', 'daemonset/stream', '--patch', JSON.stringify(patch))
    await cluster.kubectl('rollout', 'status', 'daemonset/stream', '--timeout=55s')
    await eventually('clients to reach all hostNetwork Pods', async () => {
      const seen = await streamsWhile(cluster.net, { to: first, port }, async () => {})
      return (
        (broken(seen).length === 0 &&
          new Set(seen.flatMap(({ servers }) => servers)).size === cluster.nodes.length) ||
        undefined
      )
    })
    await cluster.kubectl('delete', `service/${name}`, 'daemonset/stream')
  })
}
