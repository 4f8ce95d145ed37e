import { setTimeout as pause } from 'node:timers/promises'
import { it } from 'vitest'
import { KubernetesCluster } from '../../test/support/cluster/cluster.ts'
import {
  enableDirectReturn,
  streamPort,
  streamServers,
  streamService,
} from '../../test/support/cluster/direct-return.ts'
import { metallbSpeaker, rejoinMetallb, switchToMetallb } from '../../test/support/cluster/metallb.ts'
import { clientAddresses } from '../../test/support/cluster/segment.ts'
import { eventually } from '../../test/support/eventually.ts'
import { broken, type Stream, streamsWhile } from '../../test/support/lab/streams.ts'
import { addressOwnedBy, install, podsReady, record, runs, waitForOwner } from './support/measurements.ts'

// For `npm run bench -- connections`.

/** A connection is lost if it ends or stalls for this long. TCP retransmits after 3 s, so it resumes after any failover before then. */
const stallMs = 3500
/** The owners that fail, in turns. n1 runs the API server. */
const owners = ['n2', 'n3']

const lostPercent = (streams: readonly Stream[]): number =>
  (100 * broken(streams, stallMs).length) / streams.length

/** Cuts the link of an IP's owner while 20 connections are open. */
async function measure(
  cluster: KubernetesCluster,
  product: string,
  rejoin?: (cluster: KubernetesCluster) => Promise<void>,
): Promise<void> {
  for (let i = 0; i < runs; i++) {
    const owner = owners[i % owners.length] ?? ''
    const target = { to: addressOwnedBy(cluster, owner), port: streamPort }
    await Promise.all(owners.map(node => waitForOwner(cluster, addressOwnedBy(cluster, node), node, rejoin)))
    await eventually(
      'connections to reach the Pods of all nodes',
      () => streamsWhile(cluster.net, target, async () => {}),
      streams =>
        broken(streams).length === 0 &&
        new Set(streams.flatMap(({ servers }) => servers)).size === cluster.nodes.length,
    )
    const streams = await streamsWhile(cluster.net, target, async () => {
      await cluster.cut(owner, true)
      await pause(stallMs)
    })
    await cluster.cut(owner, false)
    const established = streams.filter(({ servers }) => servers.length > 0)
    const elsewhere = established.filter(({ servers }) => !servers.includes(owner))
    record({ name: 'connections lost', product, value: lostPercent(established), unit: '%' })
    record({
      name: 'connections to Pods on healthy nodes lost',
      product,
      value: lostPercent(elsewhere),
      unit: '%',
    })
  }
  await podsReady(cluster, cluster.nodes.length)
}

it('measures the established connections lost in a failover, for Carillon and MetalLB', {
  timeout: 3600_000,
}, async () => {
  // Compile before the cluster competes for the CPU.
  metallbSpeaker()
  await using cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'], {
    monitorGracePeriod: '50s',
  })
  await cluster.apply(streamServers)
  await install(cluster, '10.89.0.130-10.89.0.249')
  for (const node of owners) {
    const annotations = { 'metallb.io/loadBalancerIPs': addressOwnedBy(cluster, node) }
    const service = streamService(annotations, node) as { spec: object }
    await cluster.apply({ ...service, spec: { ...service.spec, ipFamilyPolicy: 'SingleStack' } })
  }
  await podsReady(cluster, cluster.nodes.length)
  await measure(cluster, 'Carillon')

  await enableDirectReturn(cluster)
  await cluster.kubectl('annotate', 'services', ...owners, 'carillon.io/direct-return=true')
  await cluster.waitForHoldDown()
  await measure(cluster, 'Carillon DSR')

  // Let the speakers remove their DSR rules, which would otherwise outlive them.
  await cluster.kubectl('annotate', 'services', ...owners, 'carillon.io/direct-return-')
  await eventually('kube-proxy to forward the connections again', async () => {
    const streams = await streamsWhile(
      cluster.net,
      { to: addressOwnedBy(cluster, 'n2'), port: streamPort },
      async () => {},
    )
    return streams.every(({ client }) => client !== clientAddresses[0]) || undefined
  })
  // With default timers, the failover itself would outlast `stallMs`.
  await switchToMetallb(cluster, 'tuned')
  await measure(cluster, 'MetalLB tuned', rejoinMetallb)
})
