import { env } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { it } from 'vitest'
import { arpClaimsIn, wrongArpClaims } from '../../test/support/cluster/arp-claims.ts'
import { KubernetesCluster } from '../../test/support/cluster/cluster.ts'
import { ConnectingClient, lastBeforePause } from '../../test/support/cluster/connections.ts'
import { enableDirectReturn } from '../../test/support/cluster/direct-return.ts'
import type { ProxyMode } from '../../test/support/cluster/node.ts'
import { webServers, webService } from '../../test/support/cluster/objects.ts'
import { eventually } from '../../test/support/eventually.ts'
import { Capture } from '../../test/support/lab/capture.ts'
import {
  addressOwnedBy,
  busyCores,
  install,
  nodesByMac,
  podsReady,
  record,
  runs,
} from './support/measurements.ts'

// For `npm run bench -- clients`; bench/clients.ts lists the settings.
const mode = (env.CARILLON_BENCH_PROXY_MODE || 'iptables') as ProxyMode
const policy = env.CARILLON_BENCH_POLICY || 'Cluster'
const rejoins = Number(env.CARILLON_BENCH_REJOINS || 0)
const many = Number(env.CARILLON_BENCH_SERVICES || 50)

const system = ['--namespace', 'metallb-system']
/** The node that fails in a run. n1 runs the API server. */
const nodeOfRun = (run: number): string => (run % 2 === 0 ? 'n2' : 'n3')

class Trial {
  readonly #cluster: KubernetesCluster
  #addresses: readonly string[] = []
  /** The earliest time for the next fault. */
  #recoveredAt = 0

  constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster
  }

  /** Replaces all Services with one Service for each IP. */
  async serve(addresses: readonly string[]): Promise<void> {
    await this.#cluster.kubectl('delete', 'services', '--field-selector', 'spec.type=LoadBalancer')
    const spec = { ipFamilyPolicy: 'SingleStack', externalTrafficPolicy: policy }
    await this.#cluster.apply(
      ...addresses.map((ip, i) => webService(`web-${i}`, { 'metallb.io/loadBalancerIPs': ip }, spec)),
    )
    this.#addresses = addresses
    this.#recoveredAt = Date.now() + 5000
  }

  /** Cuts the link of a node. Returns the milliseconds until the last failing connection was opened. */
  async nodeFailure(node: string, { busy = false } = {}): Promise<number> {
    await this.#settle()
    using _ = busy ? busyCores() : undefined
    const client = await this.#startClient()
    await pause(1000)
    const since = Date.now()
    await this.#cluster.cut(node, true)
    // The polling client starts late, so that it does not take CPU time from a fast failover.
    await pause(2000)
    await this.#waitForSuccess()
    const connections = await client.stop()
    await this.#reconnect(node, since)
    const failed = connections.filter(({ at, failure }) => at >= since && failure !== undefined)
    return lastBeforePause(failed.map(({ at }) => at - since))
  }

  /** Records the failed connections, and the ARP claims by nodes other than the owner, while a node rejoins. */
  async rejoin(node: string, downMs: number): Promise<void> {
    const cluster = this.#cluster
    await this.#settle()
    const cutAt = Date.now()
    await cluster.cut(node, true)
    await pause(downMs)
    const before = await this.#owners()
    await using capture = await Capture.start(cluster.net, 'client', 'arp')
    const client = await this.#startClient()
    await pause(1000)
    const since = Date.now()
    await this.#reconnect(node, cutAt)
    await pause(downMs + 15_000)
    const failed = (await client.stop()).filter(({ at, failure }) => at >= since && failure !== undefined)
    await capture.stop()
    const nodes = await nodesByMac(cluster)
    const claims = (await arpClaimsIn(capture, this.#addresses)).map(claim => ({
      ...claim,
      node: nodes.get(claim.mac) ?? claim.mac,
    }))
    const wrong = wrongArpClaims(claims, before, await this.#owners())
    record({ name: 'rejoin: failed connections', product: 'Carillon', value: failed.length, unit: '' })
    record({ name: 'rejoin: ARP claims by other nodes', product: 'Carillon', value: wrong.length, unit: '' })
  }

  async #reconnect(node: string, cutAt: number): Promise<void> {
    await this.#cluster.cut(node, false)
    // Because of TCP's backoff, the node's kube-proxy may need as long as the node was down to receive updates again.
    this.#recoveredAt = Date.now() + (Date.now() - cutAt) + 2000
  }

  /** Resolves when the cluster has recovered from the previous run. */
  async #settle(): Promise<void> {
    await podsReady(this.#cluster, this.#cluster.nodes.length)
    await this.#cluster.waitForHoldDown()
    await this.#waitForSuccess()
    await pause(Math.max(0, this.#recoveredAt - Date.now()))
  }

  /** Resolves when all connections of about one second have succeeded. */
  async #waitForSuccess(): Promise<void> {
    await eventually('all connections to succeed', async () => {
      const client = await this.#startClient()
      await pause(1200)
      const connections = await client.stop()
      return (
        (connections.length >= 25 && connections.every(({ failure }) => failure === undefined)) || undefined
      )
    })
  }

  #startClient(): Promise<ConnectingClient> {
    return ConnectingClient.start(
      this.#cluster.net,
      'client',
      this.#addresses.map(address => `http://${address}/`),
    )
  }

  /** The node that owns each IP. */
  async #owners(): Promise<ReadonlyMap<string, string>> {
    const { services } = JSON.parse(await this.#cluster.carillon('n1', 'status', '--json'))
    return new Map(
      services.flatMap(({ addresses, owner }: { addresses: string[]; owner: string }) =>
        addresses.map(address => [address, owner]),
      ),
    )
  }
}

async function disablePodFailover(cluster: KubernetesCluster): Promise<void> {
  const path = '/spec/template/spec/containers/0/args/-'
  const patch = JSON.stringify([{ op: 'add', path, value: '--pod-failover=none' }])
  const deployment = ['deployment/carillon-controller', ...system]
  await cluster.kubectl('patch', ...deployment, '--type=json', '--patch', patch)
  await cluster.kubectl('rollout', 'status', ...deployment, '--timeout=55s')
  // The old controllers keep working while they terminate.
  await eventually(
    'the old controllers to exit',
    () =>
      cluster.kubectl('get', 'pods', ...system, '-l', 'app.kubernetes.io/component=controller', '-o', 'name'),
    names => names.trim().split('\n').length === 2,
  )
}

it('measures how long new connections fail after a node failure', { timeout: 4 * 3600_000 }, async () => {
  await using cluster = await KubernetesCluster.start([mode, mode, mode], { monitorGracePeriod: '50s' })
  await cluster.apply(webServers)
  await install(cluster, '10.89.0.130-10.89.0.249')
  const trial = new Trial(cluster)
  const measure = async (name: string, product: string, busy = false): Promise<void> => {
    for (let i = 0; i < runs; i++)
      record({ name, product, value: await trial.nodeFailure(nodeOfRun(i), { busy }), unit: 'ms' })
  }
  const single = [addressOwnedBy(cluster, 'n2')]
  await trial.serve(single)
  await measure('1 Service', 'Carillon')

  await trial.serve(Array.from({ length: many }, (_, i) => `10.89.0.${130 + i}`))
  await measure(`${many} Services`, 'Carillon')
  await measure(`${many} Services, busy cores`, 'Carillon', true)
  // From 5 to 90 s, in an order that mixes short and long.
  for (let i = 0; i < rejoins; i++)
    await trial.rejoin(nodeOfRun(i), 5000 + (85_000 * ((7 * i) % rejoins)) / Math.max(1, rejoins - 1))

  await enableDirectReturn(cluster)
  await cluster.kubectl(
    'annotate',
    'services',
    '--field-selector',
    'spec.type=LoadBalancer',
    'carillon.io/direct-return=true',
  )
  await measure(`${many} Services`, 'Carillon DSR')
  await measure(`${many} Services, busy cores`, 'Carillon DSR', true)

  // One run suffices: the result is the node monitor grace period, give or take a heartbeat.
  await trial.serve(single)
  await disablePodFailover(cluster)
  record({
    name: '1 Service',
    product: 'without Pod failover',
    value: await trial.nodeFailure('n2'),
    unit: 'ms',
  })
})
