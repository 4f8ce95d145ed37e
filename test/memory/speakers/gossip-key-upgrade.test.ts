import { Gossip, Keyring } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'

type Options = NonNullable<Parameters<typeof Gossip.create>[0]>

const key = 'abcdefghijklmnopqrstuw=='
const weak = Uint8Array.from(key as never)
const strong = new Uint8Array(32).fill(7)

/** The effective options in 0.4.0, and then the rolling updates of the upgrade guide. */
const paths: Readonly<Record<string, readonly Options[]>> = {
  'an ignored key option': [
    {},
    { key, verifyIncoming: false, verifyOutgoing: false },
    { key, verifyIncoming: false },
    { key },
  ],
  'text as a key': [[new Uint8Array(24)], [weak, strong], [strong, weak], [strong]].map(keys => ({
    keyring: new Keyring(keys),
  })),
}

it.each(Object.entries(paths))(
  'a cluster corrects %s without a partition',
  async (_, [initial, ...updates]) => {
    const clock = new FakeClock()
    const network = new MemoryNetwork({ clock, random: seededRandom(1) })
    const join = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
    const hosts = [...join, '10.0.0.4'].map(
      (address, i): Options => ({
        name: `m${i}`,
        network: network.host(`m${i}`, address),
        advertise: { address },
        random: seededRandom(i + 2),
        log: silentLogger,
        clock,
        join,
      }),
    )
    const members = await Promise.all(join.map((_, i) => Gossip.create({ ...hosts[i], ...initial })))
    await clock.advanceAsync(2000)
    for (const options of updates)
      for (const [i, member] of members.entries()) {
        await Promise.all([member.close(), clock.advanceAsync(1100)])
        members[i] = await Gossip.create({ ...hosts[i], ...options })
        await clock.advanceAsync(2000)
        expect(members.map(each => [each.alive().size, each.stats().dropped])).toEqual(
          join.map(() => [3, {}]),
        )
      }
    const outdated = await Gossip.create({ ...hosts[3], ...initial })
    await clock.advanceAsync(2000)
    expect([...outdated.alive()]).toEqual(['m3'])
  },
)
