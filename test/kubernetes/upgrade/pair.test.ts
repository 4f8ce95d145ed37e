import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { ArpWatch, monotonic } from '../../support/lab/arp-watch.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b']

describeLab('a pair of hosts of the previous release', ['arping', 'python3'], () => {
  it.each([
    ['with a gossip key', false],
    ['without a key, with CARILLON_GOSSIP_INSECURE=1,', true],
  ])(
    '%s has one owner while each host is upgraded, and rolled back',
    { timeout: 300_000 },
    async (_, isKeyless) => {
      const released = await buildRelease(previousRelease.commit)
      await using lab = await SpeakerLab.build('pair', { nodes, manifests: '' })
      const flags = ['--address', vip, ...nodes.flatMap(node => ['--gossip-join', lab.address(node)])]
      for (const node of nodes) await serveWeb(lab.net, node)
      const watch = new ArpWatch(lab.net, 'client', '10.77.0.1', [vip])
      lab.program = released
      await lab.start(nodes, flags, { isKeyless })
      await expect.poll(() => watch.answering(vip, monotonic() - 500), { timeout: 30_000 }).toHaveLength(1)

      const since = monotonic()
      const { failures, answered } = await requestsWhile(lab.net, 'client', `http://${vip}/`, async () => {
        for (const program of [bin, released])
          for (const node of nodes) {
            expect(await lab.stop(node)).toBe(0)
            lab.program = program
            await lab.start([node], flags, { isKeyless })
            await lab.waitForCluster()
            // The time in which a VIP returns to the restarted host.
            await pause(2000)
            expect(await lab.arping(vip)).toHaveLength(1)
            expect(Boolean((await lab.status(node))?.unencrypted)).toBe(isKeyless)
          }
      })
      expect([failures, answered > 0]).toEqual([[], true])
      // In a handover, both hosts answer briefly, also within one version. Two owners would do so for the two seconds above.
      expect(watch.conflictMs(vip, since)).toBeLessThan(500)
    },
  )
})
