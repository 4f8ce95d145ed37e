import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import {
  buildDsrCluster,
  nodes,
  port,
  slices,
  vip4,
  vip6,
  waitForAllPods,
} from '../../support/lab/dsr-cluster.ts'
import { inDefault, inSystem, type KubeLab, system } from '../../support/lab/kube-lab.ts'
import { pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'
import { broken, repeatedLossMs, type Stream, streamsWhile } from '../../support/lab/streams.ts'
import { Routers } from '../../support/peers/routers/routers.ts'

type Node = (typeof nodes)[number]

describeLab(
  'direct server return (DSR)',
  ['kubectl', 'nft', 'iptables', 'conntrack', 'bird', '/usr/lib/frr/bgpd'],
  () => {
    let lab: KubeLab

    const during = (
      act: () => Promise<unknown>,
      more: Partial<Parameters<typeof streamsWhile>[1]> = {},
    ): Promise<readonly Stream[]> => streamsWhile(lab.speakers.net, { to: vip4, port, ...more }, act)

    /** The DSR nftables table of each node. */
    const rules = (): Promise<readonly string[]> =>
      Promise.all(
        nodes.map(async name => {
          const args = ['list', 'table', 'netdev', 'carillon-direct']
          return (await lab.speakers.net.exec(name, 'nft', args)).stdout
        }),
      )

    beforeAll(async () => {
      lab = await buildDsrCluster('direct')
      lab.controller(0)
      for (const name of nodes) lab.speaker(name, '--direct-return', 'annotated')
      await lab.answeredBy(vip4)
      await waitForAllPods(lab)
      // A speaker that has just started assumes that its peers are ready, and then leaves out a peer that is still loading its rules.
      await waitForAllPods(lab)
    })
    afterAll(() => lab?.[Symbol.asyncDispose]())

    const owner = async (address: string = vip4): Promise<Node> => (await lab.answeredBy(address)) as Node

    it('reaches all Pods with the client source IP preserved, over IPv4, IPv6, TCP and UDP', async () => {
      for (const to of [vip4, vip6])
        for (const protocol of ['tcp', 'udp'] as const) {
          const all = await during(async () => {}, { to, protocol })
          expect(broken(all), `${to} ${protocol}`).toEqual([])
          expect(new Set(all.map(({ client }) => client))).toEqual(
            new Set([to === vip4 ? '10.77.0.1' : 'fd77::1']),
          )
          expect(new Set(all.flatMap(({ servers }) => servers))).toEqual(new Set(nodes))
        }
    })

    it('"carillon doctor" reports no problem', async () => {
      const name = await owner()
      await expectSilentDoctor(lab.speakers, name, ...lab.doctorFlags(name))
    })

    it('keeps connections open when the owner is disconnected, except connections to its own Pod', async () => {
      const first = await owner()
      const all = await during(async () => {
        await lab.speakers.disconnect(first)
        await pause(3000)
      })
      await lab.speakers.reconnect(first)
      expect(broken(all).every(({ servers }) => servers.includes(first))).toBe(true)
      expect(all.filter(({ servers }) => !servers.includes(first)).length).toBeGreaterThan(5)
      await lab.answeredBy(vip4)
      // The next test routes through this node, which first has to rejoin and resolve its peers.
      await waitForAllPods(lab)
    })

    it('keeps connections open when an ECMP router loses next hops and rehashes flows', async () => {
      const { net } = lab.speakers
      await net.sysctl('client', { 'net.ipv4.fib_multipath_hash_policy': 1 })
      const by = (...names: readonly string[]): Promise<string> =>
        net.ipIn(
          'client',
          ...['route', 'replace', `${vip4}/32`],
          ...names.flatMap(name => ['nexthop', 'via', lab.addressOf(name)]),
        )
      onTestFinished(async () => {
        await net.ipIn('client', 'route', 'del', `${vip4}/32`)
      })
      for (const protocol of ['tcp', 'udp'] as const) {
        await by(...nodes)
        const all = await during(
          async () => {
            for (const left of [['node-a', 'node-b'], ['node-b', 'node-c'], ['node-c'], nodes]) {
              await by(...left)
              await pause(700)
            }
          },
          { protocol },
        )
        expect(broken(all), protocol).toEqual([])
      }
    })

    it.each(['bird', 'frr'] as const)(
      'keeps connections open when %s loses and regains a node',
      async kind => {
        const { net } = lab.speakers
        const to = kind === 'bird' ? '198.51.100.1' : '198.51.100.2'
        const routed = service(kind, {
          addresses: [to],
          annotations: { 'carillon.io/direct-return': 'true' },
          spec: { ports: [{ name: 'https', port, protocol: 'TCP' }] },
        })
        const own = (what: string, version: string, name: string, spec: object): string =>
          `---\n${JSON.stringify({ apiVersion: `metallb.io/${version}`, kind: what, metadata: { name, namespace: system }, spec })}\n`
        await lab.apply(
          inSystem(pool(kind, `${to}/32`)),
          own('BGPAdvertisement', 'v1beta1', kind, { ipAddressPools: [kind] }),
          own('BGPPeer', 'v1beta2', 'router', { myASN: 64_512, peerASN: 64_513, peerAddress: '10.77.0.1' }),
          inDefault(routed),
          slices(nodes, kind),
        )
        await net.sysctl('client', { 'net.ipv4.fib_multipath_hash_policy': 1 })
        await using routers = await Routers.in(net)
        await routers.start(kind, 'client', {
          as: 64_513,
          routerId: '10.77.0.1',
          install: true,
          neighbors: nodes.map(name => ({
            address: lab.addressOf(name),
            localAddress: '10.77.0.1',
            remoteAs: 64_512,
          })),
        })
        const paths = (count: number): Promise<true> =>
          eventually(
            `the router to have ${count} paths`,
            async () =>
              (await net.ipIn('client', 'route', 'show', to)).match(/ via /g)?.length === count || undefined,
          )
        await paths(3)
        // There is no kube-proxy in this lab, so only these rules serve the address.
        await eventually(
          `each node to have rules for ${to}`,
          async () => (await rules()).every(text => text.includes(to)),
          Boolean,
        )
        // BIRD deletes a kernel route before it installs the replacement.
        await pause(2000)
        const all = await during(
          async () => {
            for (const name of nodes.slice(0, 2)) {
              await lab.end(name)
              await paths(2)
              lab.speaker(name, '--direct-return', 'annotated')
              await paths(3)
            }
          },
          { to },
        )
        expect(broken(all)).toEqual([])
        await lab.kubectl('delete', 'service', kind, '-n', 'default')
      },
    )

    it('supports path MTU discovery regardless of which node owns the VIP', async () => {
      const { net } = lab.speakers
      await net.host('far')
      await net.ipIn('client', 'link', 'add', 'br0', 'type', 'bridge')
      await net.ipIn('client', 'link', 'set', 'br0', 'up')
      await net.join('client', 'far', ['10.88.0.2/24', 'fd88::2/64'])
      await net.ipIn('client', 'addr', 'add', '10.88.0.1/24', 'dev', 'br0')
      await net.ipIn('client', 'addr', 'add', 'fd88::1/64', 'dev', 'br0', 'nodad')
      // Both endpoints assume an MTU of 1500.
      await net.ipIn('client', 'link', 'set', 'br0', 'mtu', '1300')
      await net.sysctl('client', { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
      await net.ipIn('far', 'route', 'add', 'default', 'via', '10.88.0.1')
      await net.ipIn('far', '-6', 'route', 'add', 'default', 'via', 'fd88::1')
      for (const name of nodes) {
        await net.ipIn(name, 'route', 'add', '10.88.0.0/24', 'via', '10.77.0.1')
        await net.ipIn(name, '-6', 'route', 'add', 'fd88::/64', 'via', 'fd77::1')
      }
      for (const to of [vip4, vip6])
        expect(broken(await during(async () => pause(1000), { to, from: 'far' })), to).toEqual([])
    })

    it('keeps connections open while each speaker is stopped or killed, and restarted', async () => {
      for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
        const all = await during(async () => {
          for (const name of nodes) {
            await lab.end(name, signal)
            await pause(1000)
            lab.speaker(name, '--direct-return', 'annotated')
            await lab.answeredBy(vip4)
            await pause(2000)
          }
        })
        expect(broken(all), signal).toEqual([])
      }
    })

    it('keeps connections open while only one speaker runs', async () => {
      await waitForAllPods(lab)
      const killed = nodes.slice(1)
      const all = await during(async () => {
        for (const name of killed) await lab.end(name, 'SIGKILL')
        // Longer than the survivor waits for the claims of its peers.
        await pause(8000)
        for (const name of killed) lab.speaker(name, '--direct-return', 'annotated')
        await pause(3000)
      })
      expect(broken(all)).toEqual([])
      await waitForAllPods(lab)
    })

    it('keeps connections open while the set of ready Pods changes', async () => {
      for (const protocol of ['tcp', 'udp'] as const) {
        const all = await during(
          async () => {
            for (const ready of [['node-a'], ['node-a', 'node-b'], ['node-c'], nodes]) {
              await lab.apply(slices(ready))
              await pause(1500)
            }
          },
          { protocol },
        )
        expect(broken(all), protocol).toEqual([])
      }
    })

    it('honours externalTrafficPolicy Local and loadBalancerSourceRanges', async () => {
      const patch = (spec: object): Promise<string> =>
        lab.kubectl('patch', 'service', 'web', '-n', 'default', '--patch', JSON.stringify({ spec }))
      const settle = (what: string, is: (all: readonly Stream[]) => boolean): Promise<unknown> =>
        eventually(what, async () => is(await during(async () => {})) || undefined)
      const serversOf = (all: readonly Stream[]): readonly string[] => [
        ...new Set(all.flatMap(({ servers }) => servers)),
      ]
      await patch({ externalTrafficPolicy: 'Local' })
      const here = await owner()
      await settle('the Pod on the owner to serve all connections', all => serversOf(all).join() === here)
      await patch({ externalTrafficPolicy: 'Cluster', loadBalancerSourceRanges: ['10.99.0.0/16'] })
      await settle('the client to be blocked', all => serversOf(all).length === 0)
      await patch({ loadBalancerSourceRanges: ['10.77.0.0/16'] })
      await settle('the client to be allowed', all => serversOf(all).length === nodes.length)
      await patch({ loadBalancerSourceRanges: ['10.99.0.0/16', '::/0'] })
      await settle('the IPv4 client to be blocked despite ::/0', all => serversOf(all).length === 0)
      await patch({ loadBalancerSourceRanges: ['fd99::/64'] })
      await settle(
        'the IPv4 client to be allowed without IPv4 ranges',
        all => serversOf(all).length === nodes.length,
      )
      await patch({ loadBalancerSourceRanges: null })
    })

    it('reaches all Pods when every node has the VIP, as with kube-proxy in IPVS mode', async () => {
      const { net } = lab.speakers
      const each = (verb: string): Promise<unknown> =>
        Promise.all(
          nodes.flatMap(name =>
            [`${vip4}/32`, `${vip6}/128`].map(prefix => net.ipIn(name, 'addr', verb, prefix, 'dev', 'lo')),
          ),
        )
      for (const name of nodes)
        await net.sysctl(name, { 'net.ipv4.conf.all.arp_ignore': 1, 'net.ipv4.conf.all.arp_announce': 2 })
      await each('add')
      for (const to of [vip4, vip6])
        for (const protocol of ['tcp', 'udp'] as const) {
          const all = await during(async () => {}, { to, protocol })
          expect(broken(all), `${to} ${protocol}`).toEqual([])
          expect(new Set(all.flatMap(({ servers }) => servers)).size).toBe(nodes.length)
        }
      await each('del')
    })

    it('restores removed rules and tunnels on netlink events, and keeps connections open', async () => {
      const { net } = lab.speakers
      const all = await during(async () => {
        for (const name of nodes)
          for (const [remove, show] of [
            ['nft delete table netdev carillon-direct', 'nft list table netdev carillon-direct'],
            ['nft delete table ip carillon-direct', 'nft list table ip carillon-direct'],
            ['ip link del carillon1', 'ip link show carillon1'],
            ['ip link del carillon2', 'ip link show carillon2'],
          ] as const) {
            const run = (line: string) => net.exec(name, 'sh', ['-c', line])
            await run(remove)
            // The fallback is a poll every 10 s.
            await eventually(
              `"${show}" on ${name}`,
              () => run(show),
              ({ code }) => code === 0,
              { withinMs: 5000 },
            )
            await pause(300)
          }
        await pause(1000)
      })
      expect(broken(all, repeatedLossMs)).toEqual([])
    })

    it('reports in the status when a filter drops the replies of a node, but not its probes', async () => {
      const filter = 'nft add table netdev filter_out; nft add chain netdev filter_out out'
      const { net } = lab.speakers
      await net.exec('node-b', 'sh', [
        '-c',
        `${filter} '{ type filter hook egress device eth0 priority 10; }'; nft add rule netdev filter_out out ip saddr ${vip4} meta l4proto tcp drop`,
      ])
      // The speaker reads its counters once a minute, and whenever a table with the name of its own is removed.
      const readCounters = 'nft add table inet carillon-direct; nft delete table inet carillon-direct'
      await eventually('node-b to report the dropped replies', async () => {
        await during(async () => {})
        await net.exec('node-b', 'sh', ['-c', readCounters])
        const { stdout } = await net.exec('node-b', process.execPath, [bin, 'status', '--json'])
        const { directReturn = [] } = JSON.parse(stdout) as { directReturn?: { because?: string }[] }
        return (
          directReturn.some(entry => entry.because?.includes('no client completed a handshake')) || undefined
        )
      })
      await net.exec('node-b', 'nft', ['delete', 'table', 'netdev', 'filter_out'])
    })

    it('removes its rules and tunnels when no Service uses DSR and no DSR connection is left', async () => {
      // The filter of the previous test has left connections that were never closed.
      for (const name of nodes) await lab.speakers.net.exec(name, 'conntrack', ['-F'])
      await lab.kubectl('annotate', 'service', 'web', '-n', 'default', 'carillon.io/direct-return-')
      for (const name of nodes)
        await eventually(`${name} to remove its DSR rules`, async () => {
          const found = await lab.speakers.net.exec(name, 'sh', ['-c', 'nft list tables; ip link'])
          return !/carillon-direct\n|carillon\d/.test(found.stdout) || undefined
        })
    })
  },
)
