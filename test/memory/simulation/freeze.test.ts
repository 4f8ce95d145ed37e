import { profiles } from '@carillon/gossip'
import { expect } from 'vitest'
import { clusterTest } from '../../support/memory/cluster.ts'

/** How long a process can be paused before its peers take over. */
const takeoverMs = profiles.fast.watch?.stalledMs ?? 0

for (const ms of [300, 1000, 40_000])
  clusterTest(
    `a node paused for ${ms} ms declares no peer dead, reports paused if peers may have taken over, and rejoins`,
    { profile: 'fast' },
    async cluster => {
      await cluster.form(5)
      await cluster.run(2000)
      cluster.clearEvents()
      const frozen = cluster.node('node-2')
      const others = cluster.all.filter(node => node !== frozen)
      const states: string[] = []
      frozen.gossip.on('standing:changed', standing => states.push(standing))
      frozen.freezer.freeze()
      await cluster.run(ms)
      expect(cluster.deaths(others).every(death => death.endsWith(': node-2'))).toBe(true)
      const isReplaced = ms >= takeoverMs
      expect(cluster.hasConverged(others)).toBe(isReplaced)
      frozen.freezer.thaw()
      expect(frozen.gossip.standing()).toBe(isReplaced ? 'paused' : 'confirmed')
      await cluster.until(
        'the node has rejoined and is confirmed',
        10_000,
        () => cluster.hasConverged() && frozen.gossip.standing() === 'confirmed',
      )
      await cluster.run(10_000)
      expect(cluster.hasConverged()).toBe(true)
      expect(cluster.deaths().filter(death => !death.endsWith(': node-2'))).toEqual([])
      expect(states).toEqual(isReplaced ? ['paused', 'confirmed'] : [])
    },
  )

clusterTest(
  'a node whose whole host was paused for 400 ms reports paused once it learns that it was declared dead',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    await cluster.run(2000)
    const frozen = cluster.node('node-2')
    const states: string[] = []
    frozen.gossip.on('standing:changed', standing => states.push(standing))
    cluster.cut(frozen)
    frozen.freezer.freeze()
    await cluster.run(400)
    expect(cluster.deaths().every(death => death.endsWith(': node-2'))).toBe(true)
    expect(cluster.deaths()).toHaveLength(4)
    cluster.heal()
    frozen.freezer.thaw()
    expect(await cluster.until('the node reports paused', 100, () => states.length > 0)).toBeLessThanOrEqual(
      20,
    )
    await cluster.until('the node has rejoined', 3000, () => states.length === 2 && cluster.hasConverged())
    expect(states).toEqual(['paused', 'confirmed'])
  },
)

clusterTest(
  'lan: a node reports paused only after a pause in which its peers declared it dead',
  { profile: 'lan' },
  async cluster => {
    await cluster.form(3)
    const frozen = cluster.node('node-2')
    const others = cluster.all.filter(node => node !== frozen)
    const states: string[] = []
    frozen.gossip.on('standing:changed', standing => states.push(standing))
    frozen.freezer.freeze()
    await cluster.run(3000)
    frozen.freezer.thaw()
    await cluster.run(10_000)
    expect([cluster.deaths(), states]).toEqual([[], []])
    frozen.freezer.freeze()
    await cluster.until('the peers declare the node dead', 60_000, () => cluster.hasConverged(others))
    frozen.freezer.thaw()
    expect(states).toEqual(['paused'])
    await cluster.until('the node has rejoined', 10_000, () => states.length === 2 && cluster.hasConverged())
    expect(states).toEqual(['paused', 'confirmed'])
  },
)

clusterTest('repeated pauses of 100 ms cause no false positives', { profile: 'fast' }, async cluster => {
  await cluster.form(5)
  cluster.clearEvents()
  const slow = cluster.node('node-1')
  for (let i = 0; i < 100; i++) {
    slow.freezer.freeze()
    await cluster.run(100)
    slow.freezer.thaw()
    await cluster.run(50 + cluster.random() * 200)
  }
  expect(cluster.deaths()).toEqual([])
  expect(cluster.hasConverged()).toBe(true)
})

clusterTest(
  'a node that reaches no peer reports isolated, and confirmed once it reaches a peer again',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    await cluster.run(1000)
    const isolated = cluster.node('node-4')
    cluster.cut(isolated)
    await cluster.run(1000)
    expect(isolated.gossip.standing()).toBe('isolated')
    expect(cluster.deaths([isolated])).toEqual([])
    cluster.heal()
    await cluster.until('the node is confirmed', 3000, () => isolated.gossip.standing() === 'confirmed')
  },
)

clusterTest(
  'suspending a host that runs all members does not affect membership',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    await cluster.run(1000)
    cluster.clearEvents()
    for (const ms of [400, 60_000, 3_600_000]) {
      cluster.clock.freeze(ms)
      await cluster.run(3000)
      expect(cluster.deaths()).toEqual([])
      expect(cluster.hasConverged()).toBe(true)
      expect(cluster.all.map(({ gossip }) => gossip.standing())).toEqual(new Array(5).fill('confirmed'))
    }
  },
)

for (const others of [1, 2, 3])
  clusterTest(
    `a node that resumes while ${others} of its four peers are paused is confirmed by the running peers within 300 ms`,
    { profile: 'fast' },
    async cluster => {
      await cluster.form(5)
      await cluster.run(2000)
      const sleeper = cluster.node('node-0')
      sleeper.freezer.freeze()
      await cluster.run(takeoverMs - 150)
      // The peers that are paused next still count as alive when the node resumes and asks for confirmation.
      await cluster.run(150)
      const frozen = cluster.all.slice(1, 1 + others)
      for (const { freezer } of frozen) freezer.freeze()
      await cluster.run(80)
      sleeper.freezer.thaw()
      expect(sleeper.gossip.standing()).toBe('paused')
      await cluster.until('the node is confirmed', 300, () => sleeper.gossip.standing() === 'confirmed')
      for (const { freezer } of frozen) freezer.thaw()
      await cluster.until('all nodes are confirmed', 10_000, () =>
        cluster.all.every(({ gossip }) => gossip.standing() === 'confirmed'),
      )
      await cluster.until('membership converges', 10_000, () => cluster.hasConverged())
    },
  )

clusterTest(
  'a node that resumes while all peers are paused goes from paused to isolated, and to confirmed when they resume',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(3)
    await cluster.run(2000)
    for (const { freezer } of cluster.all) freezer.freeze()
    await cluster.run(1000)
    const [first, ...rest] = cluster.all
    first?.freezer.thaw()
    expect(first?.gossip.standing()).toBe('paused')
    await cluster.until('the node is isolated', 10_000, () => first?.gossip.standing() === 'isolated')
    for (const { freezer } of rest) freezer.thaw()
    await cluster.until('all nodes are confirmed', 10_000, () =>
      cluster.all.every(({ gossip }) => gossip.standing() === 'confirmed'),
    )
    await cluster.until('membership converges', 10_000, () => cluster.hasConverged())
  },
)

for (const pauseMs of [300, 800, 1200, 10_000])
  for (const afterMs of [0, 100, 250, 2000])
    clusterTest(
      `the survivor of a pair that is paused for ${pauseMs} ms, ${afterMs} ms after its peer failed, reports isolated within 0.4 s of resuming`,
      { profile: 'fast' },
      async cluster => {
        await cluster.form(2)
        await cluster.run(2000)
        const [survivor, peer] = [cluster.node('node-0'), cluster.node('node-1')]
        cluster.cut(peer)
        await cluster.run(afterMs)
        survivor.freezer.freeze()
        await cluster.run(pauseMs)
        survivor.freezer.thaw()
        await cluster.run(400)
        const states = [survivor.gossip.standing()]
        survivor.gossip.on('standing:changed', standing => states.push(standing))
        await cluster.run(10_000)
        expect(states).toEqual(['isolated'])
        cluster.heal()
        await cluster.until('the node is confirmed', 5000, () => survivor.gossip.standing() === 'confirmed')
      },
    )

clusterTest(
  'the survivor of a pair that is paused right after its verdict reports isolated within 0.4 s of resuming',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(2)
    await cluster.run(2000)
    const survivor = cluster.node('node-0')
    cluster.cut(cluster.node('node-1'))
    for (let ms = 0; ms < 400 && survivor.gossip.standing() !== 'isolated'; ms++) await cluster.run(1, 1)
    expect(survivor.gossip.standing()).toBe('isolated')
    survivor.freezer.freeze()
    await cluster.run(1200)
    survivor.freezer.thaw()
    expect(survivor.gossip.standing()).toBe('paused')
    await cluster.until('the node is isolated', 400, () => survivor.gossip.standing() === 'isolated')
  },
)

clusterTest(
  'an isolated node whose peer returns during a long pause stays paused until the peer confirms it',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(2)
    await cluster.run(2000)
    const survivor = cluster.node('node-0')
    cluster.cut(cluster.node('node-1'))
    await cluster.run(2000)
    const states: string[] = []
    survivor.gossip.on('standing:changed', standing => states.push(standing))
    survivor.freezer.freeze()
    await cluster.run(1500)
    cluster.heal()
    survivor.freezer.thaw()
    await cluster.run(3000)
    expect(states).toEqual(['paused', 'confirmed'])
  },
)

clusterTest(
  'a node that repeatedly stalls for over a second is declared dead only once, then gets a longer timeout',
  { profile: 'fast' },
  async cluster => {
    await cluster.form(5)
    await cluster.run(2000)
    cluster.clearEvents()
    const busy = cluster.node('node-2')
    for (let i = 0; i < 20; i++) {
      busy.freezer.freeze()
      await cluster.run(1130)
      busy.freezer.thaw()
      await cluster.run(700 + 600 * cluster.random())
    }
    const others = cluster.all.filter(node => node !== busy)
    expect(new Set(cluster.deaths())).toEqual(new Set(others.map(({ name }) => `${name}: node-2`)))
    expect(cluster.deaths()).toHaveLength(others.length)
    // The extended timeout is at most four times the normal timeout.
    const since = cluster.clock.now()
    await cluster.kill(busy)
    await cluster.run(2000)
    expect(cluster.timeUntilAllSaw('dead', 'node-2', since, others)).toBeLessThanOrEqual(1000)
  },
)

for (const profile of ['fast', 'fastest'] as const)
  clusterTest(
    `${profile}: members that are paused together and resume one by one do not declare each other dead`,
    { profile },
    async cluster => {
      await cluster.form(5)
      await cluster.run(2000)
      cluster.clearEvents()
      for (let i = 0; i < 20; i++) {
        for (const { freezer } of cluster.all) freezer.freeze()
        await cluster.run(100 + cluster.random() * 900)
        for (const { freezer } of cluster.all) {
          freezer.thaw()
          await cluster.run(cluster.random() * 40, 1)
        }
        await cluster.run(cluster.random() * 200, 1)
      }
      expect(cluster.deaths()).toEqual([])
    },
  )
