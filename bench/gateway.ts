import { stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../test/support/eventually.ts'
import { type GatewayFault, GatewayLab, gatewayFaults } from '../test/support/lab/gateway-lab.ts'
import type { UdpProbes } from '../test/support/lab/udp-probes.ts'
import type { BenchResult } from './support/result.ts'
import { choice, count } from './support/settings.ts'
import { summary } from './support/statistics.ts'

/** Debian packages that Carillon is compared with. */
export const peers = ['keepalived']

const products = ['Carillon', 'keepalived'] as const
type Product = (typeof products)[number]

const faultLabels: Readonly<Record<GatewayFault, string>> = {
  hang: 'hang',
  kill: 'kill -9',
  lan: 'dead LAN port',
  wan: 'dead WAN port',
}

/** Steady traffic before the fault. It outlasts the announcements of the start. */
const warmUpMs = 7000
/** A round ends this long after its fault, which cuts off any remaining outage. */
const roundMs = 20_000
/** When new clients start, after the fault: before any takeover, between the two products' takeovers, and after both. */
const newClientDelaysMs = [0, 1200, 5000]

interface Scenario {
  readonly family: 4 | 6
  readonly fault: GatewayFault
  /** Whether the router loses its neighbour entries whenever a new client starts. */
  readonly flushesRouter: boolean
}

interface Round {
  readonly outageMs: number
  /** The wait of each new client for its first reply. */
  readonly waitsMs: readonly number[]
  /** The holders of the VIPs at the end, and whether traffic passed. */
  readonly end: string
}

/**
 * Measures a fault of the owner in the firewall pair of the keepalived guide, with NAT and one public IP. Both products
 * have their default settings, and run at the same time.
 *
 * Every client opens a UDP flow through the pair every 20 ms. The outage of the existing client is the total time in
 * which it got no reply within 100 ms. A new client has no neighbour entry, and its figure is the wait for its first
 * reply; a round reports the longest wait of its three new clients. After a hang or a kill, the old owner's kernel can
 * still answer for the public VIP, so these faults have a second round in which the router also loses its entry.
 *
 * Settings: `CARILLON_BENCH_RUNS` per combination (2), and the comma-separated lists `CARILLON_BENCH_FAULTS`
 * (hang,kill,lan,wan) and `_FAMILIES` (4,6).
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const scenario of scenarios()) {
    const rounds: Record<Product, Round[]> = { Carillon: [], keepalived: [] }
    for (let i = 0; i < count('CARILLON_BENCH_RUNS', 2); i++) {
      const concurrent = products.map(async product => rounds[product].push(await measure(product, scenario)))
      // If one lab fails, the other must still remove its hosts.
      await Promise.allSettled(concurrent)
      await Promise.all(concurrent)
    }
    for (const product of products) results.push(...resultsOf(product, scenario, rounds[product]))
  }
  return results
}

function scenarios(): readonly Scenario[] {
  const all: Scenario[] = []
  for (const family of choice('CARILLON_BENCH_FAMILIES', ['4', '6']).map(Number) as readonly (4 | 6)[]) {
    for (const fault of choice('CARILLON_BENCH_FAULTS', gatewayFaults)) {
      all.push({ family, fault, flushesRouter: false })
      if (fault === 'hang' || fault === 'kill') all.push({ family, fault, flushesRouter: true })
    }
  }
  return all
}

const labelOf = ({ family, fault, flushesRouter }: Scenario): string =>
  `${faultLabels[fault]}, IPv${family}${flushesRouter ? ', router without an entry' : ''}`

async function measure(product: Product, scenario: Scenario): Promise<Round> {
  await using lab = await GatewayLab.build({ product, family: scenario.family })
  const existing = await lab.addClient('client')
  const newClients: { readonly probes: UdpProbes; readonly delayMs: number }[] = []
  for (const delayMs of newClientDelaysMs)
    newClients.push({ probes: await lab.addClient(`new-${delayMs}`), delayMs })

  existing.start()
  await eventually(`traffic through ${product}`, () => existing.firstReplyAt(0), { withinMs: 30_000 })
  // The random part spreads the faults over keepalived's advertisement interval.
  await pause(warmUpMs + 1000 * Math.random())
  await lab.waitForOwner('fw-a')

  const faultAt = Date.now()
  const endAt = faultAt + roundMs
  await lab.inject(scenario.fault, 'fw-a')
  const waitsMs = await Promise.all(
    newClients.map(async ({ probes, delayMs }) => {
      await pause(delayMs)
      if (scenario.flushesRouter) await lab.net.ipIn('router', 'neighbour', 'flush', 'dev', 'eth0')
      const startedAt = Date.now()
      probes.start()
      await pause(endAt - startedAt)
      return (probes.firstReplyAt(0) ?? endAt) - startedAt
    }),
  )

  const { lan, wan } = await lab.holders()
  const outageMs = await existing.outageMs(faultAt, endAt)
  const isDown = existing.between(endAt - 1000, endAt).every(({ repliedAt }) => repliedAt === undefined)
  const end = `LAN VIP on [${lan}], public VIP on [${wan}]${isDown ? ', still down' : ''}`
  stderr.write(
    `${labelOf(scenario)}, ${product}: outage ${outageMs} ms, waits ${waitsMs.join(' ')} ms, ${end}\n`,
  )
  return { outageMs, waitsMs, end }
}

function resultsOf(product: Product, scenario: Scenario, rounds: readonly Round[]): readonly BenchResult[] {
  const newClient = {
    name: `${labelOf(scenario)}: new client`,
    product,
    ...summary(rounds.map(({ waitsMs }) => Math.max(...waitsMs))),
    unit: 'ms',
  }
  // The flush also interrupts the existing client, so that round does not measure the outage of the fault alone.
  if (scenario.flushesRouter) return [newClient]

  const existingClient = {
    name: `${labelOf(scenario)}: existing client`,
    product,
    ...summary(rounds.map(({ outageMs }) => outageMs)),
    unit: 'ms',
    note: [...new Set(rounds.map(({ end }) => end))].join('; '),
  }
  return [existingClient, newClient]
}
