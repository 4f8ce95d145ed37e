import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/core/testing'
import { type Group, type JoinOptions, join, type Term, TokenRefused } from '@carillon/group'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { until } from '../../support/api-server/until.ts'

let fixture: KubeFixture
let network: MemoryNetwork
let terms: (Term & { readonly member: string })[]
const groups: Group[] = []

beforeEach(async () => {
  fixture = await KubeFixture.begin()
  network = new MemoryNetwork({ clock: fixture.clock, random: seededRandom(1) })
  terms = []
})

afterEach(async () => {
  const left = Promise.all(groups.splice(0).map(group => group.leave()))
  let done = false
  void left.then(() => {
    done = true
  })
  await until(() => done, fixture.clock)
  await fixture[Symbol.asyncDispose]()
})

async function member(
  name: string,
  address: string,
  clock = fixture.clock,
  options: JoinOptions = {},
): Promise<Group> {
  const { client, log } = fixture
  const joining = join({
    name,
    peers: ['10.0.0.1', '10.0.0.2'],
    bind: { address, port: 7947 },
    network: network.host(name, address),
    clock,
    random: () => 0.5,
    log,
    leases: { client, namespace: 'default' },
    ...options,
  })
  await clock.advanceAsync(1000)
  const group = await joining
  groups.push(group)
  return group
}

const offer = (group: Group): (() => Promise<void>) =>
  group.lead('mail', async ({ signal, token }) => {
    terms.push({ member: group.name, signal, token })
    await new Promise(resolve => signal.addEventListener('abort', resolve))
  })

describe('Group with Leases', () => {
  it('keeps a single leader during a network partition between the members', async () => {
    const a = await member('a', '10.0.0.1')
    const b = await member('b', '10.0.0.2')
    offer(a)
    await until(() => terms.length === 1)
    offer(b)
    await until(() => b.leader('mail') === 'a', fixture.clock)
    network.partition(['a'])
    for (let i = 0; i < 30; i++) {
      await fixture.clock.advanceAsync(1000)
      await until(() => a.leader('mail') === 'a')
    }
    expect([a.members.length, b.members.length]).toEqual([1, 1])
    expect(terms.map(({ member: name }) => name)).toEqual(['a'])
  })

  it('ends a term after stallTimeoutMs, although the Lease has not expired', async () => {
    offer(await member('a', '10.0.0.1', fixture.clock, { stallTimeoutMs: 1000 }))
    await until(() => terms.length === 1)
    fixture.clock.freeze(1500)
    expect(terms[0]?.signal.aborted).toBe(true)
    await until(() => terms.length === 2, fixture.clock)
    expect(terms[1]?.token).toBeGreaterThan(terms[0]?.token as number)
  })

  it('gives the next leader a higher fencing token, even if its clock is behind', async () => {
    const a = await member('a', '10.0.0.1')
    const withdraw = offer(a)
    await until(() => terms.length === 1)
    let ended = false
    void withdraw().then(() => {
      ended = true
    })
    await until(() => ended)
    const late = new FakeClock(new Date('2020-01-01T00:00:00Z'))
    const b = await member('b', '10.0.0.2', late)
    offer(b)
    await until(() => terms.length === 2, late)
    const [first, second] = terms
    expect(first?.signal.aborted).toBe(true)
    expect(second?.member).toBe('b')
    expect(second?.token).toBeGreaterThan(first?.token as number)
    await until(() => b.leader('mail') === 'b', late)
  })

  it('issues tokens above the value in TokenRefused from then on', async () => {
    let seen = 5_000_000_000_000_000
    let refused = 0
    const written: string[] = []
    const lead = (group: Group): (() => Promise<void>) =>
      group.lead('mail', async ({ signal, token }) => {
        if (token < seen) {
          refused++
          throw new TokenRefused(seen)
        }
        seen = token
        written.push(group.name)
        await new Promise(resolve => signal.addEventListener('abort', resolve))
      })
    const a = await member('a', '10.0.0.1')
    const withdraw = lead(a)
    await until(() => written.length === 1, fixture.clock)
    const b = await member('b', '10.0.0.2')
    lead(b)
    await withdraw()
    await until(() => written.length === 2, fixture.clock)
    expect([refused, written]).toEqual([1, ['a', 'b']])
  })

  it('hands a task over, and rejects the options that Leases cannot support', async () => {
    const a = await member('a', '10.0.0.1')
    const b = await member('b', '10.0.0.2')
    offer(a)
    await until(() => terms.length === 1)
    offer(b)
    await until(() => b.leader('mail') === 'a', fixture.clock)
    expect(() => a.lead('other', async () => {}, { priority: 1 })).toThrow('no priority')
    await expect(a.handOver('mail', { to: 'b' })).rejects.toThrow('cannot choose the next leader')
    await expect(b.handOver('mail')).rejects.toMatchObject({ code: 'NOT_LEADER' })
    await a.handOver('mail')
    expect(terms[0]?.signal.aborted).toBe(true)
    await until(() => terms.length === 2, fixture.clock)
    expect(terms[1]?.member).toBe('b')
  })

  it('rejects a task name that is not a valid Lease name', async () => {
    const a = await member('a', '10.0.0.1')
    expect(() => a.lead('Mail Queue', async () => {})).toThrow('use lowercase letters')
  })
})
