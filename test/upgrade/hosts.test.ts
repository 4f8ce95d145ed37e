import { it } from 'vitest'
import { hosts, MaintenanceLab, programs, targets } from '../lab/support/maintenance-lab.ts'
import { describeLab } from '../lab/support/needs.ts'
import { bin } from '../lab/support/speaker-lab.ts'
import { SteadyClients } from '../lab/support/steady-clients.ts'
import { previousRelease } from '../support/previous-release.ts'

describeLab('an upgrade of hosts from the previous release', programs, () => {
  it('loses no new connection on layer 2, FRR or BIRD while each host is drained, stopped, upgraded and restarted', async () => {
    await using lab = await MaintenanceLab.build('upgrade')
    lab.speakers.program = previousRelease.program
    await lab.start(hosts)
    for (const host of hosts) await lab.expectRoute(host, {})
    using clients = await SteadyClients.start(lab.speakers.net, targets)
    for (const host of hosts) {
      lab.speakers.program = previousRelease.program
      await lab.drain(host, '--hold')
      await lab.expectRoute(host, undefined)
      await lab.speakers.stop(host)
      lab.speakers.program = bin
      await lab.start([host])
      await lab.drain(host, '--release')
      // Only the current version prepends.
      await lab.expectRoute(host, { asPath: [65_010, 65_010, 65_010], communities: [] })
      await clients.waitForRetransmissions()
      await clients.expectNoLoss(`after ${host} was upgraded`)
    }
  })
})
