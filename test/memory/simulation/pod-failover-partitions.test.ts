import { env } from 'node:process'
import { seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { FailoverCluster, type SimulatedController } from '../../support/api-server/failover-cluster.ts'
import { forbidden } from '../../support/api-server/forbidden.ts'

// CARILLON_SEEDS=300 runs a long series, and CARILLON_SEED repeats the faults of a failure.
const seeds = env.CARILLON_SEED
  ? [Number(env.CARILLON_SEED)]
  : Array.from({ length: Number(env.CARILLON_SEEDS ?? 6) }, (_, i) => i + 1)

/** Seeded choices. */
class Dice {
  readonly next: () => number

  constructor(seed: number) {
    this.next = seededRandom(seed)
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.next() * items.length)] as T
  }

  sample<T>(items: readonly T[], count: number): readonly T[] {
    const keyed = items.map(item => [this.next(), item] as const).toSorted(([a], [b]) => a - b)
    return keyed.slice(0, count).map(([, item]) => item)
  }
}

/** Restarts a controller, or impairs its access to the API server. */
async function disturb(cluster: FailoverCluster, controller: SimulatedController, dice: Dice): Promise<void> {
  const { transport, node } = controller
  const fault = dice.pick(['none', 'none', 'stale', 'stale', 'slow', 'cut', 'restart'])
  const maxDelayMs = fault === 'slow' ? 1500 : 20
  const jitter = seededRandom(Math.floor(dice.next() * 2 ** 31))
  transport.delayMs = () => maxDelayMs * jitter()
  transport.isCut = fault === 'cut'
  if (fault === 'stale') transport.staleUntil = cluster.clock.now() + dice.pick([1000, 4000, 10_000])
  if (fault !== 'restart') return
  await controller[Symbol.asyncDispose]()
  const monitored = cluster.nodes.filter(other => other === node || dice.next() < 0.8)
  await cluster.startController(node, monitored)
}

/** Replaces the network faults. Returns one side if the new fault is a partition into two sides. */
function cutNetwork({ network, nodes }: FailoverCluster, dice: Dice): readonly string[] | undefined {
  network.heal()
  const shape = dice.pick(['halves', 'halves', 'sides', 'oneWay', 'paths', 'none'])
  const side = dice.sample(nodes, shape === 'halves' ? Math.floor(nodes.length / 2) : dice.pick([1, 2]))
  if (shape === 'halves' || shape === 'sides') {
    network.partition(side)
    return side
  }
  for (const from of nodes)
    for (const to of nodes) {
      const isCut = shape === 'oneWay' ? side.includes(from) && !side.includes(to) : dice.next() < 0.5
      if (shape !== 'none' && from !== to && isCut) network.path(from, to, { cut: true })
    }
  return undefined
}

it.each(seeds)('keeps a ready Pod of every Service in random partitions, seed %i', async seed => {
  const dice = new Dice(seed)
  await using cluster = await FailoverCluster.begin(dice.pick([2, 2, 3, 4, 4, 5, 6]), seed)
  const { nodes } = cluster
  await cluster.addService('all', nodes)
  for (const name of ['a', 'b', 'c']) await cluster.addService(name, dice.sample(nodes, 2))
  for (const node of dice.sample(nodes, dice.pick([2, 3]))) await cluster.startController(node)
  await cluster.run(2000)
  for (let phase = 0; phase < 6; phase++) {
    for (const controller of [...cluster.controllers]) await disturb(cluster, controller, dice)
    const side = cutNetwork(cluster, dice)
    if (dice.next() < 0.3) await cluster.syncKubelets()
    cluster.marks.length = 0
    const ms = dice.pick([400, 1000, 2500, 7000])
    await cluster.run(ms)
    expect([...cluster.outages], `Services without a ready Pod in phase ${phase}`).toEqual([])
    // In the longest phase, the other side may take over from a winner that has lost the API server.
    if (!side || ms === 7000) continue
    const across = cluster.marks.filter(({ by, on }) => side.includes(by) !== side.includes(on))
    const sides = new Set(across.map(({ by }) => side.includes(by)))
    expect(sides.size, `sides that marked Pods in phase ${phase}`).toBeLessThan(2)
  }

  // No claim that the faults have left behind blocks the failover of a real failure.
  cluster.network.heal()
  for (const controller of [...cluster.controllers]) {
    await controller[Symbol.asyncDispose]()
    await cluster.startController(controller.node)
  }
  await cluster.syncKubelets()
  await cluster.run(3000)
  const failed = dice.pick(nodes)
  await cluster.fail(failed)
  await cluster.run(4000)
  const unready = await cluster.unreadyPods()
  expect(unready).toContain(`all-${failed}`)
  expect(unready.filter(name => !name.endsWith(failed))).toEqual([])
  expect([...cluster.outages]).toEqual([])
})

/** Two nodes, each with a controller and a Pod of the Service `web`. */
async function pair(prepare = (_: FailoverCluster): void => {}): Promise<FailoverCluster> {
  const cluster = await FailoverCluster.begin(2)
  prepare(cluster)
  await cluster.addService('web', cluster.nodes)
  for (const node of cluster.nodes) await cluster.startController(node)
  await cluster.run(2000)
  return cluster
}

it('lets one half mark Pods for as long as a partition lasts, also across an API server outage', async () => {
  await using cluster = await pair()
  cluster.network.partition(['n1'])
  await cluster.run(1000)
  expect(cluster.marks).toHaveLength(1)
  await cluster.syncKubelets()
  for (const isCut of [false, true, false]) {
    for (const { transport } of cluster.controllers) transport.isCut = isCut
    await cluster.run(10_000)
  }
  expect(cluster.marks).toHaveLength(1)
})

it("fails over within 6 s if the winner's node fails during the partition", async () => {
  await using cluster = await pair()
  cluster.network.partition(['n1'])
  await cluster.run(1000)
  const winner = cluster.marks[0]?.by ?? ''
  await cluster.fail(winner)
  await cluster.syncKubelets()
  await cluster.run(6000)
  expect(await cluster.unreadyPods()).toEqual([`web-${winner}`])
})

it('needs one request before the first patch, also right after the other node has recovered', async () => {
  await using cluster = await pair()
  cluster.network.partition(['n1'])
  await cluster.run(1000)
  const winner = cluster.marks[0]?.by ?? ''
  cluster.network.heal()
  await cluster.run(1500)
  await cluster.fail(winner)
  const requests = [...cluster.controllers][0]?.transport.requests ?? []
  requests.length = 0
  await cluster.run(500)
  expect(await cluster.unreadyPods()).toEqual([`web-${winner}`])
  const relevant = requests.filter(({ path }) => /leases\/|pods\//.test(path))
  expect(relevant.map(({ method }) => method)).toEqual(['PUT', 'PATCH'])
})

it('marks no Pod if the role lacks the Lease', async () => {
  const resource = 'leases.coordination.k8s.io'
  await using cluster = await pair(({ server }) =>
    server.faults.refuse(1000, forbidden('list', resource), { resource }),
  )
  cluster.network.partition(['n1'])
  await cluster.run(1000)
  expect(cluster.marks).toEqual([])
})

/** Three nodes with Pods of `count` Services, and one controller whose requests take `delayMs`. */
async function failWithLatency(count: number, delayMs: number): Promise<FailoverCluster> {
  const cluster = await FailoverCluster.begin(3)
  for (let i = 0; i < count; i++) await cluster.addService(`s${i}`, ['n1', 'n3'])
  const { transport } = await cluster.startController('n1')
  await cluster.run(2000)
  transport.delayMs = () => delayMs
  await cluster.fail('n3')
  return cluster
}

it('lets a slow API server complete each patch, and sends few duplicates', async () => {
  await using cluster = await failWithLatency(10, 3000)
  // Detection, the claim and the patches.
  await cluster.run(500 + 3000 + 3000)
  expect(await cluster.unreadyPods()).toHaveLength(10)
  const requests = [...cluster.controllers][0]?.transport.requests ?? []
  expect(requests.filter(({ path }) => path.includes('/pods/'))).toHaveLength(10)
})

it('patches the Pods and EndpointSlices of 50 Services within 0.6 s of a failure, at 20 ms a request', async () => {
  await using cluster = await failWithLatency(50, 20)
  const patched: number[] = []
  const failedAt = cluster.clock.now()
  for (const { transport } of cluster.controllers)
    transport.onResponse = ({ method }) => {
      if (method === 'PATCH') patched.push(cluster.clock.now() - failedAt)
    }
  await cluster.run(1000)
  expect(patched).toHaveLength(100)
  expect(Math.max(...patched)).toBeLessThanOrEqual(600)
})
