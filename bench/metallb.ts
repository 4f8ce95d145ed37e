import { sampled, versionOf } from './support/cluster-samples.ts'
import type { BenchResult } from './support/result.ts'

/** Programs under test that are not Debian packages. */
export const versions: readonly string[] = [versionOf('Kubernetes'), versionOf('MetalLB')]

/**
 * Compares layer 2 failover in one three-node cluster: first Carillon, then MetalLB's speakers with default and
 * with tuned memberlist timers. Each node owns one IP. The only backend runs on a node that never fails, so
 * Pod failover plays no part.
 *
 * - Downtime: the longest time without a response after the owner's link is cut. A client sends a request every 25 ms.
 * - False failovers: announcements of a healthy node's IP by another node, with busy cores and 10 % gossip loss.
 * - Memory: after those runs, and after twice as long with 100 Services, of which one is replaced about every second.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5), and `CARILLON_BENCH_SECONDS` for the false failovers (60).
 */
export async function run(): Promise<BenchResult[]> {
  return sampled('metallb')
}
