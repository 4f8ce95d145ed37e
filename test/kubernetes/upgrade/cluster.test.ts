import { afterAll, beforeAll, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { kustomized } from '../../support/api-server/kustomize.ts'
import { builtImages, KubernetesCluster } from '../../support/cluster/cluster.ts'
import { configuration, webServers, webService } from '../../support/cluster/objects.ts'
import { currentImage } from '../../support/current-image.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'
import { waitForRoutes } from '../../support/peers/routers/learnt.ts'
import type { Router } from '../../support/peers/routers/router.ts'
import { Routers } from '../../support/peers/routers/routers.ts'
import { previousRelease } from '../../support/previous-release.ts'

const programs = [
  'kubernetes',
  'containerd',
  '/usr/lib/cni/bridge',
  'conntrack',
  'curl',
  'bird',
  '/usr/lib/frr/bgpd',
]
const system = ['--namespace', 'metallb-system']
const exclusionLabel = 'node.kubernetes.io/exclude-from-external-load-balancers'
const [nodeAs, routerAs] = [64_512, 64_513]
/** FRR has graceful restart, and honours GRACEFUL_SHUTDOWN. BIRD has neither. */
const routerAddresses = { frr: '10.89.0.21', bird: '10.89.0.22' } as const
const vips = { lan: '10.89.0.200', routed: '192.0.2.1' } as const
/** The VIP that the client on each host connects to. The host `client` runs kubectl, which loses SYNs while n1 is down. */
const targets = { router: vips.lan, frr: vips.routed, bird: vips.routed } as const

/** Two replicas that survive evictions, as a production Deployment does. */
const web = [
  {
    ...webServers,
    kind: 'Deployment',
    spec: {
      ...webServers.spec,
      replicas: 2,
      template: {
        ...webServers.spec.template,
        spec: {
          terminationGracePeriodSeconds: 4,
          containers: webServers.spec.template.spec.containers.map(container => ({
            ...container,
            readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
            // Time for kube-proxy to remove the endpoint.
            lifecycle: { preStop: { sleep: { seconds: 3 } } },
          })),
        },
      },
    },
  },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'web', namespace: 'default' },
    spec: { minAvailable: 1, selector: webServers.spec.selector },
  },
]

const announcements = [
  ...Object.entries(vips).flatMap(([name, vip]) => [
    configuration('IPAddressPool', name, { addresses: [`${vip}/32`] }),
    webService(name, { 'metallb.io/address-pool': name }, { ipFamilyPolicy: 'SingleStack' }),
  ]),
  configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
  configuration('BGPAdvertisement', 'routed', { ipAddressPools: ['routed'] }),
  ...Object.entries(routerAddresses).map(([name, peerAddress]) =>
    configuration(
      'BGPPeer',
      name,
      {
        myASN: nodeAs,
        peerASN: routerAs,
        peerAddress,
        connectTime: '1s',
        enableGracefulRestart: name === 'frr',
      },
      'v1beta2',
    ),
  ),
]

/** The manifests of a version. A speaker keeps its version until its Pod is deleted. */
function manifests(kustomization: string, image: string): readonly object[] {
  const objects: readonly Json[] = kustomized(kustomization)
  for (const { kind, spec } of objects) {
    if (kind === 'DaemonSet') spec.updateStrategy = { type: 'OnDelete' }
    if (kind === 'DaemonSet' || kind === 'Deployment') spec.template.spec.containers[0].image = image
  }
  return objects
}

describeLab('an upgrade of a cluster from the previous release', programs, () => {
  let cluster: KubernetesCluster
  let daemons: Routers
  const routers: Router[] = []

  const speakerOn = (node: string): readonly string[] => [
    ...['pods', ...system, '--selector', 'component=speaker'],
    ...['--field-selector', `spec.nodeName=${node}`],
  ]
  async function expectRoute(node: string, isAdvertised: boolean): Promise<void> {
    const routes = isAdvertised ? { [`${vips.routed}/32`]: { communities: [], stale: false } } : {}
    for (const router of routers) await waitForRoutes(router, cluster.addressOf(node), routes)
  }
  /** Waits until a node's speaker responds, and kube-proxy has programmed its rules. */
  async function waitUntilUp(node: string): Promise<void> {
    await eventually(`the speaker on ${node}`, () => cluster.carillon(node, 'status').catch(() => undefined))
    await eventually(
      `kube-proxy on ${node}`,
      () => cluster.net.exec(node, 'curl', ['--silent', '--fail', 'http://127.0.0.1:10256/livez']),
      ({ code }) => code === 0,
    )
  }

  beforeAll(async () => {
    const images = [previousRelease.archive, ...builtImages()]
    cluster = await KubernetesCluster.start(['iptables', 'nftables', 'iptables'], { images })
    daemons = await Routers.in(cluster.net)
    for (const kind of ['frr', 'bird'] as const) {
      await cluster.net.host(kind)
      await cluster.net.join('switch', kind, [`${routerAddresses[kind]}/24`])
      await cluster.net.sysctl(kind, { 'net.ipv4.fib_multipath_hash_policy': 1 })
      const neighbors = cluster.nodes.map(node => ({
        address: cluster.addressOf(node),
        remoteAs: nodeAs,
        gracefulRestart: 'helper' as const,
      }))
      const config = { as: routerAs, routerId: routerAddresses[kind], neighbors, install: true }
      routers.push(await daemons.start(kind, kind, config))
    }
    await cluster.apply(...manifests(previousRelease.kustomization, previousRelease.image), ...web)
    await eventually('the webhooks to admit the objects', () =>
      cluster.apply(...announcements).catch(() => undefined),
    )
    await cluster.kubectl('rollout', 'status', 'deployment/web', '--timeout=55s')
    for (const node of cluster.nodes) await expectRoute(node, true)
    // A speaker can announce a route before its node's kube-proxy has the Service.
    for (const node of cluster.nodes)
      await eventually(
        `the Service in kube-proxy on ${node}`,
        () => cluster.net.exec(node, 'sh', ['-c', 'iptables-save -t nat; nft list table ip kube-proxy']),
        ({ stdout }) => stdout.includes(vips.routed),
      )
  })
  afterAll(async () => {
    await daemons?.[Symbol.asyncDispose]()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('loses no new connection on layer 2, FRR or BIRD while each node is drained, upgraded and rebooted', {
    timeout: 900_000,
  }, async () => {
    using clients = await SteadyClients.start(cluster.net, targets)
    const step = async (name: string, act: () => Promise<unknown>): Promise<void> => {
      await act()
      await clients.waitForRetransmissions()
      await clients.expectNoLoss(`after ${name}`)
    }
    await step('the upgrade of the controllers', async () => {
      await cluster.apply(...manifests('base', currentImage))
      await cluster.kubectl(
        'rollout',
        'status',
        'deployment/carillon-controller',
        ...system,
        '--timeout=100s',
      )
    })
    for (const node of cluster.nodes) {
      const imageOf = (): Promise<string> =>
        cluster.kubectl('get', ...speakerOn(node), '-o', 'jsonpath={.items[*].spec.containers[0].image}')
      expect(await imageOf()).toBe(previousRelease.image)
      await step(`the drain of ${node}`, async () => {
        await cluster.kubectl('label', 'node', node, `${exclusionLabel}=`)
        await expectRoute(node, false)
        await cluster.kubectl('drain', node, '--ignore-daemonsets', '--timeout=100s')
      })
      await step(`the upgrade of ${node}`, async () => {
        await cluster.kubectl('delete', ...speakerOn(node))
        await eventually(`the new speaker on ${node}`, imageOf, image => image === currentImage)
        await waitUntilUp(node)
      })
      await step(`the reboot of ${node}`, async () => {
        await cluster.reboot(node)
        await waitUntilUp(node)
      })
      await step(`the return of ${node}`, async () => {
        await cluster.kubectl('uncordon', node)
        await cluster.kubectl('label', 'node', node, `${exclusionLabel}-`)
        await expectRoute(node, true)
        await cluster.waitForHoldDown()
      })
    }
  })

  it('loses no new connection while the controllers and each node are rolled back', {
    timeout: 900_000,
  }, async () => {
    using clients = await SteadyClients.start(cluster.net, targets)
    await cluster.apply(...manifests(previousRelease.kustomization, previousRelease.image))
    await cluster.kubectl('rollout', 'status', 'deployment/carillon-controller', ...system, '--timeout=100s')
    for (const node of cluster.nodes) {
      await cluster.kubectl('label', 'node', node, `${exclusionLabel}=`)
      await expectRoute(node, false)
      await cluster.kubectl('delete', ...speakerOn(node))
      await eventually(
        `the previous speaker on ${node}`,
        () =>
          cluster.kubectl('get', ...speakerOn(node), '-o', 'jsonpath={.items[*].spec.containers[0].image}'),
        image => image === previousRelease.image,
      )
      await waitUntilUp(node)
      await cluster.kubectl('label', 'node', node, `${exclusionLabel}-`)
      await expectRoute(node, true)
      await clients.waitForRetransmissions()
      await clients.expectNoLoss(`after the rollback of ${node}`)
    }
  })
})
