import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildRelease } from '../test/support/previous-release.ts'
import type { BenchResult } from './support/result.ts'
import { summary } from './support/statistics.ts'

const steps = {
  first: ['first list', 'ms'],
  added: ['one added', 'ms'],
  lost: ['one node leaves', 'ms'],
  heap: ['heap', 'MB'],
} as const
type Step = keyof typeof steps

async function measure(
  checkout: string,
  nodes: number,
  size: number,
  shape: string,
): Promise<Record<Step, number[]>> {
  const args = ['--expose-gc', 'bench/support/change-cost.mjs', checkout, `${nodes}`, `${size}`, shape]
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
}

/** The CPU time that a change of the address list or of the members costs each main thread, beside version 0.2.0. */
export async function run(): Promise<BenchResult[]> {
  const released = join(await buildRelease('65b9505a'), '../../../..')
  const results: BenchResult[] = []
  for (const size of [1000, 10_000, 100_000]) {
    const ours = await measure(process.cwd(), 3, size, 'plain')
    const theirs = await measure(released, 3, size, 'plain')
    for (const step of Object.keys(steps) as Step[]) {
      const [name, unit] = steps[step]
      const peer = { name: '0.2.0', ...summary(theirs[step]) }
      results.push({ name: `${size.toLocaleString('en')}: ${name}`, unit, ...summary(ours[step]), peer })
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
    const { added } = await measure(process.cwd(), nodes, 10_000, shape)
    results.push({ name: `10,000 with ${label}: one added`, unit: 'ms', ...summary(added) })
  }
  return results
}
