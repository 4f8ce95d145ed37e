import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parse } from 'yaml'
import { snippets } from '../../../repository/docs/support/snippets.ts'
import { chartFolder } from '../../../support/api-server/chart.ts'
import { builtImages, KubernetesCluster } from '../../../support/cluster/cluster.ts'
import { ConnectingClient, type Connection } from '../../../support/cluster/connections.ts'
import { freezePods } from '../../../support/cluster/control-groups.ts'
import { eventually } from '../../../support/eventually.ts'
import { setUp } from '../../../support/lab/lab.ts'
import { backend } from './backend.ts'
import { traefikCertificate, traefikDeployment, traefikImage, traefikPermissions } from './traefik.ts'

/** The YAML of a section of the guide, with the addresses of the lab. */
const guide = (heading: string): string =>
  snippets('docs/kubernetes/ingress.md', heading, 'yaml').join().replaceAll('192.168.1.', '10.89.0.')

/** One Service for each traffic policy, with and without DSR. */
export const variants = ['Cluster, DSR', 'Local, DSR', 'Cluster', 'Local'] as const
export type Variant = (typeof variants)[number]

/** What the clients saw during one event. */
export interface Outcome {
  readonly requests: number
  readonly failed: number
  /** Milliseconds from the start of the event until the last failed request was opened. */
  readonly lastFailureMs: number
  /** When each failed request was opened, as `Date.now()`. */
  readonly failedAt: readonly number[]
  /** The number of failed requests for each error. */
  readonly errors: Readonly<Record<string, number>>
}

const rank = (node: string, address: string): string =>
  createHash('sha256').update(`${node}#${address}`).digest('hex')

/** IPs that are elected on n2, then n3, then n1. The same node thus owns the VIPs of both policies. */
const vips = Array.from({ length: 60 }, (_, i) => `10.89.0.${190 + i}`).filter(
  address => rank('n2', address) < rank('n3', address) && rank('n3', address) < rank('n1', address),
)

export const vipOf = (variant: Variant): string => vips[variants.indexOf(variant)] ?? ''

function serviceOf(name: string, address: string, variant: Variant): object {
  const service = parse(guide('Expose the Ingress controller'))
  const annotations = {
    ...service.metadata.annotations,
    'metallb.io/loadBalancerIPs': address,
    ...(!variant.endsWith('DSR') && { 'carillon.io/direct-return': 'false' }),
  }
  const externalTrafficPolicy = variant.startsWith('Local') ? 'Local' : 'Cluster'
  return { ...service, metadata: { name, annotations }, spec: { ...service.spec, externalTrafficPolicy } }
}

const serviceNames = ['ingress', 'ingress-local', 'ingress-plain', 'ingress-plain-local']

export const serviceNameOf = (variant: Variant): string => serviceNames[variants.indexOf(variant)] ?? ''

function outcomeOf(connections: readonly Connection[], since: number): Outcome {
  const failed = connections.filter(({ failure }) => failure !== undefined)
  const lastFailureMs = Math.max(0, ...failed.map(({ at }) => at - since))
  const errors: Record<string, number> = {}
  for (const { failure = '' } of failed) errors[failure] = (errors[failure] ?? 0) + 1
  return {
    requests: connections.length,
    failed: failed.length,
    failedAt: failed.map(({ at }) => at),
    lastFailureMs,
    errors,
  }
}

/** Three nodes that are set up as docs/kubernetes/ingress.md describes. Traefik starts on n2 and n3, and n3 is tainted. */
export class IngressCluster implements AsyncDisposable {
  readonly cluster: KubernetesCluster
  readonly #folder = mkdtempSync(join(tmpdir(), 'carillon-test-'))

  #isGraceful = true

  private constructor(cluster: KubernetesCluster) {
    this.cluster = cluster
  }

  static async start(): Promise<IngressCluster> {
    const images = [...builtImages(), await traefikImage()]
    const cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'], {
      monitorGracePeriod: '50s',
      images,
    })
    return setUp(new IngressCluster(cluster), self => self.#install())
  }

  async #install(): Promise<void> {
    const { cluster } = this
    await cluster.kubectl('taint', 'node', 'n3', 'dedicated=ingress:NoSchedule')
    await cluster.kubectl('cordon', 'n1')
    await cluster.apply(traefikCertificate(guide('Default certificate')))
    await cluster.apply(...traefikPermissions, this.#traefik(true), ...backend)
    await cluster.kubectl('wait', '--for=jsonpath={.status.replicas}=2', 'deployment/ingress')
    await cluster.kubectl('wait', '--for=condition=PodScheduled', 'pod', '--selector=app=ingress')
    await cluster.kubectl('uncordon', 'n1')
    await cluster.kubectl('create', 'namespace', 'metallb-system')
    const values = ['Install Carillon', 'Tainted Ingress nodes'].flatMap((heading, i) => {
      const file = join(this.#folder, `${i}.yaml`)
      writeFileSync(file, guide(heading))
      return ['--values', file]
    })
    await cluster.helm(
      'install',
      'carillon',
      chartFolder,
      '--namespace',
      'metallb-system',
      '--wait',
      ...values,
    )
    await cluster.apply(
      ...variants.map(variant => serviceOf(serviceNameOf(variant), vipOf(variant), variant)),
    )
    await this.settle()
  }

  #traefik(isGraceful: boolean): object {
    const headings = ['HTTP/3', 'Node failure', ...(isGraceful ? ['Rollouts and drains'] : [])]
    const args = headings.flatMap(heading => parse(guide(heading)))
    return traefikDeployment(args, parse(guide('Tainted Ingress nodes')).speaker.tolerations)
  }

  /** Adds Services of the Ingress controller until there are `total`. Returns the VIPs of all that have this variant. */
  async addServices(total: number, variant: Variant): Promise<readonly string[]> {
    const addresses = Array.from({ length: total - variants.length }, (_, i) => `10.89.0.${130 + i}`)
    await this.cluster.apply(...addresses.map((address, i) => serviceOf(`more-${i}`, address, variant)))
    return [vipOf(variant), ...addresses]
  }

  /** Waits until all Pods are ready, no node is in hold-down, and all requests of a second succeed. */
  async settle(addresses: readonly string[] = variants.map(vipOf)): Promise<void> {
    const path = 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'
    await eventually(
      'two replicas and three backends to be ready',
      () => this.cluster.kubectl('get', 'pods', '-o', path),
      states => states === Array(5).fill('True').join(' '),
    )
    await this.cluster.waitForHoldDown()
    await eventually(
      'all requests to succeed',
      () => this.observe([addresses], () => pause(1200)),
      ([outcome]) => outcome?.failed === 0,
    )
  }

  /** Runs one client for each list of VIPs during an event. Each client connects every 20 ms. */
  async observe(
    targets: readonly (readonly string[])[],
    event: () => Promise<unknown>,
  ): Promise<readonly Outcome[]> {
    const clients = await Promise.all(
      targets.map(addresses =>
        ConnectingClient.start(
          this.cluster.net,
          'client',
          addresses.map(address => `http://${address}/`),
        ),
      ),
    )
    await pause(1000)
    const since = Date.now()
    const failure = await event().then(
      () => undefined,
      (error: unknown) => ({ error }),
    )
    const connections = await Promise.all(clients.map(client => client.stop()))
    if (failure) throw failure.error
    return connections.map(all => outcomeOf(all, since))
  }

  /** `observe`, with one client for each variant. */
  async observeVariants(event: () => Promise<unknown>): Promise<Readonly<Record<Variant, Outcome>>> {
    const outcomes = await this.observe(
      variants.map(variant => [vipOf(variant)]),
      event,
    )
    return Object.fromEntries(variants.map((variant, i) => [variant, outcomes[i]])) as Record<
      Variant,
      Outcome
    >
  }

  /** Replaces both replicas with equal ones. */
  async restart(): Promise<void> {
    await this.cluster.kubectl('rollout', 'restart', 'deployment/ingress')
    await this.#untilReplaced()
  }

  /** Replaces both replicas. The new replicas have Traefik's default, and close their ports on SIGTERM. */
  async rollOut(): Promise<void> {
    if (!this.#isGraceful) return this.restart()
    await this.cluster.apply(this.#traefik(false))
    this.#isGraceful = false
    await this.#untilReplaced()
  }

  /** Drains the node that owns the VIP of the policy Local. */
  async drain(): Promise<void> {
    const node = await this.cluster.ownerOfService('ingress-local')
    await this.cluster.kubectl('drain', node, '--ignore-daemonsets', '--delete-emptydir-data')
    await this.#untilReplaced()
    await this.cluster.kubectl('uncordon', node)
  }

  async #untilReplaced(): Promise<void> {
    await this.cluster.kubectl('rollout', 'status', 'deployment/ingress', '--timeout=55s')
    // Polling with kubectl would take a sixth of the machine from the cluster.
    const terminating = 'jsonpath={range .items[?(@.metadata.deletionTimestamp)]}pod/{.metadata.name} {end}'
    const pods = await this.cluster.kubectl('get', 'pods', '--selector=app=ingress', '-o', terminating)
    const old = pods.split(' ').filter(Boolean)
    if (old.length > 0) await this.cluster.kubectl('wait', '--for=delete', '--timeout=55s', ...old)
    // The VIP may move to a new replica after kube-proxy's sync period.
    await pause(3000)
  }

  /**
   * Cuts a node off for five seconds. The caller reconnects it. Its Pods are frozen during the failover: all nodes share the cores
   * here, and a failed machine takes no CPU time from the survivors.
   */
  async fail(node: string): Promise<void> {
    const group = this.cluster.net.namespace(node)
    await this.cluster.cut(node, true)
    freezePods(group, true)
    await pause(3000)

    freezePods(group, false)
    await pause(2000)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    rmSync(this.#folder, { recursive: true })
  }
}
