import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes')]

/**
 * Measures how long new connections fail in a three-node cluster after a node's link is cut. A client opens a
 * connection every 20 ms with a 1 s timeout. The result is the time until the last failing connection was opened.
 * Each node has a Pod, and each cut follows the return of the previous node by seconds. Without Pod failover, Kubernetes
 * waits for its default grace period of 50 s.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5), `_SERVICES` in the large case (50), `_PROXY_MODE` (iptables), `_POLICY`
 * (Cluster), and `_REJOINS`, the number of additional runs in which a node rejoins after 5 to 90 s (0).
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('clients')
}
