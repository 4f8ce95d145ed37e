import { expect, it } from 'vitest'
import {
  buildEgressCluster,
  nodes,
  outside,
  sourceSeen,
  vip4,
  vip6,
  waitForEgress,
} from '../../support/lab/egress-cluster.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('egress IP', ['kubectl', 'nft', 'iptables'], () => {
  it('uses the Service IP as the source on every node, over IPv4, IPv6, TCP and UDP, also for large packets', async () => {
    await using lab = await buildEgressCluster('lan')
    for (const node of nodes) lab.speaker(node, '--egress')
    await lab.speakers.waitForCluster()
    await waitForEgress(lab)
    for (const node of nodes)
      for (const [i, to] of outside.entries())
        for (const [size, protocol] of [
          [200_000, 'tcp'],
          [10, 'udp'],
          [4000, 'udp'],
        ] as const)
          expect(await sourceSeen(lab, `pod-${node}`, to, size, protocol)).toBe(`${[vip4, vip6][i]} ${size}`)
  })
})
