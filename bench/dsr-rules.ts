import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { LabNet } from '@carillon/cli/unstable'
import { encodeMessage } from '@carillon/core/unstable'
import { DirectReturn } from '@carillon/host/direct-return'
import {
  Allocator,
  ConfigParser,
  collect,
  parseResource,
  plan,
  type Resource,
  type Snapshot,
} from '@carillon/model'
import { encodeNodeMetadata } from '@carillon/model/unstable'
import { type Membership, silentLogger, systemClock } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import type { BenchResult } from './support/result.ts'
import { summary } from './support/statistics.ts'

const services = 500
const ports = [80, 443]
const runs = 10

interface Tables {
  of(weights: ReadonlyMap<string, number>): { readonly owned: ReadonlyMap<string, bigint> }
}
const { BucketTables } = (await import(
  fileURLToPath(new URL('../../../packages/host/dist/direct-return/buckets/bucket-table.js', import.meta.url))
)) as { BucketTables: new () => Tables }

const range = (count: number): readonly number[] => Array.from({ length: count }, (_, i) => i)
const addressAt = (network: number, i: number): string => `10.${network}.${i >> 8}.${i & 255}`
const parsed = (object: object): Resource => parseResource(object)?.resource as Resource
const metalLb = (kind: string, spec: object): Resource =>
  parsed({ apiVersion: 'metallb.io/v1beta1', kind, metadata: { name: 'lan' }, spec })

const serviceAt = (i: number): Resource =>
  parsed({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `s${i}`, annotations: { 'metallb.io/loadBalancerIPs': addressAt(50, i) } },
    spec: { type: 'LoadBalancer', ports: ports.map(port => ({ name: `p${port}`, port })) },
  })

const sliceAt = (i: number, nodes: readonly string[]): Resource =>
  parsed({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: `s${i}`, labels: { 'kubernetes.io/service-name': `s${i}` } },
    addressType: 'IPv4',
    endpoints: nodes.map((nodeName, pod) => ({ addresses: [addressAt(100, i * 64 + pod)], nodeName })),
  })

/** The CPU time in milliseconds of this process and of nft, and the peak memory of nft in MB. */
interface Cost {
  cpuMs: number
  megabytes: number
}

/** Measures the first node of a cluster. Its nftables are real, and its peers are simulated. */
async function measure(pods: number, nodeCount: number): Promise<BenchResult[]> {
  await using net = new LabNet('bench-dsr')
  await net.host('node')
  for (const device of ['carillon1', 'carillon2', 'carillon3'])
    await net.ipIn('node', 'link', 'add', device, 'type', 'bridge')
  const nodes = range(nodeCount).map(i => `n${i}`)
  // Scatters the Pods, so that few Services share a bucket table.
  const nodeOf = (service: number, pod: number): string =>
    `n${((Math.imul(service * 64 + pod + 1, 0x9e3779b1) ** 2 / 2 ** 40) % nodeCount) | 0}`
  const placements = range(services).map(i => range(pods).map(pod => nodeOf(i, pod)))
  const slices = placements.map((placement, i) => sliceAt(i, placement))
  const others = [
    metalLb('IPAddressPool', { addresses: ['10.50.0.0/16'] }),
    metalLb('L2Advertisement', {}),
    ...range(services).map(serviceAt),
  ]
  let snapshot: Snapshot = collect([...others, ...slices], [])
  const { config } = new ConfigParser().parse(snapshot)
  const allocation = new Allocator({ standalone: true }).update({ ...snapshot, config })
  const inputs = { config, allocation, alive: new Set(nodes), standalone: true, ignoreExcludeLb: false }
  const planned = plan({ ...inputs, snapshot })

  let deliver = (_: Uint8Array): void => {}
  const meta = encodeNodeMetadata({ knows: '', unable: {}, without: {}, direct: true })
  const membership: Membership = {
    events: new EventEmitter(),
    members: () => nodes.map(name => ({ name, address: '', liveness: 'alive', meta })),
    alive: () => inputs.alive,
    standing: () => 'confirmed',
    send: async () => true,
    receive: handle => {
      deliver = handle
    },
  }
  const tables = new BucketTables()
  /** The messages in which the peers claim the buckets that they own. */
  const claimsFor = (indexes: readonly number[], complete: boolean): readonly Uint8Array[] => {
    const owned = indexes.map(i => {
      const placement = placements[i] ?? []
      return tables.of(new Map(placement.map(node => [node, placement.filter(one => one === node).length])))
        .owned
    })
    return nodes.slice(1).flatMap(node => {
      const buckets = indexes.flatMap((i, at) => {
        const hex = owned[at]?.get(node)?.toString(16)
        return hex === undefined ? [] : ports.map(port => [`${addressAt(50, i)} tcp ${port}`, hex])
      })
      const claims = { node, complete, ready: true, unroutable: [], buckets: Object.fromEntries(buckets) }
      return complete || buckets.length > 0 ? [encodeMessage({ says: 'claims', ...claims })] : []
    })
  }

  let cost: Cost = { cpuMs: 0, megabytes: 0 }
  const load = async (input: string): Promise<string> => {
    const child = net.spawn('node', '/usr/bin/time', ['-f', '%U %S %M', 'nft', '-f', '-'], { stdio: 'pipe' })
    child.stdin?.end(input)
    const [stdout, stderr] = await Promise.all([
      child.stdout?.toArray(),
      child.stderr?.toArray(),
      once(child, 'close'),
    ])
    if (child.exitCode !== 0) throw new Error(`nft failed: ${stderr?.join('')}`)
    const [user = 0, system = 0, kilobytes = 0] = String(stderr?.join('')).split(' ').map(Number)
    cost.cpuMs += (user + system) * 1000
    cost.megabytes = Math.max(cost.megabytes, kilobytes / 1024)
    return stdout?.join('') ?? ''
  }
  using direct = new DirectReturn({
    node: 'n0',
    which: 'all',
    clock: systemClock,
    log: silentLogger,
    snapshot: () => snapshot,
    nodes: () => new Map(nodes.map((name, i) => [name, addressAt(1, i + 1)])),
    speakers: () => new Map(nodes.map(name => [name, true])),
    links: { current: () => [], async [Symbol.asyncDispose]() {} },
    openTunnel: async () => ({ async set() {}, async [Symbol.asyncDispose]() {} }),
    load,
    cluster: {
      membership,
      inspector: () => ({
        scan: async () => {},
        reaches: async () => true,
        canReply: async () => true,
        hasDefaultRoute: () => true,
        withoutRoute: async () => [],
        async [Symbol.asyncDispose]() {},
      }),
    },
  })
  const costOf = async (change: () => void): Promise<Cost> => {
    // The garbage and the compilation of the set-up are not part of the update.
    globalThis.gc?.()
    await pause(200)
    cost = { cpuMs: 0, megabytes: 0 }
    const before = process.cpuUsage()
    change()
    await direct.update(planned)
    const { user, system } = process.cpuUsage(before)
    const because = direct.status().find(entry => entry.because !== undefined)?.because
    if (because !== undefined) throw new Error(because)
    return { cpuMs: cost.cpuMs + (user + system) / 1000, megabytes: cost.megabytes }
  }

  const complete = claimsFor(range(services), true)
  const first = await costOf(() => complete.forEach(deliver))
  // The first conntrack scan follows after a second.
  await pause(2000)
  await direct.update()
  const [changes, drains]: [Cost[], Cost[]] = [[], []]
  for (const i of range(runs)) {
    placements[i] = [...(placements[i] ?? []), nodeOf(i, pods)]
    slices[i] = sliceAt(i, placements[i])
    const [next, withdrawals] = [collect([...others, ...slices], []), claimsFor([i], false)]
    changes.push(
      await costOf(() => {
        snapshot = next
      }),
    )
    drains.push(await costOf(() => withdrawals.forEach(deliver)))
  }
  const product = `${pods} Pods, ${nodeCount} nodes`
  const results = (name: string, costs: readonly Cost[]): BenchResult[] => [
    { name: `${name}: CPU`, product, unit: 'ms', ...summary(costs.map(({ cpuMs }) => cpuMs)) },
    { name: `${name}: memory`, product, unit: 'MB', ...summary(costs.map(({ megabytes }) => megabytes)) },
  ]
  return [
    ...results('first load', [first]),
    ...results('one Pod added', changes),
    ...results('detours removed', drains),
  ]
}

/**
 * Measures what it costs one node to update the DSR rules of 500 Services with two ports each. Its peers are simulated. CPU is
 * that of the DSR code, nft and the kernel; memory is the peak RSS of nft.
 */
export async function run(): Promise<BenchResult[]> {
  return [...(await measure(3, 10)), ...(await measure(30, 100))]
}
