import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes')]

/**
 * Measures new connections, small packets and bulk throughput in a three-node cluster, with direct server return
 * (DSR) and with kube-proxy alone.
 *
 * Settings: `CARILLON_BENCH_RUNS` (10; downloads are short and get four times as many) and `CARILLON_BENCH_SERVICES` (500).
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('speed')
}
