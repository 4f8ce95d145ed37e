import type { Resolve } from '@carillon/gossip'
import { expect, it } from 'vitest'
import { endless, MemoryGroups } from '../test-support/memory-groups.ts'

const leader = ['10.0.0.1']
const dnsError = (code: string): Error => Object.assign(new Error(`getaddrinfo ${code} workers`), { code })

/** A resolver whose lookups end as listed, each after its delay. The last entry repeats. */
function resolver(
  { clock }: MemoryGroups,
  lookups: readonly (readonly [delayMs: number, result: readonly string[] | Error])[],
): Resolve {
  let count = 0
  return () =>
    new Promise((resolve, reject) => {
      const [delayMs, result] = lookups[Math.min(count++, lookups.length - 1)] ?? [0, []]
      clock.after(delayMs, () => (result instanceof Error ? reject(result) : resolve(result)))
    })
}

it.each([
  ['is slow', [[5000, leader]]],
  ['resolves just before one second', [[990, leader]]],
  ['resolves just before the DNS timeout', [[14_990, leader]]],
  [
    'times out and is retried',
    [
      [10_000, dnsError('EAI_AGAIN')],
      [20, leader],
    ],
  ],
  ['fails immediately eight times', [...Array(8).fill([0, dnsError('EAI_AGAIN')]), [0, leader]]],
] as const)('a joining member does not start the task of a healthy leader if DNS %s', async (_, lookups) => {
  const cluster = new MemoryGroups()
  cluster.network.setDefaultPath({ delayMs: 10 })
  const terms: string[] = []
  const first = await cluster.join('n1', { peers: [] })
  first.lead('mail', async term => {
    terms.push('n1 starts')
    await endless(term)
    terms.push('n1 stops')
  })
  const second = await cluster.join('n2', { peers: ['workers'], resolve: resolver(cluster, lookups) })
  second.lead('mail', async () => terms.push('n2 starts'))
  expect(second.members.map(({ name }) => name)).toEqual(['n1', 'n2'])
  await cluster.clock.advanceAsync(3000)
  expect(terms).toEqual(['n1 starts'])
})

it.each([
  ['answers with no address', 1000, [0, []]],
  ['answers that the name does not exist', 1000, [0, dnsError('ENOTFOUND')]],
  ['answers after 3 s with an address that does not respond', 4000, [3000, ['10.0.0.9']]],
  ['keeps failing', 16_000, [0, dnsError('EAI_AGAIN')]],
  ['never answers', 16_000, [1e9, []]],
] as const)('if DNS %s, the member runs alone after %i ms', async (_, expectedMs, lookup) => {
  const cluster = new MemoryGroups()
  const group = await cluster.join('n1', { peers: ['workers'], resolve: resolver(cluster, [lookup]) })
  expect(cluster.clock.now()).toBe(expectedMs)
  group.lead('mail', endless)
  await cluster.clock.advanceAsync(10)
  expect([group.standing, group.leader('mail')]).toEqual(['confirmed', 'n1'])
  const warnings = cluster.log.lines.filter(({ message }) => message.includes('DNS lookup of peers'))
  expect(warnings).toHaveLength(expectedMs === 16_000 ? 1 : 0)
})

it('stops waiting for DNS when a peer contacts the member', async () => {
  const cluster = new MemoryGroups()
  const options = { peers: ['workers', '10.0.0.1'] }
  const [first] = await Promise.all([
    cluster.join('n1', { ...options, resolve: () => new Promise(() => {}) }),
    cluster.join('n2', { ...options, resolve: async () => [] }),
  ])
  expect(first.members).toHaveLength(2)
  expect(cluster.clock.now()).toBeLessThan(1000)
})
