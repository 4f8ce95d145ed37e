import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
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

describeLab('an egress IP', ['kubectl', 'nft', 'iptables'], () => {
  it('is the source of the Pods on all nodes, also after its owner has failed', async () => {
    await using lab = await buildEgressCluster('fast')
    for (const node of nodes) lab.speaker(node, '--egress')
    await lab.speakers.waitForCluster()
    await waitForEgress(lab)
    const owner = await lab.answeredBy(vip4)
    await lab.speakers.disconnect(owner)
    for (const node of nodes.filter(other => other !== owner)) {
      for (const [i, to] of outside.entries())
        await eventually(
          `${node} to use the egress IP for ${to}`,
          () => sourceSeen(lab, `pod-${node}`, to, 20_000),
          seen => seen === `${[vip4, vip6][i]} 20000`,
        )
      expect((await lab.speakers.status(node))?.faults ?? []).toEqual([])
    }
  })
})
