import { isIP } from 'node:net'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { chartFolder } from '../../api-server/chart.ts'
import type { Json } from '../../api-server/json.ts'
import { kustomized } from '../../api-server/kustomize.ts'
import { eventually } from '../../eventually.ts'
import { during } from '../../lab/during.ts'
import { describeLab } from '../../lab/needs.ts'
import { bin } from '../../lab/speaker-lab.ts'
import { receivedRoutes, waitForRoutes } from '../../peers/routers/learnt.ts'
import type { Router } from '../../peers/routers/router.ts'
import { Routers } from '../../peers/routers/routers.ts'
import { KubernetesCluster } from '../cluster.ts'
import type { ProxyMode } from '../node.ts'
import { configuration, webServers, webService } from '../objects.ts'
import { oddAddress, oddConfiguration, outages } from '../outages.ts'
import { requestsWhile } from '../requests.ts'
import { routerAddresses } from '../segment.ts'
import { testDrainWithCrashingControllers } from './broken-controllers.ts'
import { testControllerNodeFailure } from './dead-controllers.ts'
import { testNodeFailure } from './dead-node.ts'
import { testEgress } from './egress.ts'
import { testMigrationFromK3s } from './from-k3s.ts'
import { testOpenConnections } from './open-connections.ts'
import { testAddressesInUse } from './used-by-others.ts'

const overlay = fileURLToPath(new URL('../../../../deploy/kustomize/overlays/bgp', import.meta.url))
const system = ['--namespace', 'metallb-system']
const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl', 'arping', 'bird']
const [nodeAs, routerAs] = [64_512, 64_513]

/**
 * Tests an installation from start to removal, in a cluster with one node per kube-proxy mode. A scenario that depends on neither
 * kube-proxy nor the number of nodes runs in only one of the two clusters, so that both take equally long.
 */
export function describeCluster(title: string, modes: readonly ProxyMode[]): void {
  describeLab(title, programs, () => installation(modes))
}

function installation(modes: readonly ProxyMode[]): void {
  let cluster: KubernetesCluster
  let routers: Routers
  let bird: Router
  const onIpvs = modes.includes('ipvs')

  beforeAll(async () => {
    cluster = await KubernetesCluster.start(modes)
    await cluster.apply(webServers)
    routers = await Routers.in(cluster.net)
    const neighbors = cluster.nodes.map(name => ({
      address: cluster.addressOf(name),
      localAddress: routerAddresses[0],
      remoteAs: nodeAs,
      families: ['ipv4', 'ipv6'] as const,
      gracefulRestart: 'helper' as const,
    }))
    const [routerId] = routerAddresses
    bird = await routers.start('bird', 'router', { as: routerAs, routerId, neighbors })
  })
  afterAll(async () => {
    await routers?.[Symbol.asyncDispose]()
    await cluster?.[Symbol.asyncDispose]()
  })

  const url = (address: string): string => `http://${isIP(address) === 6 ? `[${address}]` : address}/`
  /** Returns the node whose web server answers at the address, or undefined if the request fails. */
  const servingNode = async (address: string): Promise<string | undefined> => {
    const words = ['--silent', '--max-time', '1', url(address)]
    const { code, stdout } = await cluster.net.exec('client', 'curl', words)
    return code === 0 ? stdout : undefined
  }
  const answered = (address: string): Promise<string> =>
    eventually(`an answer from ${address}`, () => servingNode(address))
  it('installs with one command and serves a dual-stack Service', async () => {
    await cluster.kubectl('apply', '-k', overlay)
    const objects = [
      configuration('IPAddressPool', 'lan', {
        addresses: ['10.89.0.200-10.89.0.219', 'fd89::200-fd89::219'],
      }),
      configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
      configuration('BGPAdvertisement', 'lan', { ipAddressPools: ['lan'] }),
      configuration(
        'BGPPeer',
        'router',
        {
          myASN: nodeAs,
          peerASN: routerAs,
          peerAddress: routerAddresses[0],
          dualStackAddressFamily: true,
          enableGracefulRestart: true,
        },
        'v1beta2',
      ),
      webService('web'),
    ]
    await eventually('the webhooks to admit the objects', () =>
      cluster.apply(...objects).catch(() => undefined),
    )
    for (const address of await cluster.addressesOfService('web'))
      expect(cluster.nodes).toContain(await answered(address))
  })

  it('a Local Service is served by the Pod on the announcing node, in each kube-proxy mode', async () => {
    for (const [index, node] of cluster.nodes.entries()) {
      const nodeSelectors = [{ matchLabels: { 'kubernetes.io/hostname': node } }]
      const addresses = [`10.89.0.${220 + index}/32`, `fd89::${220 + index}/128`]
      await cluster.apply(
        configuration('IPAddressPool', node, { addresses, autoAssign: false }),
        configuration('L2Advertisement', node, { ipAddressPools: [node], nodeSelectors }),
        webService(`on-${node}`, { 'metallb.io/address-pool': node }, { externalTrafficPolicy: 'Local' }),
      )
      for (const address of await cluster.addressesOfService(`on-${node}`))
        expect(await answered(address)).toBe(node)
    }
  })

  it('every node advertises IPv4 and IPv6 routes to the router', async () => {
    const [ipv4 = '', ipv6 = ''] = await cluster.addressesOfService('web')
    for (const node of cluster.nodes)
      await waitForRoutes(bird, cluster.addressOf(node), { [`${ipv4}/32`]: {}, [`${ipv6}/128`]: {} })
  })

  if (!onIpvs)
    it('static Pods provide a control-plane VIP alongside the speakers', async () => {
      const address = '10.89.0.240'
      const hosts = cluster.nodes.map(name => cluster.addressOf(name)).join()
      const words = [bin, 'control-plane', '--address', address, '--hosts', hosts, ...cluster.keyFlags]
      const { stdout } = await cluster.net.exec('client', execPath, words)
      const readyz = async (): Promise<string> => {
        const curl = ['--silent', '--insecure', '--max-time', '1', `https://${address}:6443/readyz`]
        return (await cluster.net.exec('client', 'curl', curl)).stdout
      }
      cluster.runStatically('control-plane', stdout)
      await eventually(
        'the API server to answer at the VIP',
        async () => (await readyz()) === 'ok' || undefined,
      )
      cluster.runStatically('control-plane', undefined)
      await eventually('all hosts to release the VIP', async () => {
        const found = cluster.nodes.map(name => cluster.net.exec(name, 'ip', ['address', 'show', 'lo']))
        return (await Promise.all(found)).every(({ stdout }) => !stdout.includes(address)) || undefined
      })
      expect(await readyz()).toBe('')
    })

  if (!onIpvs)
    it('graceful restart keeps routes while a speaker is replaced, unless its node is cordoned', async () => {
      /** Replaces the speaker of a node. Returns the minimum number of routes that the router had from the node meanwhile. */
      const replace = async (node: string): Promise<number> => {
        const from = cluster.addressOf(node)
        let least = Number.POSITIVE_INFINITY
        const speaker = ['--selector', 'component=speaker', '--field-selector', `spec.nodeName=${node}`]
        const replaced = async (): Promise<void> => {
          await cluster.kubectl('delete', 'pod', ...system, ...speaker)
          await cluster.kubectl('rollout', 'status', 'daemonset/carillon-speaker', ...system, '--timeout=55s')
        }
        await during(replaced(), async () => {
          least = Math.min(least, (await receivedRoutes(bird, from)).size)
          await pause(100)
        })
        return least
      }
      const [ipv4 = '', ipv6 = ''] = await cluster.addressesOfService('web')
      const routes = { [`${ipv4}/32`]: {}, [`${ipv6}/128`]: {} }
      const last = cluster.nodes.at(-1) ?? ''
      expect(await replace('n2')).toBe(2)
      // Only an established session can withdraw the routes that the router kept from the previous speaker.
      await eventually(`the BGP session of ${last}`, async () => {
        const { sessions } = JSON.parse(await cluster.carillon(last, 'status', '--json'))
        return sessions[0]?.state === 'Established' || undefined
      })
      await cluster.kubectl('cordon', last)
      try {
        expect(await replace(last)).toBe(0)
      } finally {
        await cluster.kubectl('uncordon', last)
      }
      for (const node of cluster.nodes) await waitForRoutes(bird, cluster.addressOf(node), routes)
    })

  describe('an unreachable Service reports the cause', () => {
    const describeService = (): Promise<string> => cluster.kubectl('describe', 'service', 'odd')
    const statusOn = (node: string): Promise<string> => cluster.carillon(node, 'status')

    beforeAll(async () => {
      const annotations = { 'metallb.io/address-pool': 'odd' }
      await cluster.apply(
        ...oddConfiguration,
        webService('odd', annotations, { ipFamilyPolicy: 'SingleStack' }),
      )
      await answered(oddAddress)
    })

    // The order matters: peers report lost ARP replies only after they have seen the owner answer.
    it.each(outages)('reports $name', async ({ cause, repair, message, moves }) => {
      const owner = await cluster.ownerOfService('odd')
      const place = { cluster, owner }
      await cause(place)
      try {
        const warned = async (): Promise<true | undefined> => {
          const events = (await describeService()).split('\n').filter(line => line.includes('Warning'))
          return events.some(line => message.test(line)) || undefined
        }
        await eventually('kubectl describe to show the warning', warned)
        // Failover requires two other nodes to report the missing replies.
        if (moves && cluster.nodes.length > 2) {
          await answered(oddAddress)
          await eventually(
            'another owner',
            async () => (await cluster.ownerOfService('odd')) !== owner || undefined,
          )
        } else {
          // A failure report takes a moment to reach the other nodes.
          for (const node of cluster.nodes)
            await eventually(
              `the status on ${node} to show the failure`,
              async () => message.test(await statusOn(node)) || undefined,
            )
        }
      } finally {
        await repair(place)
      }
      await answered(oddAddress)
      await eventually('the failure to clear', async () => !message.test(await statusOn(owner)) || undefined)
    })
  })

  it('with check-node-ports, the IP fails over from a node whose node port is unreachable', async () => {
    const [address = ''] = await cluster.addressesOfService('web')
    const owner = await cluster.ownerOfService('web')
    const port = await cluster.kubectl('get', 'service', 'web', '-o', 'jsonpath={.spec.ports[0].nodePort}')
    const nft = (rules: string): Promise<unknown> => cluster.net.exec(owner, 'nft', [rules])
    await cluster.kubectl('annotate', 'service', 'web', 'carillon.io/check-node-ports=true')
    await nft(`add table inet broken
      add chain inet broken out { type filter hook output priority raw; }
      add rule inet broken out tcp dport ${port} drop`)
    try {
      await eventually(
        'another owner',
        async () => (await cluster.ownerOfService('web')) !== owner || undefined,
      )
      expect(await answered(address)).toBeDefined()
    } finally {
      await nft('delete table inet broken')
    }
    await cluster.kubectl('annotate', 'service', 'web', 'carillon.io/check-node-ports-')
  })

  it('the IPs of an isolated node fail over, and stay reachable when the node rejoins', async () => {
    const [address = ''] = await cluster.addressesOfService('web')
    const owner = await cluster.ownerOfService('web')
    await cluster.cut(owner, true)
    try {
      await answered(address)
    } finally {
      await cluster.cut(owner, false)
    }
    await eventually(`${owner} to be ready again`, async () => {
      const path = '{.status.conditions[?(@.type=="Ready")].status}'
      return (await cluster.kubectl('get', 'node', owner, '-o', `jsonpath=${path}`)) === 'True' || undefined
    })
    await answered(address)
  })

  testNodeFailure(() => cluster)

  it('a rolling update of the speakers loses no request', async () => {
    const [address = ''] = await cluster.addressesOfService('web')
    const { answered, repeated, failures } = await requestsWhile(
      cluster.net,
      'client',
      url(address),
      async () => {
        await cluster.kubectl('rollout', 'restart', 'daemonset/carillon-speaker', ...system)
        await cluster.kubectl('rollout', 'status', 'daemonset/carillon-speaker', ...system, '--timeout=55s')
      },
    )
    expect(failures).toEqual([])
    expect(answered).toBeGreaterThan(0)
    // The IP moves at most twice per speaker, and few connections are open at that moment.
    expect(repeated.length, repeated.join('\n')).toBeLessThanOrEqual(2 * cluster.nodes.length)
  })

  testEgress(() => cluster)

  testOpenConnections(() => cluster, { cutsApiServer: !onIpvs })

  if (!onIpvs)
    it('spreads IPs evenly once all speakers have --spread', async () => {
      const names = Array.from({ length: 8 }, (_, i) => `part-${i}`)
      await cluster.apply(...names.map(name => webService(name, {}, { ipFamilyPolicy: 'SingleStack' })))
      const patch = [{ op: 'add', path: '/spec/template/spec/containers/0/args/-', value: '--spread' }]
      const speakers = ['daemonset/carillon-speaker', ...system]
      await cluster.kubectl('patch', ...speakers, '--type=json', '--patch', JSON.stringify(patch))
      await cluster.kubectl('rollout', 'status', ...speakers, '--timeout=55s')
      await eventually('the IP counts of the nodes to differ by at most two', async () => {
        const { services } = JSON.parse(await cluster.carillon('n1', 'status', '--json'))
        const held = cluster.nodes.map(node =>
          services
            .filter(({ owner }: { owner: string }) => owner === node)
            .reduce((sum: number, one: { addresses: string[] }) => sum + one.addresses.length, 0),
        )
        return Math.max(...held) - Math.min(...held) <= 2 || undefined
      })
      await cluster.kubectl('delete', 'service', ...names)
    })

  const loadBalancerClass = 'example.com/nodes'
  /** Installs `carillon servicelb` and creates a Service of its class. */
  const publishNodes = async (): Promise<void> => {
    const objects = kustomized('overlays/servicelb')
    const deployment = objects.find(({ kind }) => kind === 'Deployment') as Json
    // In this cluster, the pool controller handles the Services that have no class.
    deployment.spec.template.spec.containers[0].args.push(`--lb-class=${loadBalancerClass}`)
    await cluster.apply(...objects)
    const ports = [{ port: 8888, targetPort: 8080 }]
    await cluster.apply(webService('nodes', {}, { loadBalancerClass, ports }))
  }
  const removeServiceLB = async (): Promise<void> => {
    await cluster.kubectl('delete', 'service', 'nodes')
    await cluster.kubectl('delete', 'namespace', 'carillon-system', '--timeout=55s')
    await cluster.kubectl('delete', 'clusterrole,clusterrolebinding', 'carillon-servicelb')
  }

  if (onIpvs)
    it('servicelb publishes no node IPs under IPVS, which would bind them on every node', async () => {
      await publishNodes()
      await eventually(
        'the IPVS warning',
        async () =>
          (await cluster.kubectl('describe', 'service', 'nodes')).includes('kube-proxy uses IPVS') ||
          undefined,
      )
      expect(await cluster.kubectl('get', 'service', 'nodes', '-o', 'jsonpath={..ingress}')).toBe('')
      await removeServiceLB()
    })
  else
    it('servicelb publishes node IPs for Services of its class, alongside pools', async () => {
      await publishNodes()
      // A stale IP of a node that no longer exists.
      const left = { status: { loadBalancer: { ingress: [{ ip: '10.89.0.99' }] } } }
      const service = ['service', 'nodes']
      await cluster.kubectl(
        'patch',
        ...service,
        '--subresource=status',
        '--type=merge',
        '--patch',
        JSON.stringify(left),
      )
      const published = async (nodes: readonly string[]): Promise<true | undefined> => {
        const text = await cluster.kubectl('get', ...service, '-o', 'jsonpath={..ingress[*].ip}')
        const ipv4 = text.split(' ').filter(address => address.includes('.'))
        return ipv4.join() === nodes.map(name => cluster.addressOf(name)).join() || undefined
      }
      const namespace = ['--namespace', 'carillon-system']
      await cluster.kubectl(
        'rollout',
        'status',
        'deployment/carillon-servicelb',
        ...namespace,
        '--timeout=100s',
      )
      await eventually('the addresses of all nodes', () => published(cluster.nodes))
      for (const name of cluster.nodes) await answered(`${cluster.addressOf(name)}:8888`)
      const label = 'svccontroller.k3s.cattle.io/enablelb'
      await cluster.kubectl('label', 'node', 'n2', `${label}=true`)
      await eventually('the address of the labelled node alone', () => published(['n2']))
      await cluster.kubectl('label', 'node', 'n2', `${label}-`)
      await eventually('the addresses of all nodes again', () => published(cluster.nodes))
      await removeServiceLB()
    })

  if (!onIpvs)
    it('restores the CA bundle of its webhooks when a TLS handshake fails, without waiting for the next poll', async () => {
      const pool = configuration('IPAddressPool', 'trial', { addresses: ['192.0.2.1/32'] })
      const webhooks = ['validatingwebhookconfiguration', 'metallb-webhook-configuration']
      const held = JSON.parse(await cluster.kubectl('get', ...webhooks, '-o', 'json'))
      const patch = held.webhooks.map((_: Json, index: number) => ({
        op: 'remove',
        path: `/webhooks/${index}/clientConfig/caBundle`,
      }))
      await cluster.kubectl('patch', ...webhooks, '--type=json', '--patch', JSON.stringify(patch))
      await expect(cluster.apply(pool)).rejects.toThrow('x509: certificate signed by unknown authority')
      await eventually(
        'the pool to be admitted',
        () => cluster.apply(pool).catch(() => undefined),
        // The fallback is a poll every 30 s.
        { withinMs: 20_000 },
      )
    })

  if (!onIpvs)
    it('the webhooks reject no object during a rolling update of the controllers', async () => {
      const rollout = async (): Promise<void> => {
        await cluster.kubectl('rollout', 'restart', 'deployment/carillon-controller', ...system)
        await cluster.kubectl(
          'rollout',
          'status',
          'deployment/carillon-controller',
          ...system,
          '--timeout=55s',
        )
      }
      let round = 0
      await during(rollout(), () =>
        cluster.apply(
          configuration('IPAddressPool', 'trial', { addresses: [`192.0.2.${round++ % 250}/32`] }),
        ),
      )
    })

  testAddressesInUse(() => cluster)

  // With more than two nodes, Kubernetes already spreads the controllers.
  if (modes.length === 2) testControllerNodeFailure(() => cluster)

  if (onIpvs) testDrainWithCrashingControllers(() => cluster, overlay)

  it('uninstalling removes everything except the IPs in the Service status', async () => {
    await cluster.kubectl('delete', '-k', overlay, '--timeout=55s')
    const kinds = ['namespaces', 'clusterroles', 'clusterrolebindings', 'customresourcedefinitions']
    const left = await cluster.kubectl(
      'get',
      [...kinds, 'validatingwebhookconfigurations'].join(),
      '-o',
      'name',
    )
    expect(left.split('\n').filter(name => /metallb|carillon/.test(name))).toEqual([])
    expect(await cluster.addressesOfService('web')).toHaveLength(2)
  })

  // The migration from K3s needs a cluster without Carillon.
  if (onIpvs)
    it('one helm install with one pool serves a Service', async () => {
      await cluster.kubectl('create', 'namespace', 'metallb-system')
      const pool = 'ipAddressPools.lan.addresses={10.89.0.200-10.89.0.219,fd89::200-fd89::219}'
      await cluster.helm('install', 'carillon', chartFolder, ...system, '--set', pool)
      await cluster.apply(webService('from-helm'))
      for (const address of await cluster.addressesOfService('from-helm')) await answered(address)
    })

  if (!onIpvs) testMigrationFromK3s(() => cluster)
}
