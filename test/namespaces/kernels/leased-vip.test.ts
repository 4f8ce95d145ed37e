import { expect, it } from 'vitest'
import { servedBy, waitForServer } from '../../support/lab/embedded.ts'
import { startLeasedHolders } from '../../support/lab/leased-holders.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c']
const vips = ['10.77.0.100', 'fd77::100'] as const

describeLab('a leased VIP', ['curl', 'nft'], () => {
  it('fails over from a stopped leader, whose kernel then passes none of its traffic', async () => {
    await using lab = await SpeakerLab.build('leased', { nodes, manifests: '' })
    const waitForLeader = await startLeasedHolders(lab, vips)
    const leaderOtherThan = async (other?: string): Promise<string> => {
      const leader = await waitForLeader(other)
      for (const vip of vips) await waitForServer(lab, vip, leader, { withinMs: 10_000 })
      // The first term of a process loads the announcers, which must not cost it its lease.
      expect(lab.log(leader)).toBe('holds\nholds\n')
      return leader
    }
    const first = await leaderOtherThan()

    // A kernel completes handshakes for a stopped process, so a failed handshake proves the fence.
    const mac = await lab.mac(first)
    await lab.addHost('stale', ['10.77.0.2/24', 'fd77::2/64'])
    for (const vip of vips) await lab.net.ipIn('stale', 'neighbour', 'add', vip, 'dev', 'eth0', 'lladdr', mac)
    const connects = async (vip: string): Promise<boolean> =>
      (await lab.net.exec('stale', 'timeout', ['0.5', 'bash', '--norc', '-c', `: < /dev/tcp/${vip}/8080`]))
        .code === 0
    for (const vip of vips) expect(await connects(vip), vip).toBe(true)
    lab.signal(first, 'SIGSTOP')
    // Without its lifetime, the VIP stays on lo, and only the fence stops its traffic.
    for (const vip of vips) await lab.net.ipIn(first, 'address', 'change', vip, 'dev', 'lo')

    const second = await leaderOtherThan(first)
    for (const vip of vips) {
      expect(await lab.net.ipIn(first, 'address', 'show', 'dev', 'lo')).toContain(`${vip}/`)
      expect(await connects(vip), vip).toBe(false)
      expect(await servedBy(lab, vip)).toBe(second)
    }
  })
})
