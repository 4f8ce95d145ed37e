import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { Capture } from '../../support/lab/capture.ts'
import { inDefault, inSystem, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, node, pool, type ServiceText, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { receivedRoutes, waitForRoutes } from '../../support/peers/routers/learnt.ts'
import type { Router } from '../../support/peers/routers/router.ts'
import { Routers } from '../../support/peers/routers/routers.ts'

const nodes = ['node-a', 'node-b', 'node-c'] as const
const routerAddress = '10.77.0.21'
const ourAs = 65_010

const custom = (kind: string, name: string, spec: object, version = 'v1beta1'): string =>
  `---\n${JSON.stringify({ apiVersion: `metallb.io/${version}`, kind, metadata: { name }, spec })}\n`

const objects = [
  ...nodes.map(name => node(name)),
  ...[
    pool('lan', '10.77.0.100-10.77.0.120', 'fd77::100-fd77::120'),
    l2('all'),
    custom('BGPAdvertisement', 'all', {}),
    custom(
      'BGPPeer',
      'frr',
      {
        myASN: ourAs,
        peerASN: 65_020,
        peerAddress: routerAddress,
        connectTime: '1s',
        holdTime: '3s',
        dualStackAddressFamily: true,
      },
      'v1beta2',
    ),
  ].map(inSystem),
]

/** A Service with an endpoint on every node. */
const served = (name: string, text: ServiceText = {}): string =>
  inDefault(service(name, text) + endpoints(name, ...nodes))

const dualStack = { spec: { ipFamilyPolicy: 'RequireDualStack' } }
const prefixOf = (address: string): string => address + (address.includes(':') ? '/128' : '/32')

describeLab(
  'in a Kubernetes cluster',
  ['kubectl', 'arping', 'curl', 'ndisc6', '/usr/lib/frr/bgpd', 'tcpdump', 'tshark'],
  () => {
    let lab: KubeLab
    let routers: Routers
    let frr: Router

    // Starts a speaker with a single round of gratuitous announcements, so that any later frame means a new
    // event.
    const startSpeaker = (name: string, ...args: readonly string[]): void =>
      lab.speaker(name, '--garp-count', '1', ...args)
    /** Waits until FRR has exactly `addresses` from each node in `by`, and no route from any other node. */
    const expectRoutes = async (
      addresses: readonly string[],
      by: readonly string[] = nodes,
    ): Promise<void> => {
      const all = Object.fromEntries(addresses.map(address => [prefixOf(address), {}]))
      for (const name of nodes) await waitForRoutes(frr, lab.addressOf(name), by.includes(name) ? all : {})
    }
    /** The current LoadBalancer IPs of all Services. */
    const everyAddress = async (): Promise<readonly string[]> => {
      const text = await lab.kubectl('get', 'services', '-o', 'jsonpath={..ingress[*].ip}')
      return [...new Set(text.split(' ').filter(Boolean))]
    }
    const remove = (...names: readonly string[]): Promise<string> =>
      lab.kubectl('delete', 'service', ...names)
    const versionOf = (name: string): Promise<string> =>
      lab.kubectl('get', 'service', name, '-o', 'jsonpath={.metadata.resourceVersion}')

    beforeAll(async () => {
      lab = await KubeLab.build('kube', nodes, objects, { gossip: 'fast' })
      const { net } = lab.speakers
      routers = await Routers.in(net)
      await net.host('frr')
      await net.join('switch', 'frr', [`${routerAddress}/24`])
      const neighbors = nodes.map(name => ({
        address: lab.addressOf(name),
        localAddress: routerAddress,
        remoteAs: ourAs,
        families: ['ipv4', 'ipv6'] as const,
      }))
      frr = await routers.start('frr', 'frr', { as: 65_020, routerId: routerAddress, neighbors })
      await lab.apply(served('web', dualStack))
      lab.controller(0)
      lab.controller(1)
      for (const name of nodes) startSpeaker(name)
    })
    afterAll(async () => {
      await routers?.[Symbol.asyncDispose]()
      await lab?.[Symbol.asyncDispose]()
    })

    // Restore the cluster, so that a failed test does not affect the next test.
    afterEach(async () => {
      await lab.apiUp()
      for (const number of [0, 1]) if (!lab.runs(`controller-${number}`)) lab.controller(number)
      for (const name of nodes) if (!lab.runs(name)) startSpeaker(name)
      if (!frr.running) await frr.start()
      const names = await lab.kubectl('get', 'services', '-o', 'jsonpath={.items[*].metadata.name}')
      const left = names.split(' ').filter(name => name !== 'kubernetes' && name !== 'web')
      if (left.length > 0) await remove(...left)
    })

    describe('Services', () => {
      it('assigns an IP of each family, answers ARP and NDP from one node, and announces routes from every node', async () => {
        expect(await lab.waitForAddresses('web', 2)).toEqual(['10.77.0.100', 'fd77::100'])
        await lab.answeredBy('10.77.0.100')
        await lab.answeredBy('fd77::100')
        await expectRoutes(['10.77.0.100', 'fd77::100'])
        const l2Status = ['get', 'servicel2statuses', '-n', 'metallb-system']
        await eventually('a ServiceL2Status for the owner only', async () => {
          const names = await lab.kubectl(...l2Status, '-o', 'jsonpath={.items[*].status.node}')
          const owner = await lab.answeredBy('10.77.0.100')
          return names === owner || undefined
        })
        const states = ['get', 'configurationstates', '-n', 'metallb-system']
        const results = await lab.kubectl(...states, '-o', 'jsonpath={.items[*].status.result}')
        expect(new Set(results.split(' '))).toEqual(new Set(['Valid']))
      })

      it('follows a change of the requested IP, and withdraws the IP when the Service is deleted', async () => {
        await lab.apply(served('shop', { addresses: ['10.77.0.110'] }))
        expect(await lab.waitForAddresses('shop')).toEqual(['10.77.0.110'])
        await lab.answeredBy('10.77.0.110')
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.110'])
        await lab.apply(served('shop', { addresses: ['10.77.0.111'] }))
        await lab.answeredBy('10.77.0.111')
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.111'])
        expect(await lab.answering('10.77.0.110')).toEqual([])
        await remove('shop')
        await lab.waitForNoResponder('10.77.0.111')
        await expectRoutes(['10.77.0.100', 'fd77::100'])
      })

      it('announces a shared IP until the last Service that uses it is deleted', async () => {
        const share = (name: string, port: number): string =>
          served(name, {
            addresses: ['10.77.0.112'],
            annotations: { 'metallb.io/allow-shared-ip': 'one' },
            spec: { ports: [{ port, protocol: 'TCP' }] },
          })
        await lab.apply(share('http', 80), share('https', 443))
        expect([await lab.waitForAddresses('http'), await lab.waitForAddresses('https')]).toEqual([
          ['10.77.0.112'],
          ['10.77.0.112'],
        ])
        const owner = await lab.answeredBy('10.77.0.112')
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.112'])
        await remove('http')
        await lab.apply(served('after', { addresses: ['10.77.0.113'] }))
        // Watch events are ordered: once this Service is announced, the deletion has been processed too.
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.112', '10.77.0.113'])
        await lab.answeredBy('10.77.0.112', name => name === owner)
        await remove('https', 'after')
        await lab.waitForNoResponder('10.77.0.112')
        await expectRoutes(['10.77.0.100', 'fd77::100'])
      })
    })

    it('controllers and speakers export the metrics that MetalLB alerts use', async () => {
      const read = (port: number) =>
        lab.speakers.client('curl', '-s', `http://127.0.0.1:${port}/metrics`).then(({ stdout }) => stdout)
      const [controller, speakers] = await Promise.all([
        read(7480),
        // Combine all speakers, because not every node owns a layer 2 address.
        Promise.all(nodes.map(name => lab.speakers.httpGet(name, '/metrics'))).then(all =>
          all.map(({ text }) => text).join(''),
        ),
      ])
      const both = [
        'metallb_k8s_client_updates_total',
        'metallb_k8s_client_update_errors_total',
        'metallb_k8s_client_config_loaded_bool',
        'metallb_k8s_client_config_stale_bool',
        'carillon_k8s_requests_total',
      ]
      const pools = ['metallb_allocator_addresses_total', 'metallb_allocator_addresses_in_use_total']
      const announcers = [
        'metallb_speaker_announced',
        'metallb_layer2_gratuitous_sent',
        'metallb_bgp_session_up',
        'metallb_bgp_announced_prefixes_total',
        'metallb_bgp_updates_total',
      ]
      const metricNames = (text: string): readonly string[] =>
        [...text.matchAll(/^([a-z_0-9]+)[{ ]/gm)].map(([, name = '']) => name)
      expect(metricNames(controller)).toEqual(expect.arrayContaining(both))
      expect(metricNames(speakers)).toEqual(expect.arrayContaining([...both, ...announcers]))
      const hasPools = (text: string): boolean => pools.every(name => metricNames(text).includes(name))
      expect(hasPools(speakers)).toBe(false)
      // Only the leader exports pool metrics, and leader election may still be in progress.
      const leaders = async () => (await Promise.all([read(7480), read(7481)])).filter(hasPools).length
      await expect.poll(leaders, { timeout: 20_000, interval: 500 }).toBe(1)
      expect(controller + speakers).not.toMatch(/^metallb_k8s_client_update_errors_total [1-9]/m)
    })

    describe('Nodes', () => {
      it('a cordoned node keeps its VIPs, and a node excluded from load balancing hands them over', async () => {
        const owner = await lab.answeredBy('10.77.0.100')
        const others = nodes.filter(name => name !== owner)
        const label = 'node.kubernetes.io/exclude-from-external-load-balancers'
        await lab.kubectl('cordon', owner)
        await lab.apply(served('witness', { addresses: ['10.77.0.114'] }))
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.114'])
        expect(await lab.answeredBy('10.77.0.100')).toBe(owner)
        await lab.kubectl('label', 'node', owner, `${label}=`)
        await lab.answeredBy('10.77.0.100', name => name !== owner)
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.114'], others)
        await lab.kubectl('label', 'node', owner, `${label}-`)
        await lab.kubectl('uncordon', owner)
        await lab.answeredBy('10.77.0.100', name => name === owner)
        await remove('witness')
        await expectRoutes(['10.77.0.100', 'fd77::100'])
      })

      it('VIPs fail over during an API server outage, and nothing is re-announced when the API server returns', async () => {
        const owner = await lab.answeredBy('10.77.0.100')
        const others = nodes.filter(name => name !== owner)
        await lab.apiDown()
        await lab.end(owner, 'SIGKILL')
        const newOwner = await lab.answeredBy('10.77.0.100', name => name !== owner)
        await expectRoutes(['10.77.0.100', 'fd77::100'], others)

        const { net } = lab.speakers
        await using wire = await Capture.start(net, 'client', 'arp or icmp6')
        await using bgp = await Capture.start(net, 'frr', 'tcp port 179')
        await lab.apiUp()
        await lab.leader()
        await lab.apply(served('after', { addresses: ['10.77.0.115'] }))
        // Once this Service is announced, the speakers have processed all earlier updates since the outage.
        await lab.answeredBy('10.77.0.115')
        await expectRoutes(['10.77.0.100', 'fd77::100', '10.77.0.115'], others)
        expect(await lab.answeredBy('10.77.0.100')).toBe(newOwner)
        const claims = await wire.frames(
          '(arp.isgratuitous == 1) || (icmpv6.type == 136 && icmpv6.nd.na.flag.s == 0)',
          ['arp.src.proto_ipv4', 'icmpv6.nd.na.target_address'],
        )
        const claimed = new Set(claims.flatMap(frame => Object.values(frame)).filter(Boolean))
        expect([...claimed]).toEqual(['10.77.0.115'])
        const updates = await bgp.frames('bgp.type == 2', [
          'bgp.nlri_prefix',
          'bgp.withdrawn_prefix',
          'ip.src',
        ])
        expect(updates.length).toBeGreaterThan(0)
        expect(updates.filter(update => update['bgp.nlri_prefix'] !== '10.77.0.115')).toEqual([])

        startSpeaker(owner)
        await lab.answeredBy('10.77.0.100', name => name === owner)
        await remove('after')
        await expectRoutes(['10.77.0.100', 'fd77::100'])
      })
    })

    describe('without gossip', () => {
      const address = '10.77.0.100'
      const outOfService = 'node.kubernetes.io/out-of-service'

      beforeAll(async () => {
        await Promise.all(nodes.map(name => lab.end(name)))
        for (const name of nodes) startSpeaker(name, '--ml-labels', '')
      })
      afterAll(async () => {
        await Promise.all(nodes.map(name => lab.end(name)))
        for (const name of nodes) startSpeaker(name)
      })

      it('a node loses its VIPs while it is tainted out-of-service or not ready', async () => {
        const owner = await lab.answeredBy(address)
        await lab.kubectl('taint', 'node', owner, `${outOfService}=nodeshutdown:NoExecute`)
        const newOwner = await lab.answeredBy(address, name => name !== owner)
        await lab.ready(newOwner, 'Unknown')
        await lab.answeredBy(address, name => name !== owner && name !== newOwner)
        await lab.ready(newOwner, 'True')
        await lab.answeredBy(address, name => name === newOwner)
        await lab.kubectl('taint', 'node', owner, `${outOfService}-`)
        await lab.answeredBy(address, name => name === owner)
      })
    })

    describe('restarts', () => {
      /** Runs `restart`, then checks that the Service was not modified and that all its IPs are announced again. */
      const expectUnchanged = async (restart: () => Promise<void>): Promise<void> => {
        const version = await versionOf('web')
        await restart()
        await expectRoutes(await everyAddress())
        await lab.answeredBy('10.77.0.100')
        await lab.answeredBy('fd77::100')
        expect(await versionOf('web')).toBe(version)
      }
      const restartController = async (name: string): Promise<void> => {
        await lab.end(name)
        lab.controller(Number(name.at(-1)))
      }
      const restartSpeaker = async (name: string): Promise<void> => {
        await lab.end(name)
        startSpeaker(name)
      }

      it('the leader hands over to the other controller, which assigns no IP twice', async () => {
        const leader = await lab.leader()
        await lab.end(leader)
        // The fallback is the expiry of the Lease, 15 s after its last renewal.
        await lab.leader({ except: leader, withinMs: 10_000 })
        await lab.apply(served('next'))
        expect(await lab.waitForAddresses('next')).toEqual(['10.77.0.101'])
        lab.controller(Number(leader.at(-1)))
        await remove('next')
      })

      it('a speaker becomes ready only when it has sent its routes, and stays ready without the router', async () => {
        const name = 'node-a'
        const readiness = async (): Promise<{ readonly code: number; readonly waiting?: string }> => {
          const { code, text } = await lab.speakers.httpGet(name, '/readyz')
          return { code, ...(code !== 0 && { waiting: JSON.parse(text).waiting }) }
        }
        const session = async () => (await lab.speakers.status(name))?.sessions[0]

        await frr.kill()
        await restartSpeaker(name)
        await eventually('the speaker to load BGP', session)
        expect(await readiness()).toEqual({
          code: 503,
          waiting: 'waiting for BGP: the session with BGPPeer "frr" is not established',
        })
        expect((await lab.speakers.httpGet(name, '/healthz')).code).toBe(200)

        await frr.start()
        await eventually('the speaker to be ready', async () => (await readiness()).code === 200 || undefined)
        expect(await session()).toMatchObject({ state: 'Established', routes: { announced: 2, pending: 0 } })
        await expectRoutes(['10.77.0.100', 'fd77::100'])

        await frr.kill()
        await eventually('the session to end', async () => (await session())?.downSince)
        expect(await readiness()).toEqual({ code: 200 })
      })

      it('Services keep their IPs while controllers, speakers, the router and the API server restart in turn', async () => {
        await expectUnchanged(async () => {
          for (const name of ['controller-0', 'controller-1']) await restartController(name)
          for (const name of nodes) await restartSpeaker(name)
        })
        await expectUnchanged(async () => {
          await frr.kill()
          await frr.start()
          await lab.apiDown()
          await lab.apiUp()
        })
      })

      it('Services keep their IPs during overlapping restarts in reverse order', async () => {
        await expectUnchanged(async () => {
          await lab.apiDown()
          await frr.kill()
          await restartSpeaker('node-c')
          // Speakers with a synced cache keep announcing. The restarted speaker waits for the API server.
          await lab.answeredBy('10.77.0.100', name => name !== 'node-c')
          await frr.start()
          await expectRoutes(['10.77.0.100', 'fd77::100'], ['node-a', 'node-b'])
          await restartController('controller-1')
          await lab.apiUp()
          await restartSpeaker('node-b')
          await restartController('controller-0')
          await restartSpeaker('node-a')
        })
      })

      it('Services keep their IPs when all components restart at once', async () => {
        await expectUnchanged(async () => {
          await lab.apiDown()
          for (const name of ['controller-0', 'controller-1', ...nodes]) await lab.end(name, 'SIGKILL')
          for (const name of nodes) startSpeaker(name)
          lab.controller(0)
          lab.controller(1)
          await lab.apiUp()
        })
      })
    })

    it('a speaker drains its routes on SIGTERM, and then withdraws them and exits within 2.5 seconds', async () => {
      const drainTimeMs = 1500
      const [name = ''] = lab.running
      const from = performance.now()
      expect(await lab.end(name)).toBe(0)
      expect(performance.now() - from - drainTimeMs).toBeLessThan(2500)
      expect([...(await receivedRoutes(frr, lab.addressOf(name))).keys()]).toEqual([])
    })
  },
)
