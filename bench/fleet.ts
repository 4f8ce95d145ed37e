import { env, stderr } from 'node:process'
import { Fleet } from './support/fleet.ts'
import { type FleetProduct, fleetProducts } from './support/fleet-products.ts'
import { scenarios, start } from './support/fleet-scenarios.ts'
import type { BenchResult } from './support/result.ts'
import { choice } from './support/settings.ts'

/** Debian packages that Carillon is compared with. */
export const peers = ['serf']

type Scenario = keyof typeof scenarios

/** The scenarios for each number of hosts. */
const plan: Readonly<Record<string, readonly Scenario[]>> = {
  2: ['loss'],
  3: ['owner'],
  20: ['owner', 'loss', 'idle'],
  40: ['rack'],
  100: ['busy', 'rack'],
}

/**
 * Runs `carillon run` with 20 VIPs, and then serf, on up to 100 hosts that share this machine's cores. A client
 * pings each VIP every 10 ms.
 *
 * Settings: the comma-separated filters `CARILLON_BENCH_NODES`, `_SPEAKERS` and `_PARTS`;
 * `CARILLON_BENCH_RUNS` for the part `owner` (10), and `CARILLON_BENCH_MINUTES` for the part `loss` (2). `CARILLON_BASELINE` names
 * the `bin/carillon.js` of another build to compare with.
 */
export async function run(): Promise<BenchResult[]> {
  const parts = choice('CARILLON_BENCH_PARTS', Object.keys(scenarios))
  const missing = (env.CARILLON_MISSING ?? '').split(',')
  const wanted = choice(
    'CARILLON_BENCH_SPEAKERS',
    fleetProducts.map(({ name }) => name),
  )
  const products = fleetProducts.filter(({ name }) => wanted.includes(name) && !missing.includes(name))
  const results: BenchResult[] = []
  for (const size of choice('CARILLON_BENCH_NODES', Object.keys(plan))) {
    const names = plan[size]?.filter(name => parts.includes(name)) ?? []
    for (const product of names.length > 0 ? products : [])
      for (const result of await measure(product, Number(size), names))
        results.push({ ...result, name: `${size} hosts, ${result.name}`, product: product.name })
  }
  return results
}

async function measure(
  product: FleetProduct,
  size: number,
  names: readonly Scenario[],
): Promise<readonly BenchResult[]> {
  await using fleet = await Fleet.build(product, size)
  const results: BenchResult[] = []
  for (const scenario of [start, ...names.map(name => scenarios[name])]) {
    const measured = await scenario(fleet)
    // The whole benchmark takes long, so report progress.
    for (const { name, value, unit } of measured)
      stderr.write(`${product.name}, ${size} hosts, ${name}: ${Number(value.toPrecision(3))} ${unit}\n`)
    results.push(...measured)
  }
  return results
}
