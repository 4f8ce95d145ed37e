import { setTimeout as pause } from 'node:timers/promises'
import { ClusterLab } from './support/kubernetes/cluster-lab.ts'
import type { BenchResult } from './support/result.ts'
import { choice } from './support/settings.ts'

const services = 100
/** A phase has ended when the speaker has received nothing for this long. */
const quietMs = 3000

/**
 * Measures the load that one speaker puts on the test API server in a large cluster: at its start, and when a quarter of
 * the Nodes become unready. Every speaker reads the same, so a cluster's load is this times its size. `CARILLON_BENCH_NODES` selects
 * among the sizes.
 *
 * Nodes have 8 kB and speaker Pods 6 kB, padded with text that barely compresses.
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const size of choice('CARILLON_BENCH_NODES', ['1000', '5000']))
    results.push(...(await measure(Number(size))))
  return results
}

async function measure(nodes: number): Promise<readonly BenchResult[]> {
  await using lab = await ClusterLab.build()
  await lab.server(`nodes ${nodes}`)
  await lab.server(`services ${services}`)
  const results: BenchResult[] = []
  const add = (name: string, value: number, unit: string): void => {
    results.push({ name, product: `${nodes.toLocaleString('en')} nodes`, value, unit })
  }
  const received = async (): Promise<number> => {
    const path = '/sys/class/net/eth0/statistics/rx_bytes'
    return Number((await lab.segment.net.exec(lab.node.name, 'cat', [path])).stdout)
  }
  const phase = async (name: string, cause: () => unknown): Promise<{ readonly watches: number }> => {
    const before = await received()
    await cause()
    // TCP keep-alive and ARP do not count as activity.
    for (let last = Number.NEGATIVE_INFINITY, now = before; now - last > 2000; now = await received()) {
      last = now
      await pause(quietMs)
    }
    const reads = await lab.server<{ all: number; watches: number }>('reads')
    add(`${name}: read requests`, reads.all, '')
    add(`${name}: received`, ((await received()) - before) / 1e6, 'MB')
    return reads
  }
  const { watches } = await phase('start', () => lab.speaker(true))
  add('open watches', watches, '')
  // Within 30 s of the start, after which a speaker that reaches no peer lists the Pods again.
  await phase('rack lost', () => lab.server(`unready ${nodes / 4}`))
  return results
}
