import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { buildDsrCluster, nodes, port, vip4, vip6, waitForAllPods } from '../../support/lab/dsr-cluster.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'
import { broken, type Stream, streamsWhile } from '../../support/lab/streams.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

/** As kube-proxy's rules, these would reset a connection of another node. */
const kubeProxy = `table ip kube-proxy {
  chain services {
    type nat hook prerouting priority dstnat
    ip daddr ${vip4} meta mark set 0x4000 dnat to numgen random mod 3 map { 0 : 10.244.0.5, 1 : 10.244.1.5, 2 : 10.244.2.5 }
  }
  chain masquerading { type nat hook postrouting priority srcnat; meta mark 0x4000 masquerade; }
}`

describeLab(
  'an upgrade from the previous release with DSR',
  ['kubectl', 'nft', 'iptables', 'conntrack'],
  () => {
    it('fails no new connection, and keeps established TCP and UDP flows', async () => {
      const program = await buildRelease(previousRelease.commit)
      await using lab = await buildDsrCluster('dsr-upgrade')
      const { net } = lab.speakers
      lab.speakers.program = program
      lab.controller(0)
      for (const node of nodes) lab.speaker(node, '--direct-return', 'annotated')
      await waitForAllPods(lab)
      for (const node of nodes) expect(await net.exec(node, 'nft', [kubeProxy])).toMatchObject({ code: 0 })
      // SYNs that arrived before any NAT rule have left untranslated entries, which would capture clients that reuse their ports.
      for (const node of nodes) await net.exec(node, 'conntrack', ['-D', '--reply-src', vip4])

      lab.speakers.program = bin
      using clients = await SteadyClients.start(net, { client: vip4 }, port)
      let upgrade = async (): Promise<void> => {
        for (const node of nodes) {
          await lab.end(node)
          // The time in which the kubelet replaces the Pod.
          await pause(1000)
          lab.speaker(node, '--direct-return', 'annotated')
          await lab.speakers.waitForStatus(
            node,
            'all members',
            ({ members }) => members.length === nodes.length,
          )
          await pause(3000)
        }
        // Until the nodes have stopped flooding, and have scanned their connections.
        await pause(6000)
      }
      const streams: Stream[] = []
      for (const target of [{ to: vip4 }, { to: vip6 }, { to: vip4, protocol: 'udp' }] as const) {
        const inner = upgrade
        upgrade = async () => void streams.push(...(await streamsWhile(net, { ...target, port }, inner)))
      }
      await upgrade()
      expect(streams).toHaveLength(60)
      expect(broken(streams)).toEqual([])
      await clients.expectNoLoss('after the upgrade')
      for (const node of nodes)
        expect((await net.exec(node, 'nft', ['list chain netdev carillon-direct route'])).code, node).toBe(0)
    })
  },
)
