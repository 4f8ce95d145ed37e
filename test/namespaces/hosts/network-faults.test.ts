import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b', 'node-c']

/** Three hosts with default settings. The client is their default gateway, and node-a holds the VIP. */
async function start(lab: SpeakerLab): Promise<void> {
  for (const node of nodes) await lab.net.ipIn(node, 'route', 'replace', 'default', 'via', '10.77.0.1')
  await lab.start(nodes, ['--address', vip, '--prefer', `${vip}=node-a,node-b`])
  await waitForHolder(lab, 'node-a')
}

async function holders(lab: SpeakerLab): Promise<string> {
  const addresses = await Promise.all(nodes.map(node => lab.net.ipIn(node, 'address', 'show', 'lo')))
  return nodes.filter((_, i) => addresses[i]?.includes(`${vip}/`)).join()
}

const waitForHolder = (lab: SpeakerLab, node: string): Promise<string> =>
  eventually(
    `only ${node} to hold the VIP`,
    () => holders(lab),
    names => names === node,
  )

const build = (name: string) => SpeakerLab.build(name, { nodes, manifests: '', gossip: 'fast' })

describeLab('three hosts on one switch', ['nft', 'bridge', 'ping'], () => {
  it('update the ARP entry of a router that was cut off during the failover', async () => {
    await using lab = await build('uplink')
    // The router keeps its entry for four hours, also one that it has learned from an announcement and never confirmed.
    await lab.net.sysctl('client', {
      'net.ipv4.neigh.eth0.base_reachable_time_ms': 14_400_000,
      'net.ipv4.neigh.eth0.delay_first_probe_time': 14_400,
    })
    await start(lab)
    await lab.run('client', 'ping', '-c1', '-W2', vip)
    await lab.disconnect('client')
    await lab.setCarrier('node-a', 'down')
    // The five announcements take 4.4 s.
    await pause(8000)
    expect(await lab.neighbour(vip)).toBe(await lab.mac('node-a'))
    await lab.reconnect('client')
    await expect.poll(() => lab.neighbour(vip), { timeout: 5000 }).toBe(await lab.mac('node-b'))
  })

  it('keep one owner when a stateless firewall closes the gossip port of the first', async () => {
    await using lab = await build('closed-port')
    await start(lab)
    await lab.dropInbound('node-a', 'meta l4proto { tcp, udp } th dport 7946')
    await waitForHolder(lab, 'node-b')
    // This includes a periodic push/pull, in which node-a learns that it was declared dead.
    for (let seconds = 0; seconds < 45; seconds++) {
      await pause(1000)
      expect(await holders(lab)).toBe('node-b')
    }
    await lab.run('node-a', 'nft', 'delete table inet lab')
    await waitForHolder(lab, 'node-a')
  })

  it('damp the only link of the preferred host from its third recovery', async () => {
    await using lab = await build('flap')
    await start(lab)
    const owners: string[] = []
    for (let flap = 0; flap < 4; flap++) {
      await lab.setCarrier('node-a', 'down')
      await pause(1500)
      await lab.setCarrier('node-a', 'up')
      await pause(3500)
      owners.push(await holders(lab))
    }
    expect(owners).toEqual(['node-a', 'node-a', 'node-b', 'node-b'])
    await waitForHolder(lab, 'node-a')
  })
})
