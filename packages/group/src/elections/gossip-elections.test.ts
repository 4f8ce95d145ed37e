import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { beforeEach, describe, expect, it } from 'vitest'
import type { Group } from '../group.ts'
import { join } from '../join.ts'
import type { Task } from '../tasks/task.ts'

let clock: FakeClock
let network: MemoryNetwork
let log: RecordingLogger
/** Task events in order: `name starts task`, `name ends task`. */
let history: string[]
let tokens: number[]

beforeEach(() => {
  clock = new FakeClock()
  network = new MemoryNetwork({ clock, random: seededRandom(7) })
  log = new RecordingLogger()
  history = []
  tokens = []
})

const names = ['a', 'b', 'c', 'd', 'e']
const addressOf = (name: string): string => `10.0.0.${names.indexOf(name) + 1}`

async function member(name: string, host = network.host(name, addressOf(name))): Promise<Group> {
  const [address = ''] = host.addresses
  const joined = join({
    name,
    peers: names.map(addressOf),
    bind: { address, port: 7947 },
    network: host,
    clock,
    random: seededRandom(Number(address.at(-1)) - 1),
    log,
  })
  await clock.advanceAsync(1000)
  return joined
}

/** A task that runs until its signal is aborted. */
const steady =
  (name: string, task: string, lingerMs = 0): Task =>
  async ({ signal, token }) => {
    history.push(`${name} starts ${task}`)
    tokens.push(token)
    await new Promise(resolve => signal.addEventListener('abort', resolve))
    if (lingerMs > 0) await new Promise<void>(resolve => void clock.after(lingerMs, resolve))
    history.push(`${name} ends ${task}`)
  }

async function groupOf(count: number): Promise<Group[]> {
  const groups: Group[] = []
  for (const name of names.slice(0, count)) groups.push(await member(name))
  return groups
}

const called = (groups: readonly Group[], name: string | undefined): Group =>
  groups.find(one => one.name === name) as Group

describe('Group', () => {
  it('agrees on the member list and on key owners', async () => {
    const groups = await groupOf(3)
    for (const group of groups)
      expect(group.members).toEqual(
        names.slice(0, 3).map(name => ({ name, address: `${addressOf(name)}:7947` })),
      )
    const keys = Array.from({ length: 300 }, (_, i) => `customer-${i}`)
    const owners = keys.map(key => groups[0]?.owner(key))
    for (const group of groups) expect(keys.map(key => group.owner(key))).toEqual(owners)
    for (const name of names.slice(0, 3))
      expect(owners.filter(owner => owner === name).length).toBeGreaterThan(70)

    network.partition(['c'])
    await clock.advanceAsync(3000)
    const left = keys.map(key => groups[0]?.owner(key))
    expect(left).not.toContain('c')
    expect(left.filter((owner, i) => owner !== owners[i] && owners[i] !== 'c')).toEqual([])
  })

  it('sends messages to one member, to itself, and to all', async () => {
    const [a, b, c] = (await groupOf(3)) as [Group, Group, Group]
    const heard: unknown[] = []
    for (const group of [a, b, c])
      group.on('message', (message, from) => heard.push([group.name, from, message]))
    const sent = a.send('b', { job: 1 })
    const own = a.send('a', 'to myself')
    await clock.advanceAsync(100)
    expect([await sent, await own]).toEqual([true, true])
    expect(heard).toEqual(
      expect.arrayContaining([
        ['b', 'a', { job: 1 }],
        ['a', 'a', 'to myself'],
      ]),
    )
    heard.length = 0
    const told = c.broadcast([1, null])
    await clock.advanceAsync(100)
    expect(await told).toBe(true)
    expect(heard.sort()).toEqual([
      ['a', 'c', [1, null]],
      ['b', 'c', [1, null]],
    ])
    expect(await a.send('nobody', 1)).toBe(false)
  })

  it('survives a message listener that throws, also for a message to itself', async () => {
    const [a, b] = (await groupOf(2)) as [Group, Group]
    a.on('message', () => {
      throw new Error('not expected')
    })
    for (const sender of [b, a]) {
      const sent = sender.send('a', 1)
      await clock.advanceAsync(100)
      expect(await sent).toBe(true)
    }
    expect(log.lines.filter(({ message }) => message === 'a listener of the group failed')).toHaveLength(2)
  })

  it('rejects a duplicate member name', async () => {
    await groupOf(2)
    const twice = join({
      name: 'a',
      peers: [addressOf('b')],
      bind: { address: '10.0.0.9', port: 7947 },
      network: network.host('other', '10.0.0.9'),
      clock,
      random: seededRandom(9),
      log,
    })
    twice.catch(() => {})
    await clock.advanceAsync(3000)
    await expect(twice).rejects.toMatchObject({ code: 'NAME_TAKEN' })
  })
})

describe('leader election by gossip', () => {
  it('runs a task on one member, and restarts it on another when the leader fails', async () => {
    const groups = await groupOf(3)
    for (const group of groups) group.lead('mail', steady(group.name, 'mail'))
    await clock.advanceAsync(1500)
    const first = groups[0]?.leader('mail') as string
    expect(history).toEqual([`${first} starts mail`])
    for (const group of groups) expect(group.leader('mail')).toBe(first)

    network.partition([first])
    await clock.advanceAsync(1000)
    const others = groups.filter(({ name }) => name !== first)
    const second = others[0]?.leader('mail') as string
    expect(others.map(group => group.leader('mail'))).toEqual([second, second])
    expect(history.slice(1)).toEqual([`${second} starts mail`])
    expect(tokens).toEqual([...tokens].sort((x, y) => x - y))
  })

  it('elects a leader in each partition, and keeps the higher token after healing', async () => {
    const groups = await groupOf(4)
    for (const group of groups) group.lead('mail', steady(group.name, 'mail'))
    await clock.advanceAsync(1500)
    const first = groups[0]?.leader('mail') as string
    network.partition([first])
    await clock.advanceAsync(3000)
    expect(called(groups, first).leader('mail')).toBe(first)
    const second = groups.find(({ name }) => name !== first)?.leader('mail')
    network.heal()
    await clock.advanceAsync(4000)
    expect(history.slice(0, 3)).toEqual([
      `${first} starts mail`,
      `${second} starts mail`,
      `${first} ends mail`,
    ])
  })

  it('stops the task on a member that finds a duplicate name after a partition heals', async () => {
    const groups = await groupOf(2)
    const host = network.host('twin', '10.0.0.9')
    network.partition(['twin'])
    const twin = await member('a', host)
    const tasks = ['one', 'two', 'three', 'four']
    for (const task of tasks) {
      for (const group of groups) group.lead(task, steady(group.name, task))
      twin.lead(task, steady('twin', task))
    }
    await clock.advanceAsync(1500)
    expect(history).toHaveLength(8)
    network.heal()
    await clock.advanceAsync(5000)
    expect(history.filter(one => one.includes('ends')).sort()).toEqual(
      tasks.map(task => `twin ends ${task}`).sort(),
    )
    expect(twin.members.map(({ name }) => name)).toEqual(['b'])
    expect(log.lines.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('duplicate member name: a is already in use at 10.0.0.1:7947'),
    )

    network.remove('a')
    await clock.advanceAsync(60_000)
    for (const group of [groups[1], twin]) expect(group?.members.map(({ name }) => name)).toEqual(['a', 'b'])
    expect(tasks.map(task => twin.leader(task))).toEqual(tasks.map(task => groups[1]?.leader(task)))
  })

  it('hands over without overlap, after the preemption delay and on leave', async () => {
    const order = names.slice(0, 3)
    const groups = await groupOf(3)
    const best = groups[0]?.owner('mail') as string
    for (const group of groups) if (group.name !== best) group.lead('mail', steady(group.name, 'mail', 300))
    await clock.advanceAsync(1500)
    const first = groups[0]?.leader('mail') as string
    called(groups, best).lead('mail', steady(best, 'mail'))
    await clock.advanceAsync(4000)
    expect(history).toEqual([`${first} starts mail`])
    await clock.advanceAsync(3000)
    expect(history.slice(1)).toEqual([`${first} ends mail`, `${best} starts mail`])

    const left = called(groups, best).leave()
    await clock.advanceAsync(2000)
    await left
    const last = order.find(name => name !== best && called(groups, name).leader('mail') === name)
    expect(history.slice(3)).toEqual([`${best} ends mail`, `${last} starts mail`])
  })

  it('does not rerun a task that returned, and fails over a task that threw', async () => {
    const groups = await groupOf(3)
    let runs = 0
    for (const group of groups) {
      group.lead('report', async () => void runs++)
      group.lead('fragile', async ({ token }) => {
        history.push(group.name)
        tokens.push(token)
        throw new Error('no disk')
      })
    }
    await clock.advanceAsync(4000)
    expect(runs).toBe(1)
    expect(history.toSorted()).toEqual(names.slice(0, 3))
    expect(tokens).toEqual([...tokens].sort((x, y) => x - y))
    expect(log.lines).toContainEqual(
      expect.objectContaining({ level: 'error', fields: expect.objectContaining({ task: 'fragile' }) }),
    )
    await clock.advanceAsync(5000)
    expect(history.length).toBeGreaterThan(3)
  })

  it('restarts a failed task on the same member despite peer updates during the cooldown', async () => {
    const [a, b] = (await groupOf(2)) as [Group, Group]
    let runs = 0
    a.lead('fragile', async () => {
      runs++
      throw new Error('no disk')
    })
    await clock.advanceAsync(2000)
    expect(runs).toBe(1)
    b.lead('mail', steady('b', 'mail'))
    await clock.advanceAsync(6000)
    expect(runs).toBe(2)
  })

  it('does not elect a stalled process that has unread gossip', async () => {
    const [a] = (await groupOf(2)) as [Group, Group]
    a.lead('mail', steady('a', 'mail'))
    await clock.advanceAsync(900)
    clock.freeze(180)
    await clock.advanceAsync(900)
    expect(history).toEqual([])
    await clock.advanceAsync(200)
    expect(history).toEqual(['a starts mail'])
  })

  it('elects a member without peers', async () => {
    const [alone] = (await groupOf(1)) as [Group]
    alone.lead('mail', steady('a', 'mail'))
    await clock.advanceAsync(1000)
    expect([alone.leader('mail'), alone.owner('anything'), history]).toEqual(['a', 'a', ['a starts mail']])
  })

  it('waits for the task to stop when a candidate withdraws', async () => {
    const [a, b] = (await groupOf(2)) as [Group, Group]
    const withdraw = a.lead('mail', steady('a', 'mail', 100))
    await clock.advanceAsync(1500)
    b.lead('mail', steady('b', 'mail'))
    expect(() => a.lead('mail', steady('a', 'mail'))).toThrow('this member is already a candidate for mail')
    const withdrawn = withdraw()
    await clock.advanceAsync(1000)
    await withdrawn
    expect(history).toEqual(['a starts mail', 'a ends mail', 'b starts mail'])
  })

  it('runs 100 tasks on one member', async () => {
    const [a] = (await groupOf(1)) as [Group]
    for (let i = 0; i < 100; i++) a.lead(`task-${i}`, steady('a', `task-${i}`))
    await clock.advanceAsync(1000)
    expect(history).toHaveLength(100)
  })
})
