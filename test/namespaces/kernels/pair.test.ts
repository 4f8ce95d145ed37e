import { expect, it } from 'vitest'
import { waitForServer } from '../../support/lab/embedded.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const nodes = ['node-a', 'node-b']
const vips = ['10.77.0.100', 'fd77::100']

describeLab('a pair of hosts', ['curl'], () => {
  it('serves its IPv4 and IPv6 VIPs after a link cut, a recovery and a crash', async () => {
    await using lab = await SpeakerLab.build('pair', { nodes, manifests: '', gossip: 'fast' })
    for (const node of nodes) await serveWeb(lab.net, node, 8080)
    await lab.start(
      nodes,
      vips.flatMap(vip => ['--address', vip, '--prefer', `${vip}=node-a`]),
    )
    const expectServer = async (node: string): Promise<void> => {
      // The client's neighbour entries outlast this wait, unless the new owner's announcement replaces them.
      for (const vip of vips) await waitForServer(lab, vip, `${node}\n`, { withinMs: 10_000 })
      for (const vip of vips) expect(await lab.neighbour(vip)).toBe(await lab.mac(node))
    }
    await expectServer('node-a')

    await lab.disconnect('node-a')
    await expectServer('node-b')

    await lab.reconnect('node-a')
    await lab.waitForCluster()
    await expectServer('node-a')
    expect((await lab.status('node-a'))?.faults ?? []).toEqual([])
    // Kernels differ in the routes that an expiring IPv6 address leaves on lo.
    const fromFormerOwner = async (): Promise<string> =>
      (await lab.net.exec('node-b', 'curl', ['-sm2', 'http://[fd77::100]:8080/'])).stdout
    await expect.poll(fromFormerOwner, { timeout: 10_000 }).toBe('node-a\n')

    await lab.stop('node-a', 'SIGKILL')
    await expectServer('node-b')
  })
})
