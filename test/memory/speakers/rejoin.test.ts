import { env } from 'node:process'
import type { Resource } from '@carillon/model'
import { describe, expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { type Client, daemons, type Hosts, runWithRequests } from '../../support/memory/sites.ts'

const addresses = Array.from({ length: 8 }, (_, i) => `10.9.1.${i + 1}`)
const names = ['a', 'b', 'c', 'd', 'e']
const seed = Number(env.CARILLON_SEED ?? 1)

/** How long both hosts may answer for an address during a handover, in milliseconds. */
const movingMs = 50
/** The longest time without an answer while an address moves, in milliseconds. */
const silentMs = 300

const manifests: readonly Resource[] = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['10.9.1.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'web', {}),
  ...addresses.map(address => service(address)),
]

/** Starts hosts and an ARP client, and waits until ownership is stable. */
async function cluster(seed: number, count: number): Promise<{ hosts: Hosts; client: Client }> {
  const hosts = daemons(seed, manifests)
  await hosts.form(names.slice(0, count))
  const client = hosts.addClient(addresses)
  await runWithRequests(hosts, client, 6000)
  return { hosts, client }
}

const ownersOf = (client: Client): ReadonlyMap<string, string> =>
  new Map(addresses.map(address => [address, client.claimants(address).join(' and ')]))

/**
 * Lists the violations that the client observed from `since` on: ARP frames from a host other than the final
 * owner (except from the previous holder until shortly after the handover), and gaps longer than `silentMs`.
 */
function violations(
  client: Client,
  since: number,
  held: ReadonlyMap<string, string>,
  owners: ReadonlyMap<string, string>,
): readonly string[] {
  return addresses.flatMap(address => {
    const claims = client.claims.filter(one => one.address === address && one.at >= since)
    const [first, owner] = [held.get(address), owners.get(address)]
    const movedAt = claims.find(({ host }) => host === owner)?.at ?? since
    const found = claims
      .filter(({ host, at }) => host !== owner && (host !== first || at > movedAt + movingMs))
      .map(
        ({ host, at }) => `${host} claimed ${address}, owned by ${owner}, after ${Math.round(at - since)} ms`,
      )
    const times = [since, ...claims.map(({ at }) => at)]
    const silence = Math.max(...times.slice(1).map((at, i) => at - (times[i] ?? at)))
    return silence > silentMs
      ? [...found, `no host answered for ${address} for ${Math.round(silence)} ms`]
      : found
  })
}

describe(`rejoin after a network partition (CARILLON_SEED=${seed})`, () => {
  it.each([
    [1, 2, 5000],
    [1, 3, 40_000],
    [2, 5, 15_000],
  ])(
    '%i of %i hosts, isolated for %i ms, do not claim the IPs of other hosts on rejoining',
    async (back, count, ms) => {
      const { hosts, client } = await cluster(seed, count)
      const owners = ownersOf(client)
      // Each of these hosts gets its own partition.
      for (const name of names.slice(0, back)) hosts.network.partition([name])
      await hosts.run(ms - 1000)
      await runWithRequests(hosts, client, 1000)
      const held = ownersOf(client)
      const since = hosts.clock.now()
      hosts.network.heal()
      await runWithRequests(hosts, client, 8000)
      expect(ownersOf(client)).toEqual(owners)
      expect(violations(client, since, held, owners)).toEqual([])
    },
  )

  it.each([500, 5000])(
    'a host that is isolated for %i ms from its start does not claim the IPs of other hosts',
    async ms => {
      const { hosts, client } = await cluster(seed, 3)
      const held = ownersOf(client)
      const starting = hosts.start('z')
      hosts.network.partition(['z'])
      await hosts.run(ms)
      const since = hosts.clock.now()
      hosts.network.heal()
      await runWithRequests(hosts, client, 8000)
      await starting
      expect(violations(client, since, held, ownersOf(client))).toEqual([])
    },
  )

  it('after split brain, the remaining owner sends the last gratuitous ARP within a second', async () => {
    const { hosts, client } = await cluster(seed, 5)
    const owners = ownersOf(client)
    hosts.network.partition(['a', 'b'])
    await hosts.run(20_000)
    const since = hosts.clock.now()
    hosts.network.heal()
    await runWithRequests(hosts, client, 8000)
    expect(ownersOf(client)).toEqual(owners)
    for (const address of addresses) {
      const claims = client.claims.filter(one => one.address === address && one.at >= since)
      const last = claims.findLast(({ host }) => host !== owners.get(address))?.at ?? since
      const again = claims.find(one => one.isAnnouncement && one.at > last)
      expect(again?.host).toBe(owners.get(address))
      expect((again?.at ?? Number.POSITIVE_INFINITY) - since).toBeLessThan(1000)
    }
  })
})
