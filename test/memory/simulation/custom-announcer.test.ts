import { defineAnnouncer } from '@carillon/core'
import { seededRandom } from '@carillon/core/testing'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { daemons, type Hosts } from '../../support/memory/sites.ts'

const addresses = ['10.9.1.1', '10.9.1.2', '10.9.1.3', '10.9.1.4']
const manifests = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'pool', { addresses: ['10.9.1.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'all', {}),
  ...addresses.map(address => service(address)),
]

/**
 * Speakers whose only announcer writes to a hosting provider's API.
 *
 * - `orderly`: calls take effect at once, and `release` checks the owner. Claims are not refreshed, so only
 *   the speaker's `reannounce` can correct a route.
 * - `careless`: calls take effect up to 1.5 s late, even if aborted, and `release` deletes any owner's route.
 */
function setUp(seed: number, api: 'orderly' | 'careless') {
  const routes = new Map<string, string>()
  const random = seededRandom(seed)
  const latency = () => new Promise<void>(resolve => hosts.clock.after(random() * 1500, resolve))
  const provider = defineAnnouncer(
    api === 'orderly'
      ? {
          name: 'provider',
          refreshMs: false,
          claim: (address, { node }) => routes.set(address, node),
          release: (address, { node }) => routes.get(address) === node && routes.delete(address),
        }
      : {
          name: 'provider',
          claim: (address, { node }) => latency().then(() => routes.set(address, node)),
          release: address => latency().then(() => routes.delete(address)),
        },
  )
  const hosts: Hosts = daemons(seed, manifests, { announcers: [provider] })
  const run = (ms: number) => hosts.run(ms)
  const ownersOf = (address: string): string =>
    hosts.running
      .filter(name =>
        hosts
          .on(name)
          .speaker.announcers[0]?.status()
          .some(status => status.address === address),
      )
      .join(' and ')
  return {
    hosts,
    routes,
    run,
    ownersOf,
    expectRoutesToOwners: (when: string) =>
      expect(
        addresses.map(address => routes.get(address)),
        when,
      ).toEqual(addresses.map(ownersOf)),
  }
}

describe.each([
  { api: 'orderly', settleMs: 5000 },
  { api: 'careless', settleMs: 15_000 },
] as const)('a defined announcer with an $api API', ({ api, settleMs }) => {
  const cases = [2, 3, 5].flatMap(size => [1, 2, 3].map(seed => ({ size, seed })))

  it.each(cases)(
    'routes to the owner after each of $size nodes was cut off, seed $seed',
    async ({ size, seed }) => {
      const lab = setUp(seed, api)
      const { hosts, run } = lab
      const names = ['a', 'b', 'c', 'd', 'e'].slice(0, size)
      await hosts.form(names)
      await run(settleMs)
      lab.expectRoutesToOwners('at the start')
      // In a short partition, the peers take over before the node notices that it is isolated.
      for (const ms of [300, 600, 1500, 60_000])
        for (const name of names) {
          hosts.network.partition([name])
          await run(ms)
          if (ms === 60_000) for (const address of addresses) expect(lab.ownersOf(address)).toContain(' and ')
          hosts.network.heal()
          await run(settleMs)
          lab.expectRoutesToOwners(`after ${name} was cut off for ${ms} ms`)
        }
    },
  )

  // With some seeds, the node's metadata update revives it at its peers before it receives their verdict.
  it.each([30, 31, 32, 33, 34, 35])(
    'routes to the owner after a partition that may end without a refutation, seed %i',
    async seed => {
      const lab = setUp(seed, api)
      const { hosts, run } = lab
      await hosts.form(['a', 'b', 'c', 'd', 'e'])
      await run(settleMs)
      hosts.network.partition(['a'])
      await run(300)
      hosts.network.heal()
      await run(settleMs)
      lab.expectRoutesToOwners('after the partition')
    },
  )

  it('routes to the owner after a starting node has claimed every address alone', async () => {
    const lab = setUp(1, api)
    const { hosts, run } = lab
    await hosts.form(['a', 'b'])
    await run(15_000)
    const started = hosts.start('c')
    hosts.network.partition(['c'])
    await run(8000)
    await started
    expect([...lab.routes.values()]).toEqual(addresses.map(() => 'c'))
    hosts.network.heal()
    await run(15_000)
    expect(addresses.map(lab.ownersOf)).not.toEqual(addresses.map(() => 'c'))
    lab.expectRoutesToOwners('after c has joined')
  })

  it('routes to the next owner after a handover', async () => {
    const lab = setUp(1, api)
    const { hosts, run } = lab
    await hosts.form(['a', 'b', 'c'])
    await run(settleMs)
    await hosts.stop(lab.ownersOf('10.9.1.1'))
    await run(settleMs)
    lab.expectRoutesToOwners('after the handover')
  })
})
