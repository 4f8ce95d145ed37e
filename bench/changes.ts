import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { BenchResult } from './support/result.ts'
import { summary } from './support/statistics.ts'

const steps = {
  first: ['first list', 'ms'],
  added: ['one added', 'ms'],
  lost: ['one node leaves', 'ms'],
  heap: ['heap', 'MB'],
} as const
type Step = keyof typeof steps

async function measure(nodes: number, size: number, shape: string): Promise<Record<Step, number[]>> {
  const args = ['--expose-gc', 'bench/support/change-cost.mjs', process.cwd(), `${nodes}`, `${size}`, shape]
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
}

/** The CPU time that a change of the address list or of the members costs each main thread. */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const size of [1000, 10_000, 100_000]) {
    const ours = await measure(3, size, 'plain')
    for (const step of Object.keys(steps) as Step[]) {
      const [name, unit] = steps[step]
      results.push({ name: `${size.toLocaleString('en')}: ${name}`, unit, ...summary(ours[step]) })
    }
  }
  const variants = [
    ['preferredNodes', 3, 'preferred'],
    ['a selector each', 3, 'selector'],
    ['dual-stack keys', 3, 'dual'],
    ['health checks', 3, 'health'],
    ['20 nodes', 20, 'plain'],
  ] as const
  for (const [label, nodes, shape] of variants) {
    const { added } = await measure(nodes, 10_000, shape)
    results.push({ name: `10,000 with ${label}: one added`, unit: 'ms', ...summary(added) })
  }
  return results
}
