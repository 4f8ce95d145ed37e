import { afterAll, beforeAll, it } from 'vitest'
import { type Host, hosts, MaintenanceLab, programs, targets } from '../../support/lab/maintenance-lab.ts'
import { node } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'

const asPath = [65_010, 65_010, 65_010]

describeLab('planned maintenance of hosts', programs, () => {
  let lab: MaintenanceLab

  const start = (names: readonly Host[], drainTimeMs = 200): Promise<void> =>
    lab.start(names, '--bgp-drain-time', String(drainTimeMs))

  beforeAll(async () => {
    lab = await MaintenanceLab.build('maintain')
    await start(hosts)
    for (const host of hosts) await lab.expectRoute(host, {})
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('loses no new connection on layer 2, FRR or BIRD while each host is drained, stopped and restarted', async () => {
    using clients = await SteadyClients.start(lab.speakers.net, targets)
    for (const host of hosts) {
      await lab.drain(host, '--hold')
      await lab.expectRoute(host, undefined)
      await lab.speakers.stop(host)
      await start([host])
      await lab.drain(host, '--release')
      await lab.expectRoute(host, { communities: [] })
      await clients.expectNoLoss(`after ${host} was drained`)
    }
    // Without a drain, once for each `--accept` mode.
    for (const host of ['node-a', 'node-b'] as const) {
      await lab.speakers.stop(host)
      await lab.expectRoute(host, undefined)
      await start([host], host === 'node-b' ? 60_000 : undefined)
      await lab.expectRoute(host, { stale: false })
      await clients.expectNoLoss(`after ${host} was restarted`)
    }
    await clients.waitForRetransmissions()
    await clients.expectNoLoss('at the end')
  })

  it('FRR and BIRD see the prepended AS path, and GRACEFUL_SHUTDOWN while a host is being excluded', async () => {
    await lab.expectRoute('node-b', { asPath, communities: [] })
    await lab.speakers.edit(
      node('node-b', { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }),
      'b.yaml',
    )
    await lab.expectRoute('node-b', { asPath, communities: ['65535:0'] })
    await lab.expectRoute('node-a', { asPath, communities: [] })
  })
})
