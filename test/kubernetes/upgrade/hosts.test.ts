import { it } from 'vitest'
import { hosts, MaintenanceLab, programs, targets } from '../../support/lab/maintenance-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

describeLab('an upgrade of hosts from a release', programs, () => {
  it.each(['420cbd9d', '65b9505a', 'dbd49fee', '3c8d4dc1', '8763a1d0', 'a4287757', previousRelease.commit])(
    'loses no new connection on layer 2, FRR or BIRD while each host is upgraded from %s, and rolled back',
    async release => {
      const released = await buildRelease(release)
      // This release announces a VIP before the host accepts it, whichever version its peers run. See the upgrade guide.
      const announcesEarly = release === '420cbd9d'
      await using lab = await MaintenanceLab.build('upgrade')
      lab.speakers.program = released
      await lab.start(hosts)
      for (const host of hosts) await lab.expectRoute(host, {})
      using clients = await SteadyClients.start(lab.speakers.net, targets)
      const replace = async (host: (typeof hosts)[number], from: string, to: string): Promise<void> => {
        lab.speakers.program = from
        await lab.drain(host, '--hold')
        await lab.expectRoute(host, undefined)
        await lab.speakers.stop(host)
        lab.speakers.program = to
        const resume = async (): Promise<void> => {
          await lab.start([host])
          await lab.drain(host, '--release')
        }
        if (announcesEarly && to === released) await lab.withoutBgp(host, resume)
        else await resume()
      }
      // node-b owns the layer 2 VIP, and node-c is its standby.
      const upgradeOrder = announcesEarly ? (['node-a', 'node-c', 'node-b'] as const) : hosts
      for (const host of upgradeOrder) {
        await replace(host, released, bin)
        // 420cbd9d does not prepend.
        await lab.expectRoute(host, { asPath: [65_010, 65_010, 65_010], communities: [] })
        await clients.waitForRetransmissions()
        await clients.expectNoLoss(`after ${host} was upgraded`)
      }
      for (const host of hosts) {
        await replace(host, bin, released)
        await lab.expectRoute(host, {})
        await clients.waitForRetransmissions()
        await clients.expectNoLoss(`after ${host} was rolled back`)
      }
    },
  )
})
