import { once } from 'node:events'
import { Keyring } from '@carillon/gossip'
import { type Group, join } from '@carillon/group'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { importFrom, previousRelease } from '../../support/previous-release.ts'

type Version = 'previous' | 'current'

const names = ['n1', 'n2', 'n3', 'n4']
const keys = Array.from({ length: 200 }, (_, i) => `customer-${i}`)
const secret = new Uint8Array(32).fill(7)

/** The members n1 and n3 run one version, and n2 and n4 the other. */
async function mixedGroup(odd: Version, options: { readonly quorum?: readonly string[] } = {}) {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  network.setDefaultPath({ delayMs: 0.3 })
  /** Advances the clock until a promise is settled. */
  async function settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    for (let i = 0; i < 6000 && !isSettled; i++) await clock.advanceAsync(10)
    expect(isSettled, 'settled within a simulated minute').toBe(true)
    return promise
  }
  const versions = {
    current: { join, Keyring },
    previous: {
      ...(await importFrom(previousRelease.commit, 'group')),
      ...(await importFrom(previousRelease.commit, 'gossip')),
    },
  }
  const even = odd === 'current' ? 'previous' : 'current'
  const joining = names.map((name, i): Promise<Group> => {
    const version = versions[i % 2 === 0 ? odd : even]
    const address = `10.0.0.${i + 1}`
    return version.join({
      ...options,
      name,
      peers: ['10.0.0.1', '10.0.0.2'],
      network: network.host(name, address),
      bind: { address, port: 7947 },
      keyring: new version.Keyring([secret]),
      clock,
      random: seededRandom(i + 1),
      log: new RecordingLogger(),
    })
  })
  const groups = (await settle(Promise.all(joining))) as [Group, Group, Group, Group]
  await clock.advanceAsync(3000)
  for (const group of groups) expect(group.members.map(({ name }) => name).sort()).toEqual(names)
  return { settle, clock, groups }
}

/** The members that own any key. Fails unless all members agree on the owners of each key. */
function ownersIn(groups: readonly Group[]): string[] {
  const [first = [], ...others] = groups.map(group => keys.map(key => group.owners(key, 2)))
  for (const owners of others) expect(owners).toEqual(first)
  for (const group of groups) expect(keys.map(key => group.owner(key))).toEqual(first.map(([owner]) => owner))
  return [...new Set(first.flat())].sort()
}

describe.each(['previous', 'current'] as const)('a mixed group in which n1 runs the %s version', odd => {
  it('agrees on the owner of each key, while a member is unready, and after it has left', async () => {
    const { settle, clock, groups } = await mixedGroup(odd)
    const [first, ...others] = groups
    expect(ownersIn(groups)).toEqual(names)

    await settle(first.setReady(false))
    await clock.advanceAsync(1000)
    expect(ownersIn(groups)).toEqual(['n2', 'n3', 'n4'])
    await settle(first.setReady(true))
    await clock.advanceAsync(1000)
    expect(ownersIn(groups)).toEqual(names)

    await settle(first.leave())
    await clock.advanceAsync(1000)
    expect(ownersIn(others)).toEqual(['n2', 'n3', 'n4'])
  })

  it('delivers messages and named requests to the other version', async () => {
    const { settle, groups } = await mixedGroup(odd)
    const received: string[] = []
    for (const group of groups) {
      group.on('message', (message, from) => received.push(`${from} to ${group.name}: ${message}`))
      group.handle('greet', (request, from) => `${request} ${from}, from ${group.name}`)
    }
    const [first] = groups
    expect(await settle(first.send('n2', 'one'))).toBe(true)
    expect(await settle(first.broadcast('all'))).toBe(true)
    expect(await settle(first.request('n2', 'greet', 'hello'))).toBe('hello n1, from n2')
    expect(received.sort()).toEqual(['n1 to n2: all', 'n1 to n2: one', 'n1 to n3: all', 'n1 to n4: all'])
  })

  it.each([
    ['without a quorum', {}],
    ['with a quorum', { quorum: ['n1', 'n2', 'n3'] }],
  ])('runs a task on one leader through handovers, %s', async (_, options) => {
    const { settle, clock, groups } = await mixedGroup(odd, options)
    const [first, second] = groups
    const running = new Set<string>()
    const terms: { token: number; overlap: number }[] = []
    for (const group of [first, second]) {
      group.lead('mail', async term => {
        terms.push({ token: term.token, overlap: running.size })
        running.add(group.name)
        await once(term.signal, 'abort')
        // The next leader must wait for a task that stops slowly.
        await new Promise<void>(resolve => clock.after(500, resolve))
        running.delete(group.name)
      })
      // The first candidate leads before the second one applies.
      await clock.advanceAsync(20_000)
    }
    const expectLeader = async (name: string): Promise<void> => {
      await clock.advanceAsync(5000)
      expect([[...running], groups.map(group => group.leader('mail'))]).toEqual([
        [name],
        names.map(() => name),
      ])
    }
    await expectLeader('n1')
    await settle(first.handOver('mail', { to: 'n2' }))
    await expectLeader('n2')
    await settle(second.setReady(false))
    await expectLeader('n1')
    await settle(second.setReady(true))
    await expectLeader('n1')
    await settle(first.leave())
    await clock.advanceAsync(5000)
    expect([[...running], second.leader('mail')]).toEqual([['n2'], 'n2'])

    expect(terms.map(({ overlap }) => overlap)).toEqual([0, 0, 0, 0])
    const tokens = terms.map(({ token }) => token)
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b))
  })
})
