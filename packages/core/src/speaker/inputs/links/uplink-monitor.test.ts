import type { Member, Membership } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { LinkProber } from './link-prober.ts'
import { UplinkMonitor } from './uplink-monitor.ts'

it('does not take the host of a member that gossip has forgotten for a client', () => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a')
  let members: readonly Member[] = [{ name: 'b', address: '10.0.0.2:7946', liveness: 'alive' }]
  const membership = { members: () => members } as unknown as Membership
  const prober = new LinkProber({
    node: 'a',
    plan: () => undefined,
    network,
    membership,
    runners: [],
    links: () => [],
  })
  using monitor = new UplinkMonitor({ clock, prober, reannounce() {}, changed() {} })

  monitor.update({ held: [], alive: new Set(['a', 'b']), subnets: [] })
  members = []
  monitor.update({ held: [], alive: new Set(['a']), subnets: [] })

  expect(monitor.reachesClients('10.0.0.100', '10.0.0.2')).toBe(false)
  expect(monitor.reachesClients('10.0.0.100', '10.0.0.9')).toBe(true)
})
