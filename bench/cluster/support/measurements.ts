import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { env, execPath, stdout } from 'node:process'
import { fileURLToPath } from 'node:url'
import type { KubernetesCluster } from '../../../test/support/cluster/cluster.ts'
import { configuration } from '../../../test/support/cluster/objects.ts'
import { eventually } from '../../../test/support/eventually.ts'

const base = fileURLToPath(new URL('../../../deploy/kustomize/base', import.meta.url))

/** The number of runs per case. */
export const runs: number = Number(env.CARILLON_BENCH_RUNS || 5)

/** The value of one run. bench/support/cluster-samples.ts summarizes the samples that have the same name and product. */
export interface Sample {
  readonly name: string
  readonly product: string
  readonly value: number
  readonly unit: string
}

const samples: Sample[] = []

/** Prints a sample, and saves all samples to the file in CARILLON_SAMPLES. */
export function record(sample: Sample): void {
  samples.push(sample)
  const { name, product, value, unit } = sample
  stdout.write(
    `${new Date().toISOString().slice(11, 19)} ${product}, ${name}: ${Math.round(value)} ${unit}\n`,
  )
  if (env.CARILLON_SAMPLES) writeFileSync(env.CARILLON_SAMPLES, JSON.stringify(samples))
}

/** Keeps all CPU cores busy until disposed, or until this process is killed. */
export function busyCores(): Disposable {
  const loop = `while (process.ppid === ${process.pid}) for (let i = 0; i < 1e7; i++);`
  const burners = Array.from({ length: availableParallelism() }, () =>
    spawn(execPath, ['-e', loop], { stdio: 'ignore' }),
  )
  return { [Symbol.dispose]: () => burners.forEach(burner => void burner.kill('SIGKILL')) }
}

/** Installs Carillon with a layer 2 pool of these addresses. */
export async function install(cluster: KubernetesCluster, ...addresses: readonly string[]): Promise<void> {
  await cluster.kubectl('apply', '-k', base)
  const objects = [
    configuration('IPAddressPool', 'lan', { addresses }),
    configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
  ]
  await eventually('the webhooks to admit the pool', () => cluster.apply(...objects).catch(() => undefined))
}

/** Resolves when this many Pods of the default namespace are ready. */
export async function podsReady(cluster: KubernetesCluster, count: number): Promise<void> {
  const path = 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'
  const expected = Array(count).fill('True').join(' ')
  await eventually(
    `${count} Pods to be ready`,
    () => cluster.kubectl('get', 'pods', '-o', path),
    states => states === expected,
  )
}

/** Returns the node names by MAC address. */
export async function nodesByMac(cluster: KubernetesCluster): Promise<ReadonlyMap<string, string>> {
  const nodes = new Map<string, string>()
  for (const name of cluster.nodes) {
    const [link] = JSON.parse(await cluster.net.ipIn(name, '-j', 'link', 'show', 'eth0'))
    nodes.set(link.address, name)
  }
  return nodes
}

/** Returns the nodes that answer ARP requests for an IP. */
async function responders(cluster: KubernetesCluster, address: string): Promise<readonly string[]> {
  const nodes = await nodesByMac(cluster)
  const { stdout: output } = await cluster.net.exec('client', 'arping', ['-c', '2', '-I', 'eth0', address])
  return [...nodes].filter(([mac]) => output.toLowerCase().includes(mac)).map(([, node]) => node)
}

/** Returns the first IP from 10.89.0.`first` on that the layer 2 election of both Carillon and MetalLB gives to `node`. */
export function addressOwnedBy(cluster: KubernetesCluster, node: string, first = 130): string {
  for (let last = first; ; last++) {
    const address = `10.89.0.${last}`
    const hash = (name: string): string => createHash('sha256').update(`${name}#${address}`).digest('hex')
    if (cluster.nodes.every(other => hash(node) <= hash(other))) return address
  }
}

/** Resolves when `node` alone answers for the IP. `prompt` runs before each poll. */
export async function waitForOwner(
  cluster: KubernetesCluster,
  address: string,
  node: string,
  prompt?: (cluster: KubernetesCluster) => Promise<void>,
): Promise<void> {
  await eventually(
    `${node} to own ${address}`,
    async () => {
      await prompt?.(cluster)
      return responders(cluster, address)
    },
    found => found.join() === node,
  )
}

/** Returns the PID of a node's speaker, Carillon's or MetalLB's: the process that listens on the gossip port. */
export async function speakerProcess(cluster: KubernetesCluster, node: string): Promise<string> {
  const { stdout: sockets } = await cluster.net.exec(node, 'ss', ['-Hltnp', 'sport = :7946'])
  const pid = /pid=(\d+)/.exec(sockets)?.[1]
  if (pid === undefined) throw new Error(`no speaker runs on ${node}`)
  return pid
}
