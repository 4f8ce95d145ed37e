import { playKubernetes } from './play.ts'
import type { KubernetesScenario } from './scenario.ts'

/** Scenarios that are one step simpler, with the largest steps first. */
function* simpler(scenario: KubernetesScenario): Generator<KubernetesScenario> {
  const { kubernetes: _, seed: __, nodes, services, faults, ...options } = scenario
  for (const i of faults.keys()) yield { ...scenario, faults: faults.toSpliced(i, 1) }
  if (services.length > 1)
    for (const i of services.keys()) yield { ...scenario, services: services.toSpliced(i, 1) }

  const usedNodes = [...faults.flatMap(({ node, to }) => [node, to]), ...services.flatMap(({ pods }) => pods)]
  if (!usedNodes.includes(nodes)) yield { ...scenario, nodes: nodes - 1 }
  for (const [option, value] of Object.entries(options)) if (value) yield { ...scenario, [option]: undefined }
  yield* withFewerPods(scenario)

  const start = Math.min(...faults.map(({ at }) => at))
  if (faults.length > 0 && start > 0)
    yield { ...scenario, faults: faults.map(fault => ({ ...fault, at: fault.at - start })) }
  for (const [i, fault] of faults.entries())
    if (fault.ms > 4000)
      yield { ...scenario, faults: faults.with(i, { ...fault, ms: Math.round(fault.ms / 2000) * 1000 }) }
}

function* withFewerPods(scenario: KubernetesScenario): Generator<KubernetesScenario> {
  for (const [i, service] of scenario.services.entries()) {
    if (service.pods.length === 1) continue
    for (const removed of service.pods.toReversed()) {
      const pods = service.pods.filter(pod => pod !== removed)
      yield { ...scenario, services: scenario.services.with(i, { ...service, pods }) }
    }
  }
}

/** Removes faults, Services, Pods, nodes and options while the scenario still violates the invariant. */
export async function shrink(scenario: KubernetesScenario, invariant: string): Promise<KubernetesScenario> {
  for (const candidate of simpler(scenario)) {
    const { violations } = await playKubernetes(candidate)
    if (violations.some(violation => violation.invariant === invariant)) return shrink(candidate, invariant)
  }
  return scenario
}
