import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b']
const addresses = ['10.88.0.100', '10.88.0.101', '10.88.0.102', 'fd88::100']

/** Gossip and clients use separate networks, so that a failure of the client network does not affect gossip. */
const manifests = [
  pool('access', '10.88.0.100-10.88.0.110', 'fd88::100-fd88::110'),
  l2('access', { interfaces: ['eth1'] }),
  ...nodes.map(name => node(name)),
  ...addresses.map((address, i) =>
    service(`web-${i}`, {
      addresses: [address],
      spec: { ipFamilies: [address.includes(':') ? 'IPv6' : 'IPv4'] },
    }),
  ),
].join('')

describeLab('owner monitoring on a client network separate from gossip', ['nft', 'bridge'], () => {
  let lab: SpeakerLab
  let owner = ''
  let owned: readonly string[] = []

  beforeAll(async () => {
    lab = await SpeakerLab.build('access', { nodes, manifests })
    await lab.net.host('stranger')
    for (const [i, host] of [...nodes, 'stranger'].entries())
      await lab.addLink(host, 'eth1', [`10.88.0.${i + 1}/24`, `fd88::${i + 1}/64`], 'access')
    // Linux reports a new link as up with a delay of up to a second. Until then, its node has the lowest priority, and the owners differ.
    for (const name of nodes)
      await eventually(
        `eth1 of ${name} to be up`,
        () => lab.net.ipIn(name, 'link', 'show', 'eth1'),
        link => link.includes('state UP'),
      )
    await lab.start()
    const owners = await eventually('an owner for each VIP', async () => {
      const found = await Promise.all(addresses.map((_, i) => lab.owner(`default/web-${i}`)))
      return found.includes(null) ? undefined : found
    })
    owner = owners[0] ?? ''
    owned = addresses.filter((_, i) => owners[i] === owner)
    // The standby reports only an owner that has answered it before. Its first check takes four replies, and it probes one address at a time.
    const replies = (labels?: string): Promise<number> =>
      lab.metric(owner, 'metallb_layer2_responses_sent', labels)
    const before = await replies()
    await eventually('four replies to the standby', replies, count => count >= before + 4)
    for (const address of owned)
      await eventually(
        `a probe for ${address}`,
        () => replies(`ip="${address}"`),
        count => count > 0,
      )
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  const faults = async (): Promise<readonly string[]> => {
    const status = await lab.status(nodes.find(name => name !== owner) ?? '')
    return status?.faults?.map(({ address, code, node: of }) => `${address} ${code} ${of}`) ?? []
  }
  const become = (expected: readonly string[]): Promise<true> =>
    eventually(
      `the reported faults to be ${expected}`,
      async () => String(await faults()) === String(expected) || undefined,
    )

  it('reports no fault on a healthy network', async () => {
    expect(await faults()).toEqual([])
  })

  it('reports an owner whose replies are dropped, but does not fail over with only one monitoring peer', async () => {
    const rules =
      'table netdev witness { chain out { type filter hook egress device "eth1" priority 0; arp operation reply drop; icmpv6 type nd-neighbor-advert drop; }; }'
    await lab.net.exec(owner, 'nft', [rules])
    await become(owned.map(address => `${address} silent ${owner}`))
    expect(await lab.owner('default/web-0')).toBe(owner)
    await lab.net.exec(owner, 'nft', ['delete table netdev witness'])
    await become([])
  })

  it('reports a switch that forwards frames for the owner to another port, until it is fixed', async () => {
    const mac = await lab.mac(owner, 'eth1')
    const change = async (what: 'replace' | 'del', host: string): Promise<void> => {
      const port = lab.port(host, 'eth1').port
      // Without `static sticky`, the switch would relearn the right port from the owner's next frame.
      const entry = [
        'fdb',
        what,
        mac,
        'dev',
        port,
        'master',
        ...(what === 'replace' ? ['static', 'sticky'] : []),
      ]
      expect(await lab.net.exec('access', 'bridge', entry)).toMatchObject({ code: 0 })
    }
    await change('replace', 'stranger')
    await eventually(
      'a "misdirected" fault',
      async () => (await faults()).some(fault => fault.endsWith(`misdirected ${owner}`)) || undefined,
    )
    await change('del', 'stranger')
    await become([])
  })
})
