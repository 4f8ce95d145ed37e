import { stdout } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { chartFolder } from '../../support/api-server/chart.ts'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import { configuration, webServers, webService } from '../../support/cluster/objects.ts'
import { routerAddresses } from '../../support/cluster/segment.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { Routers } from '../../support/peers/routers/routers.ts'

const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl', 'bird']
const nodeAs = 64_512
const routerAs = 64_513
const vip = '192.0.2.80'
/** A node announces its first route before it gossips that it has routes. No status shows when its peers have learnt that. */
const routesGossipedMs = 3000

const objects = [
  configuration('IPAddressPool', 'routed', { addresses: [`${vip}/32`] }),
  configuration('BGPAdvertisement', 'routed', { ipAddressPools: ['routed'] }),
  configuration(
    'BGPPeer',
    'router',
    { myASN: nodeAs, peerASN: routerAs, peerAddress: routerAddresses[0] },
    'v1beta2',
  ),
  webService('web', {}, { ipFamilyPolicy: 'SingleStack' }),
]

describeLab('the chart with speaker.rankRoutes', programs, () => {
  it('makes a router without BFD avoid a dead node, long before the hold time', {
    timeout: 600_000,
  }, async () => {
    await using cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'])
    await using routers = await Routers.in(cluster.net)
    const neighbors = cluster.nodes.map(node => ({ address: cluster.addressOf(node), remoteAs: nodeAs }))
    const router = await routers.start('bird', 'router', {
      as: routerAs,
      routerId: routerAddresses[0],
      install: true,
      neighbors,
    })
    const untilNextHops = (expected: readonly string[], withinMs: number): Promise<readonly string[]> =>
      eventually(
        `the next hops [${expected}]`,
        async () => {
          const route = await cluster.net.ipIn('router', 'route', 'show', vip)
          return cluster.nodes.filter(node => route.includes(`via ${cluster.addressOf(node)} `))
        },
        found => `${found}` === `${expected}`,
        { withinMs },
      )
    const pathsToVip = async () => (await router.routes('ipv4')).get(`${vip}/32`) ?? []

    await cluster.kubectl('create', 'namespace', 'metallb-system')
    const settings = ['--namespace', 'metallb-system', '--wait', '--set', 'speaker.rankRoutes=true']
    await cluster.helm('install', 'carillon', chartFolder, ...settings)
    await eventually('the webhooks to admit the objects', () =>
      cluster.apply(webServers, ...objects).catch(() => undefined),
    )
    await eventually(
      'a ranked route from each node',
      pathsToVip,
      paths => paths.filter(({ med }) => med).length === 3,
    )
    await untilNextHops(cluster.nodes, 60_000)
    await pause(routesGossipedMs)

    await cluster.cut('n3', true)
    const cutAt = performance.now()
    await untilNextHops(['n1', 'n2'], 5000)
    stdout.write(`the router avoided the dead node after ${Math.round(performance.now() - cutAt)} ms\n`)
    // The session of the dead node is still up.
    expect(await pathsToVip()).toHaveLength(3)

    await cluster.cut('n3', false)
    await untilNextHops(cluster.nodes, 120_000)
  })
})
