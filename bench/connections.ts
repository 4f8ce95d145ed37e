import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes'), versionOf('MetalLB')]

/**
 * Measures the share of established connections that break in a three-node cluster when the node that announces
 * their IP fails. Compares Carillon's defaults, direct server return (DSR) and MetalLB.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5).
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('connections')
}
