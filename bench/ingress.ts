import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes'), 'Traefik 3.7.1']

/**
 * Follows docs/kubernetes/ingress.md in a three-node cluster. Counts the requests that fail in a node failure, ten rollouts and a
 * drain, and times a node failure with 50 Services.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5) for the case with 50 Services.
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('ingress')
}
