import { it } from 'vitest'
import { hosts, MaintenanceLab, programs, targets } from '../../support/lab/maintenance-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

describeLab('an upgrade of hosts from the previous release', programs, () => {
  it('loses no new connection on layer 2, FRR or BIRD while each host is upgraded, and rolled back', async () => {
    const released = await buildRelease(previousRelease.commit)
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
      await lab.start([host])
      await lab.drain(host, '--release')
    }
    for (const host of hosts) {
      await replace(host, released, bin)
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
  })
})
