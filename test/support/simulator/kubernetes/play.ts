import type { Client } from '../site/client.ts'
import type { Violation } from '../trace.ts'
import { Cluster } from './cluster.ts'
import { ControlPlane } from './control-plane.ts'
import { schedule } from './faults.ts'
import { Fitness } from './fitness.ts'
import { Judge } from './judge.ts'
import type { KubernetesNode } from './node.ts'
import { type KubernetesScenario, type Service, vipOf } from './scenario.ts'
import { startSpeaker } from './speaker.ts'

const sampleMs = 500

/** The run continues this long after the last fault. */
const aftermathMs = 15_000

export interface KubernetesRun {
  readonly violations: readonly Violation[]
  readonly timeline: readonly string[]
}

/** The nodes that get a new client's requests: the router's next hops, or the nodes that answer ARP. */
function receiversOf(
  service: Service,
  { nodes, router }: Cluster,
  client: Client,
): readonly KubernetesNode[] {
  const vip = vipOf(service)
  if (service.bgp)
    return nodes.filter(({ host }) => router?.nextHops(vip).some(({ peer }) => peer === host.address))
  const claimants = client.claimants(vip, sampleMs)
  return nodes.filter(({ name }) => claimants.includes(name))
}

/** Runs a scenario, and judges it at the client. */
export async function playKubernetes(scenario: KubernetesScenario, hasLogs = false): Promise<KubernetesRun> {
  const { services, faults } = scenario
  const cluster: Cluster = new Cluster(scenario, environment => startSpeaker(cluster, environment), hasLogs)
  const { site, trace } = cluster
  const controlPlane = new ControlPlane(cluster)
  const client = site.addClient(services.filter(({ bgp }) => !bgp).map(vipOf))
  const fitness = new Fitness(cluster)
  const judges = services.map(service => new Judge(cluster, fitness, service))

  function sample(): void {
    controlPlane.reconcile()
    fitness.update()
    for (const judge of judges) judge.sample(receiversOf(judge.service, cluster, client))
    // Only the replies to the next requests matter, and `claimants` would search the whole history.
    client.claims.length = 0
    client.resolve()
  }

  site.clock.after(cluster.formedAt - sampleMs, () => client.resolve())
  await site.form([...site.nodes.keys()], cluster.formedAt)
  sample()
  for (const fault of faults) schedule(cluster, fault, () => controlPlane.reconcile())
  const lastEnd = Math.max(0, ...faults.map(({ at, ms, withoutRoutesMs = 0 }) => at + ms + withoutRoutesMs))
  await site.run(lastEnd + aftermathMs, sample, sampleMs)
  return { violations: trace.violations, timeline: trace.lines }
}
