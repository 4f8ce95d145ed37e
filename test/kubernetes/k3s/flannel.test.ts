// K3s with its default network. Only n2 and n3 announce VIPs, so a Pod on n1 is never on the VIP's owner, and the API
// server stays reachable while the owner is cut off.
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ConnectingClient } from '../../support/cluster/connections.ts'
import { streamPort, streamServers, streamService } from '../../support/cluster/direct-return.ts'
import { echo, echoPod, echoService } from '../../support/cluster/echo.ts'
import { K3sCluster, withoutServiceLB } from '../../support/cluster/k3s-cluster.ts'
import { configuration } from '../../support/cluster/objects.ts'
import { testInstallation } from '../../support/cluster/scenarios/installation.ts'
import { clientAddresses, routerAddresses } from '../../support/cluster/segment.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { broken, streamsWhile } from '../../support/lab/streams.ts'

const overlay = fileURLToPath(new URL('with-dsr', import.meta.url))
const [server, ...workers] = ['n1', 'n2', 'n3'] as const
const nodes = [server, ...workers]
const programs = ['go', 'kubernetes', 'containerd', '/usr/lib/cni/bridge', 'iptables', 'ipset', 'nft', 'ping']

const withDsr = { 'carillon.io/direct-return': 'true' }
const onlyOnServer = { selector: { app: 'echo', node: server } }
const flannelMtu = 1450
/** flannel's VXLAN device for each IP family. */
const flannelDevices = ['flannel.1', 'flannel-v6.1'] as const
const transferBytes = 2_000_000
/** The UDP payload that fills a packet of 1,500 bytes, for each IP family. */
const fullDatagram = [1472, 1452] as const
/** The limit for a failover, far below the 40 s after which Kubernetes marks a node NotReady. */
const failoverMs = 2000
/** Tunnelled replies resume only after an update of each node's rules. This allows for TCP's retransmission after 3 s. */
const tunnelledSilenceMs = 3500

describeLab('K3s with flannel and VXLAN', programs, () => {
  let cluster: K3sCluster
  beforeAll(async () => {
    cluster = await K3sCluster.on(nodes, nodes, 'flannel')
    // Without segmentation offload, the segment carries packets of at most its MTU, as a cable does.
    for (const host of [...nodes, 'client'])
      await cluster.net.ipIn(host, 'link', 'set', 'eth0', 'gso_max_segs', '1')
    await cluster.startServer(server, withoutServiceLB)
    for (const name of workers) await cluster.startAgent(name)
  }, 1_200_000)
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  /** The MTU and traffic counters of an interface of n1. */
  async function linkOfServer(device: string) {
    const [{ mtu, stats64 }] = JSON.parse(
      await cluster.net.ipIn(server, '-json', '-stats', 'link', 'show', device),
    )
    return { mtu, received: stats64.rx.bytes, sent: stats64.tx.bytes }
  }

  /** Echoes `transferBytes` by TCP from the Pod on n1, and counts the bytes on flannel's device there. */
  async function transfer(to: string, family: number) {
    const device = flannelDevices[family] ?? ''
    const before = await linkOfServer(device)
    const reply = await echo(cluster.net, to, 'tcp', transferBytes)
    const after = await linkOfServer(device)
    return { reply, flannelBytes: [after.received - before.received, after.sent - before.sent] }
  }

  /** Creates an echo Service, and returns its VIPs once they serve the client. */
  async function serve(
    name: string,
    annotations: Record<string, string>,
    spec: object,
  ): Promise<readonly string[]> {
    await cluster.waitForHoldDown()
    await cluster.apply(echoService(name, annotations, spec))
    const addresses = await cluster.addressesOfService(name)
    for (const [family, to] of addresses.entries())
      await eventually(
        `a reply from ${to}`,
        () => echo(cluster.net, to, 'udp', 1),
        // kube-proxy serves a DSR Service until the speakers have their rules.
        ({ isIntact, client }) =>
          isIntact === true && (annotations !== withDsr || client === clientAddresses[family]),
      )
    return addresses
  }

  /**
   * Cuts off the owner of a Service, and expects that new connections to all its VIPs succeed after `failoverMs`. Calls
   * `check` with the other worker before it reconnects the owner.
   */
  async function expectFailover(name: string, check: (successor: string) => Promise<void>): Promise<void> {
    const addresses = await cluster.addressesOfService(name)
    const owner = await cluster.ownerOfService(name)
    const successor = workers.find(worker => worker !== owner) ?? ''
    const urls = addresses.map(to => `http://${to.includes(':') ? `[${to}]` : to}/`)
    const client = await ConnectingClient.start(cluster.net, 'client', urls)
    await cluster.cut(owner, true)
    try {
      const deadline = Date.now() + failoverMs
      await pause(failoverMs + 2000)
      const later = (await client.stop()).filter(({ at }) => at > deadline)
      expect(later.length).toBeGreaterThan(urls.length)
      expect(later.filter(({ failure }) => failure)).toEqual([])
      for (const to of addresses) expect(await cluster.hosts.ownerOf(to), to).toBe(successor)
      await check(successor)
    } finally {
      await cluster.cut(owner, false)
    }
    await eventually(
      `${name} to return to ${owner}`,
      () => cluster.hosts.ownerOf(addresses[0] ?? ''),
      now => now === owner,
    )
  }

  testInstallation(() => cluster, overlay)

  it('runs Pods on flannel, with an MTU of 1450', async () => {
    const nodeSelectors = workers.map(name => ({ matchLabels: { 'kubernetes.io/hostname': name } }))
    await cluster.kubectl('delete', 'daemonset,service', 'web')
    await cluster.apply(
      configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'], nodeSelectors }),
      ...nodes.map(echoPod),
      streamServers,
    )
    await cluster.kubectl('wait', 'pods', '--selector=app=echo', '--for=condition=Ready', '--timeout=55s')
    await cluster.kubectl('rollout', 'status', 'daemonset/stream', '--timeout=55s')
    for (const node of nodes) {
      const [link] = JSON.parse(
        await cluster.net.ipIn(node, '-json', '-details', 'link', 'show', 'flannel.1'),
      )
      expect(link, node).toMatchObject({ mtu: flannelMtu, linkinfo: { info_kind: 'vxlan' } })
    }
    const readMtu = `console.log(require('node:fs').readFileSync('/sys/class/net/eth0/mtu', 'utf8'))`
    expect(Number(await cluster.kubectl('exec', `echo-${server}`, '--', 'node', '-e', readMtu))).toBe(
      flannelMtu,
    )
  })

  it('fails over with the Cluster policy, and reaches a Pod on another node through VXLAN', async () => {
    const addresses = await serve('cluster', {}, onlyOnServer)
    const expectVxlan = async (): Promise<void> => {
      for (const [family, to] of addresses.entries()) {
        const { reply, flannelBytes } = await transfer(to, family)
        expect(reply, to).toMatchObject({ server, isIntact: true })
        expect(Math.min(...flannelBytes), to).toBeGreaterThan(transferBytes)
      }
    }
    await expectVxlan()
    await expectFailover('cluster', expectVxlan)
  })

  it.each([
    ['kube-proxy', {}],
    ['dsr', withDsr],
  ])(
    "fails over with the Local policy and %s, to the new owner's Pod, which sees the client IP",
    async (path, annotations) => {
      const name = `local-${path}`
      const addresses = await serve(name, annotations, { externalTrafficPolicy: 'Local' })
      const expectPodOn = async (node: string): Promise<void> => {
        for (const [family, to] of addresses.entries())
          expect(await echo(cluster.net, to, 'tcp', transferBytes), to).toEqual({
            server: node,
            client: clientAddresses[family],
            isIntact: true,
          })
      }
      await expectPodOn(await cluster.ownerOfService(name))
      await expectFailover(name, expectPodOn)
    },
  )

  it('carries large packets in both directions with DSR, before and after a failover', async () => {
    const addresses = await serve('dsr', withDsr, onlyOnServer)
    const expectLargePackets = async (): Promise<void> => {
      for (const [family, to] of addresses.entries()) {
        const intact = { server, client: clientAddresses[family], isIntact: true }
        const { result, counts } = await countFullPackets(to, () => transfer(to, family))
        expect(result.reply, to).toEqual(intact)
        // Most of each direction travels in full-size packets, and outside flannel's tunnel.
        expect(Math.min(...counts) * flannelMtu, to).toBeGreaterThan(transferBytes / 2)
        expect(Math.max(...result.flannelBytes), to).toBeLessThan(transferBytes / 10)
        // The first size exceeds the MTU of the tunnel and of the Pod. The client itself fragments the second.
        for (const size of [fullDatagram[family] ?? 0, 8000])
          expect(await echo(cluster.net, to, 'udp', size), `${size} bytes to ${to}`).toEqual(intact)
      }
    }
    await expectLargePackets()
    await expectFailover('dsr', expectLargePackets)
  })

  /** Counts the packets of `flannelMtu` bytes that the client sends to a VIP, and receives from the VIP, while `act` runs. */
  async function countFullPackets<T>(vip: string, act: () => Promise<T>) {
    const nft = async (command: string): Promise<string> => {
      const { code, stdout, stderr } = await cluster.net.exec('client', 'nft', [command])
      expect(code, stderr).toBe(0)
      return stdout
    }
    const ip = vip.includes(':') ? 'ip6' : 'ip'
    await nft(`table inet sizes {
      chain sent { type filter hook output priority 0; ${ip} daddr ${vip} meta length ${flannelMtu} counter; }
      chain received { type filter hook input priority 0; ${ip} saddr ${vip} meta length ${flannelMtu} counter; }
    }`)
    const result = await act()
    const listed = await nft('list table inet sizes')
    await nft('delete table inet sizes')
    const counts = Array.from(listed.matchAll(/packets (\d+)/g), ([, packets]) => Number(packets))
    expect(counts).toHaveLength(2)
    return { result, counts }
  }

  it.each(['tunnelled', 'direct'])(
    "keeps DSR connections to other nodes' Pods open through a failover, with %s replies",
    async replies => {
      const isDirect = replies === 'direct'
      await cluster.waitForHoldDown()
      // A gateway that ignores pings keeps replies on the tunnel.
      await cluster.net.sysctl('router', { 'net.ipv4.icmp_echo_ignore_all': isDirect ? 0 : 1 })
      // A speaker probes its return path only with a gateway that is in the neighbour table, and these nodes have no other
      // traffic to the gateway.
      for (const node of nodes)
        await cluster.net.exec(node, 'ping', ['-c', '1', '-W', '1', routerAddresses[0]])
      await cluster.apply(streamService(withDsr))
      const [to = ''] = await cluster.addressesOfService('stream')
      const target = { to, port: streamPort }
      await eventually(
        'the client to reach all Pods by DSR',
        () => streamsWhile(cluster.net, target, async () => {}),
        seen =>
          seen.every(({ client }) => client === clientAddresses[0]) &&
          new Set(seen.flatMap(({ servers }) => servers)).size === nodes.length,
      )
      const owner = await cluster.ownerOfService('stream')
      // Until a node has probed its return path for a new VIP, the node tunnels its replies through the owner.
      for (const node of nodes.filter(name => name !== owner))
        await eventually(
          `${node} to send ${replies} replies from ${to}`,
          () => cluster.net.exec(node, 'nft', ['list set ip carillon-direct proven']),
          ({ stdout }) => stdout.includes(`${to} `) === isDirect,
          { withinMs: 70_000 },
        )
      const streams = await streamsWhile(cluster.net, target, async () => {
        await cluster.cut(owner, true)
        await pause(3000)
      })
      await cluster.cut(owner, false)
      const elsewhere = streams.filter(({ servers }) => !servers.includes(owner))
      expect(elsewhere).not.toEqual([])
      expect(broken(elsewhere, isDirect ? undefined : tunnelledSilenceMs)).toEqual([])
    },
  )
})
