import { Cluster } from './cluster.ts'

const vips = Array.from({ length: 20 }, (_, i) => `10.9.1.${i + 1}`)
/** By then, the grace period of restarted members has ended. */
const settleMs = 3000

/** Repeatedly cuts the power of a random quarter of `size` speakers. Returns the client's downtime for the worst of 20 VIPs in each run. */
export async function rackLossDowntimes(size: number, runs: number, seed = 1): Promise<number[]> {
  const cluster = new Cluster({ seed, nodes: size, vips, faults: [], gateway: true }, false)
  const { site, client } = cluster
  const isServed = (vip: string): boolean => {
    const node = site.nodes.get(client.cache.get(vip) ?? '')
    return node?.holds(vip) === true && node.machine.accepts(vip)
  }
  await cluster.form()
  const downtimesMs: number[] = []
  for (;;) {
    await site.until('all VIPs are served', 60_000, () => vips.every(isServed))
    const rack = new Set<string>()
    while (rack.size < Math.floor(size / 4) || rack.size === 0)
      rack.add(site.running[Math.floor(site.random() * size)] ?? '')
    for (const name of rack) site.crash(name)
    let ms = 0
    for (; !vips.every(isServed) && ms < 60_000; ms += 5) await site.run(5)
    if (downtimesMs.push(ms) === runs) return downtimesMs
    // A shorter outage would count as packet loss, and raise the suspicion timeouts.
    await site.run(700)
    await site.form([...rack], settleMs + 300 * site.random())
  }
}
