import { locate } from '@carillon/core/unstable'
import {
  type Allocation,
  Allocator,
  describePlan,
  type PlanDocument,
  Planner,
  type Service,
  type Snapshot,
} from '@carillon/model'
import {
  automaticPoolsOf,
  type Examined,
  examine,
  lostAddresses,
  prefixesInUse,
  serviceKey,
} from '@carillon/model/unstable'
import { canonicalAddress } from '@carillon/runtime'
import { byName, definedFields } from '@carillon/runtime/unstable'
import type { PlanOptions } from '../command-line/flags/plan.ts'
import type { Printer } from '../terminal.ts'
import { readManifests } from './manifests.ts'
import { missingKinds, showPlan } from './plan-table.ts'
import { problemLines } from './problems.ts'

/** Inputs of a plan besides the snapshot. */
interface PlanChoices extends Pick<PlanOptions, 'alive' | 'standalone' | 'lbClass' | 'ignoreExcludeLb'> {
  /** Plans as if the speakers ran with `--spread`. */
  readonly spread?: boolean
  /** Includes per-node reasons only for Services that no node announces. */
  readonly brief?: boolean
}

/** Computes the plan for a snapshot. `examined` must come from the same snapshot. Pure. */
export function planOf(
  snapshot: Snapshot,
  { alive, standalone, lbClass, ignoreExcludeLb, spread = false, brief = false }: PlanChoices,
  examined: Examined = examine(snapshot, alive),
): PlanDocument {
  const { config, problems, nodeAddresses } = examined
  const { services, namespaces, nodes, endpointSlices } = snapshot
  const allocator = new Allocator({ standalone, ...definedFields({ loadBalancerClass: lbClass }) })
  const allocation = allocator.update({
    services,
    namespaces,
    config,
    nodeAddresses,
    prefixes: prefixesInUse(config.pools, services),
    ...(standalone && { automaticPools: automaticPoolsOf(snapshot.pools) }),
  })
  // Manifests in Git have no EndpointSlices. In that case, assume ready endpoints, as in standalone mode.
  const assumeEndpoints = !standalone && endpointSlices.length === 0
  const names = new Set(nodes.map(({ metadata }) => metadata.name))
  // If the manifests have Nodes, a host without a Node object announces nothing, as in a cluster.
  const aliveNodes = assumeEndpoints && names.size > 0 ? alive?.filter(name => names.has(name)) : alive
  const inputs = {
    snapshot,
    config,
    allocation,
    alive: aliveNodes && new Set(aliveNodes),
    standalone: standalone || assumeEndpoints,
    ignoreExcludeLb,
    nodeAddresses,
    spread,
  }
  const document = describePlan(new Planner().update(inputs), problems, { brief })
  const lost = lostBy(allocation, services)
  return lost.length === 0 ? document : { ...document, lost }
}

/** The IPs in `status.loadBalancer` that Services would lose, sorted by namespace and name. */
function lostBy(
  { services: assignments }: Allocation,
  services: readonly Service[],
): NonNullable<PlanDocument['lost']> {
  const planned = (service: Service): readonly string[] =>
    assignments.get(serviceKey(service))?.addresses ?? []
  // Services of another class belong to another load balancer and keep their IPs.
  const keeps = (address: string, service: Service): boolean =>
    planned(service).includes(address) || assignments.get(serviceKey(service))?.publish === 'asIs'
  const lost = lostAddresses(services, keeps)
  return lost
    .toSorted((a, b) => byName(a.service.metadata, b.service.metadata))
    .map(({ service, addresses }) => {
      const name = serviceKey(service)
      const had = new Set(service.status.loadBalancer.ingress.map(({ ip }) => canonicalAddress(ip)))
      const gained = planned(service).filter(address => !had.has(address))
      const message = `${name} loses ${addresses.join(', ')}, which clients and DNS may use, and gets ${gained.join(', ') || 'no other address'}`
      return { service: name, addresses, message }
    })
}

/** `carillon plan`: 1 if the configuration has errors, else 0, also with pending Services. */
export async function plan(options: PlanOptions, terminal: Printer): Promise<number> {
  const { snapshot, files } = await readManifests(options, terminal)
  const planned = planOf(snapshot, { ...options, brief: !options.json })
  const problems = locate(planned.problems, files)
  if (options.json) terminal.json({ ...planned, problems })
  else {
    const lines = problemLines(problems, terminal, files)
    if (lines.length > 0) terminal.warn(lines)
    showPlan(planned, terminal, missingKinds(snapshot, options))
  }
  return problems.some(({ severity }) => severity === 'error') ? 1 : 0
}
