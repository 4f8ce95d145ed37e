import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c']
const v4 = '10.77.0.100'
const v6 = 'fd77::100'

describeLab('an owner that is alive but whose ARP and NDP replies are dropped', ['nft', 'bridge'], () => {
  let lab: SpeakerLab
  let owner = ''

  /** Adds a counter for each peer, of the ARP and NDP replies that a host sends to that peer. */
  const countReplies = async (host: string): Promise<void> => {
    const macs = await Promise.all(nodes.filter(name => name !== host).map(name => lab.mac(name)))
    const rules = macs.flatMap((mac, i) => [
      `add counter netdev replies peer${i}`,
      `add rule netdev replies out ether daddr ${mac} arp operation reply arp saddr ip ${v4} counter name peer${i}`,
      `add rule netdev replies out ether daddr ${mac} icmpv6 type nd-neighbor-advert counter name peer${i}`,
    ])
    const chain = 'add chain netdev replies out { type filter hook egress device "eth0" priority 0; }'
    const script = ['add table netdev replies', chain, ...rules].join('; ')
    expect(await lab.net.exec(host, 'nft', [script])).toMatchObject({ code: 0 })
  }

  beforeAll(async () => {
    const web = service('web', { addresses: [v4, v6], spec: { ipFamilyPolicy: 'RequireDualStack' } })
    lab = await SpeakerLab.build('witness', { nodes, manifests: cluster(nodes, web) })
    for (const node of nodes) await countReplies(node)
    await lab.start()
    // A failover needs two peers that have had replies from the owner before. A peer's first check takes three replies.
    owner = await eventually('three replies of the owner to each peer', async () => {
      const name = (await lab.waitForOwner('default/web', elected => elected !== null)) ?? ''
      const { stdout } = await lab.net.exec(name, 'nft', ['list', 'counters'])
      const counts = [...stdout.matchAll(/packets (\d+)/g)].map(([, count]) => Number(count))
      return counts.filter(count => count >= 3).length === nodes.length - 1 ? name : undefined
    })
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  const faults = async (): Promise<readonly string[]> => {
    const other = nodes.find(name => name !== owner) ?? ''
    const status = await lab.status(other)
    return status?.faults?.map(({ address, code, node }) => `${address} ${code} ${node}`) ?? []
  }

  /** Drops a host's ARP and NDP replies, as a filter on the host or its switch port would. */
  const dropAnswers = async (host: string): Promise<void> => {
    const rules = `table netdev witness {
      chain out {
        type filter hook egress device "eth0" priority 0;
        arp operation reply drop
        icmpv6 type nd-neighbor-advert drop
      }
    }`
    await lab.net.exec(host, 'sh', ['-c', 'echo "$0" | nft -f -', rules])
  }

  it('peers that probe the owner report it, and its VIPs fail over', async () => {
    expect(await faults()).toEqual([])
    await dropAnswers(owner)
    const found = await eventually('a fault report', async () => {
      const all = await faults()
      return all.length > 0 ? all : undefined
    })
    expect(found[0]).toContain(`silent ${owner}`)
    const next = await lab.waitForOwner('default/web', name => name !== null && name !== owner)
    expect(await lab.arping(v4)).toEqual([await lab.mac(next ?? '')])
    expect(await lab.ndisc(v6)).toEqual([await lab.mac(next ?? '')])
  })
})
