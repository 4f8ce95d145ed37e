import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { chartFolder } from '../../support/api-server/chart.ts'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import { configuration, webServers, webService } from '../../support/cluster/objects.ts'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { routerAddresses } from '../../support/cluster/segment.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { Routers } from '../../support/peers/routers/routers.ts'

const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl', 'bird']
const system = ['--namespace', 'metallb-system']
const nodeAs = 64_512
const routerAs = 64_513
const vips = { layer2: '10.89.0.200', routed: '192.0.2.80', local: '192.0.2.81' }

const service = (name: keyof typeof vips, externalTrafficPolicy: string): object =>
  webService(
    name,
    { 'metallb.io/loadBalancerIPs': vips[name] },
    { ipFamilyPolicy: 'SingleStack', externalTrafficPolicy },
  )

const { metadata, spec } = webServers.spec.template
const replica = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { ...webServers.metadata, ...metadata },
  spec: { ...spec, nodeName: 'n2' },
}

const objects = [
  configuration('IPAddressPool', 'lan', { addresses: [`${vips.layer2}/32`] }),
  configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
  configuration('IPAddressPool', 'routed', { addresses: [`${vips.routed}-${vips.local}`] }),
  configuration('BGPAdvertisement', 'routed', { ipAddressPools: ['routed'] }),
  configuration(
    'BGPPeer',
    'router',
    { myASN: nodeAs, peerASN: routerAs, peerAddress: routerAddresses[0], enableGracefulRestart: true },
    'v1beta2',
  ),
  replica,
  service('layer2', 'Cluster'),
  service('routed', 'Cluster'),
  service('local', 'Local'),
]

describeLab('a Service with a single replica', programs, () => {
  let cluster: KubernetesCluster
  let routers: Routers

  /** The router is the client, because it has the routes. Each request needs a new ARP reply. */
  async function answers(vip: string): Promise<boolean> {
    await cluster.net.ipIn('router', 'neigh', 'flush', 'to', vip)
    const { code } = await cluster.net.exec('router', 'curl', [
      '--silent',
      '--max-time',
      '3',
      `http://${vip}/`,
    ])
    return code === 0
  }

  async function untilAllAnswer(withinMs: number): Promise<void> {
    for (const vip of Object.values(vips))
      await eventually(`an answer from ${vip}`, () => answers(vip), Boolean, { withinMs })
  }

  beforeAll(async () => {
    cluster = await KubernetesCluster.start(['iptables', 'iptables'])
    routers = await Routers.in(cluster.net)
    const neighbors = cluster.nodes.map(node => ({
      address: cluster.addressOf(node),
      remoteAs: nodeAs,
      gracefulRestart: 'helper' as const,
    }))
    await routers.start('bird', 'router', {
      as: routerAs,
      routerId: routerAddresses[0],
      install: true,
      neighbors,
    })
    await cluster.kubectl('create', 'namespace', 'metallb-system')
    await cluster.helm('install', 'carillon', chartFolder, ...system, '--wait')
    await eventually('the webhooks to admit the objects', () =>
      cluster.apply(...objects).catch(() => undefined),
    )
    await untilAllAnswer(60_000)
  })
  afterAll(async () => {
    await routers?.[Symbol.asyncDispose]()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('with Local and graceful restart, loses no request in a rolling update', {
    timeout: 180_000,
  }, async () => {
    const { answered, repeated, failures } = await requestsWhile(
      cluster.net,
      'router',
      `http://${vips.local}/`,
      async () => {
        await cluster.kubectl('rollout', 'restart', 'daemonset/carillon-speaker', ...system)
        await cluster.kubectl('rollout', 'status', 'daemonset/carillon-speaker', ...system, '--timeout=120s')
        // The router drops the kept routes only once the new session has sent its own.
        await eventually('the BGP session of n2', async () => {
          const { sessions } = JSON.parse(await cluster.carillon('n2', 'status', '--json'))
          return sessions[0]?.state === 'Established' || undefined
        })
      },
    )

    expect([...failures, ...repeated]).toEqual([])
    expect(answered).toBeGreaterThan(0)
  })

  async function restoreApiServer(): Promise<void> {
    await cluster.net.exec('n2', 'nft', ['delete table inet cut'])
    // The sign outlasts the outage by up to a minute.
    await eventually(
      'n2 to lose its sign',
      () => cluster.carillon('n1', 'status'),
      status => !status.includes('may not reach Pods'),
      { withinMs: 120_000 },
    )
    await cluster.kubectl('wait', '--for=condition=Ready', 'node/n2', `pod/${replica.metadata.name}`)
    await untilAllAnswer(30_000)
  }

  it.each(['drop', 'reject with tcp reset'])(
    'stays reachable while its node has no API server: %s',
    { timeout: 240_000 },
    async verdict => {
      onTestFinished(restoreApiServer, 180_000)
      // Both directions are cut. Otherwise, an idle watch could still deliver the news that the Pod is unready.
      await cluster.net.exec('n2', 'nft', [
        `add table inet cut
      add chain inet cut in { type filter hook input priority filter; }
      add rule inet cut in tcp sport 6443 tcp flags & rst == 0 drop
      add chain inet cut out { type filter hook output priority filter; }
      add rule inet cut out tcp dport 6443 ${verdict}`,
      ])
      // The guide promises 35 s. A probe whose timeout missed the connection attempt would need over 70 s.
      await eventually(
        'n2 to report that it has lost the API server',
        () => cluster.carillon('n1', 'status'),
        status => status.includes('n2 may not reach Pods: it has lost the API server'),
        { withinMs: 55_000 },
      )
      await eventually(
        'Kubernetes to mark the endpoints unready',
        () =>
          cluster.kubectl(
            'get',
            'endpointslices',
            '-l',
            'kubernetes.io/service-name!=kubernetes',
            '-o',
            'jsonpath={..ready}',
          ),
        states => states === 'false false false',
        { withinMs: 90_000 },
      )
      await eventually(
        'n1 to report that n2 serves all VIPs',
        async () => {
          const { services } = JSON.parse(await cluster.carillon('n1', 'status', '--json'))
          return services.flatMap(({ verdicts = [] }) =>
            verdicts.map(({ state, nodes, message }) => `${state} ${String(nodes) || message}`),
          )
        },
        verdicts => `${verdicts}` === 'degraded n2,degraded n2,degraded n2',
        { withinMs: 60_000 },
      )
      await untilAllAnswer(5000)

      for (let round = 0; round < 20; round++) {
        for (const vip of Object.values(vips)) expect(await answers(vip), vip).toBe(true)
        await pause(500)
      }
      expect(await cluster.carillon('n1', 'status')).not.toContain('no node announces')
    },
  )
})
