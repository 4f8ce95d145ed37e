import { env } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { it } from 'vitest'
import { type ArpClaim, arpClaimsIn } from '../../test/support/cluster/arp-claims.ts'
import { KubernetesCluster } from '../../test/support/cluster/cluster.ts'
import { longestGapWhile } from '../../test/support/cluster/gaps.ts'
import { metallbSpeaker, rejoinMetallb, switchToMetallb } from '../../test/support/cluster/metallb.ts'
import { webServers, webService } from '../../test/support/cluster/objects.ts'
import { eventually } from '../../test/support/eventually.ts'
import { Capture } from '../../test/support/lab/capture.ts'
import { memoryOf } from '../../test/support/process-memory.ts'
import {
  addressOwnedBy,
  busyCores,
  install,
  nodesByMac,
  podsReady,
  record,
  runs,
  speakerProcess,
  waitForOwner,
} from './support/measurements.ts'

// For `npm run bench -- metallb`; bench/metallb.ts describes the method.
const stressSeconds = Number(env.CARILLON_BENCH_SECONDS || 60)
const workSeconds = 2 * stressSeconds
const workServices = 100

/** One product's speakers in the cluster. */
interface Speakers {
  readonly cluster: KubernetesCluster
  readonly product: string
  /** Speeds up the rejoin of a node between two runs. */
  readonly rejoin?: (cluster: KubernetesCluster) => Promise<void>
}

const urlOf = (address: string): string => `http://${address}/`

/** Waits until each node owns its IP. */
async function settle({ cluster, rejoin }: Speakers): Promise<void> {
  await Promise.all(
    cluster.nodes.map(node =>
      waitForOwner(cluster, addressOwnedBy(cluster, node), node, node === 'n1' ? undefined : rejoin),
    ),
  )
}

/** Cuts the link of a node, and records the downtime of its IP. */
async function linkCut(speakers: Speakers, node: string): Promise<void> {
  const { cluster, product } = speakers
  const url = urlOf(addressOwnedBy(cluster, node))
  await settle(speakers)
  const value = await longestGapWhile(cluster.net, [url], async () => {
    // The cut comes at a random phase of the probe timers.
    await pause(1000 + 1000 * Math.random())
    await cluster.cut(node, true)
    await pause(1500)
    await eventually(
      'the IP to fail over',
      () => cluster.net.exec('client', 'curl', ['--silent', '--noproxy', '*', '--max-time', '0.5', url]),
      ({ code }) => code === 0,
    )
  })
  await cluster.cut(node, false)
  record({ name: 'link cut: downtime', product, value, unit: 'ms' })
}

/** Drops a tenth of the gossip packets, UDP and TCP, that arrive at each node, until disposed. */
async function dropGossip(cluster: KubernetesCluster): Promise<AsyncDisposable> {
  const onAllNodes = async (commands: string): Promise<void> => {
    for (const node of cluster.nodes) {
      const { code, stderr } = await cluster.net.exec(node, 'nft', [commands])
      if (code !== 0) throw new Error(`nft on ${node}: ${stderr}`)
    }
  }
  const drop = 'numgen random mod 10 0 drop'
  await onAllNodes(`add table inet loss
add chain inet loss in { type filter hook input priority 0; }
add rule inet loss in meta l4proto { tcp, udp } th dport 7946 ${drop}
add rule inet loss in tcp sport 7946 ${drop}`)
  return { [Symbol.asyncDispose]: () => onAllNodes('delete table inet loss') }
}

/** Counts the bursts in a series of claims. A new owner repeats its gratuitous ARP, with pauses of up to about a second in MetalLB. */
const bursts = (claims: readonly ArpClaim[]): number =>
  claims.filter(({ at }, i) => at - (claims[i - 1]?.at ?? 0) > 3000).length

/** Records how often a node announces the IP of another, healthy node, with busy cores and packet loss. */
async function falseFailovers(speakers: Speakers): Promise<void> {
  const { cluster, product } = speakers
  const owners = new Map(cluster.nodes.map(node => [addressOwnedBy(cluster, node), node]))
  const addresses = [...owners.keys()]
  await settle(speakers)
  await using capture = await Capture.start(cluster.net, 'client', 'arp')
  await longestGapWhile(cluster.net, addresses.map(urlOf), async () => {
    await using _loss = await dropGossip(cluster)
    using _load = busyCores()
    await pause(1000 * stressSeconds)
  })
  await capture.stop()
  const nodes = await nodesByMac(cluster)
  const claims = await arpClaimsIn(capture, addresses)
  const foreign = claims.filter(({ address, mac }) => nodes.get(mac) !== owners.get(address))
  const total = addresses.reduce(
    (sum, ip) => sum + bursts(foreign.filter(({ address }) => address === ip)),
    0,
  )
  record({ name: 'false failovers', product, value: (60 * total) / stressSeconds, unit: '/min' })
}

/** Adds Services, and replaces one of them about every second. Then records the memory of each node's speaker. */
async function memoryAfterWork({ cluster, product }: Speakers): Promise<void> {
  const service = (i: number): object => webService(`work-${i}`, {}, { ipFamilyPolicy: 'SingleStack' })
  const remove = (...numbers: readonly number[]): Promise<string> =>
    cluster.kubectl('delete', 'service', '--wait=false', ...numbers.map(i => `work-${i}`))
  const all = Array.from({ length: workServices }, (_, i) => i)
  await cluster.apply(...all.map(service))
  const endsAt = performance.now() + 1000 * workSeconds
  let replaced = 0
  while (performance.now() < endsAt) {
    const due = pause(1000)
    await remove(replaced)
    await cluster.apply(service(workServices + replaced))
    replaced++
    await due
  }

  for (const node of cluster.nodes) {
    const memory = memoryOf(await speakerProcess(cluster, node))
    record({ name: 'speaker memory (RSS)', product, value: memory.rss, unit: 'MB' })
    record({ name: 'speaker memory (private)', product, value: memory.private, unit: 'MB' })
  }
  await remove(...all.map(i => replaced + i))
}

async function measure(speakers: Speakers): Promise<void> {
  // n1 is never cut: it runs the API server and the only backend.
  for (let i = 0; i < runs; i++) await linkCut(speakers, i % 2 === 0 ? 'n2' : 'n3')
  await falseFailovers(speakers)
}

it('measures layer 2 failover and false failovers of Carillon and MetalLB', {
  timeout: 3600_000,
}, async () => {
  // Compile before the cluster competes for the CPU.
  metallbSpeaker()
  await using cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'], {
    monitorGracePeriod: '50s',
  })
  const { template } = webServers.spec
  const onFirstNode = {
    ...template,
    spec: { ...template.spec, nodeSelector: { 'kubernetes.io/hostname': 'n1' } },
  }
  await cluster.apply({ ...webServers, spec: { ...webServers.spec, template: onFirstNode } })
  await install(cluster, '10.89.0.130-10.89.0.249')
  const services = cluster.nodes.map(node =>
    webService(
      `web-${node}`,
      { 'metallb.io/loadBalancerIPs': addressOwnedBy(cluster, node) },
      { ipFamilyPolicy: 'SingleStack' },
    ),
  )
  await cluster.apply(...services)
  await podsReady(cluster, 1)

  await measure({ cluster, product: 'Carillon' })
  await memoryAfterWork({ cluster, product: 'Carillon' })
  await switchToMetallb(cluster, 'default')
  await measure({ cluster, product: 'MetalLB', rejoin: rejoinMetallb })
  await memoryAfterWork({ cluster, product: 'MetalLB' })
  await switchToMetallb(cluster, 'tuned')
  await measure({ cluster, product: 'MetalLB tuned', rejoin: rejoinMetallb })
})
