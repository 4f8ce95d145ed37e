import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env, execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import type { BenchResult } from './result.ts'
import { summary } from './statistics.ts'

const project = fileURLToPath(new URL('../../../../', import.meta.url))

/** Runs `bench/cluster/<topic>.ts`, which writes its samples to the file named by `CARILLON_SAMPLES`. */
function samplesOf(topic: string): readonly Sample[] {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-samples-'))
  try {
    const file = join(folder, 'samples.json')
    const args = ['node_modules/vitest/vitest.mjs', 'run', '--project', 'bench', `bench/cluster/${topic}.ts`]
    execFileSync(execPath, args, { cwd: project, env: { ...env, CARILLON_SAMPLES: file }, stdio: 'inherit' })
    return JSON.parse(readFileSync(file, 'utf8'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** The value of one run, as `record` in bench/cluster/support/measurements.ts saves it. */
type Sample = Required<Pick<BenchResult, 'name' | 'product' | 'value' | 'unit'>>

/** Runs a benchmark in a real cluster, and returns one result for each name and product that it recorded. */
export function sampled(topic: string): BenchResult[] {
  const samples = samplesOf(topic)
  const results = new Map<string, BenchResult>()
  for (const { name, product, unit } of samples) {
    const same = samples.filter(sample => sample.name === name && sample.product === product)
    results.set(`${name} ${product}`, { name, product, unit, ...summary(same.map(({ value }) => value)) })
  }
  return [...results.values()]
}

/** Returns the name and the version of a program in the cluster. */
export function versionOf(program: 'Kubernetes' | 'MetalLB'): string {
  const text =
    program === 'MetalLB'
      ? readFileSync(join(project, 'test/support/metallb-speaker/go.mod'), 'utf8')
      : execFileSync(join(env.KUBEBUILDER_ASSETS ?? '', 'kube-apiserver'), ['--version'], {
          encoding: 'utf8',
        })
  return `${program} ${/(?:go\.universe\.tf\/metallb|^Kubernetes) v(\S+)/.exec(text)?.[1]}`
}
