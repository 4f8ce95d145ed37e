import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes')]

/**
 * Measures new connections, small packets and bulk throughput in a three-node cluster, with direct server return
 * (DSR) and with kube-proxy alone. Two Services of the same Pods take turns: 16 HTTP clients, 64 UDP flows with one
 * 64-byte echo in flight each, and 100 MB downloads. The client and the servers share the cores, which narrows any difference.
 *
 * Settings: `CARILLON_BENCH_RUNS` (10; downloads are short and get four times as many) and `CARILLON_BENCH_SERVICES` (500).
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('speed')
}
