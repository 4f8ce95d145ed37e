import { play } from './play.ts'
import type { Fault, Scenario } from './scenario.ts'

/** Whether another part of the scenario depends on this one. */
function isNeeded(
  { singleOwner, provider, rankRoutes, attributes, faults }: Scenario,
  option: string,
): boolean {
  const dependents: Record<string, unknown> = {
    rankRoutes: singleOwner,
    embedded: provider,
    bgp: rankRoutes,
    peer: attributes?.peers,
    healthChecks: faults.some(({ kind }) => kind === 'unhealthy'),
  }
  return Boolean(dependents[option])
}

/** Scenarios that are one step simpler, with the largest steps first. */
function* simpler(scenario: Scenario): Generator<Scenario> {
  const { seed: _, leaseMs, primaries: __, faults, vips, nodes, ...options } = scenario
  const start = Math.min(...faults.map(({ at }) => at))
  const withFault = (fault: Fault, change: Partial<Fault>): Scenario => ({
    ...scenario,
    faults: faults.map(each => (each === fault ? { ...fault, ...change } : each)),
  })
  for (const fault of faults) yield { ...scenario, faults: faults.filter(other => other !== fault) }
  if (vips.length > 1) for (const vip of vips) yield { ...scenario, vips: [vip] }
  if (
    nodes > (leaseMs ? 3 : 2) &&
    !options.witness &&
    faults.every(({ node, other }) => node !== nodes && other !== nodes)
  )
    yield { ...scenario, nodes: nodes - 1 }
  for (const [option, value] of Object.entries(options))
    if (value !== undefined && value !== false && !isNeeded(scenario, option))
      yield { ...scenario, [option]: undefined }
  if (faults.length > 0 && start > 0)
    yield { ...scenario, faults: faults.map(fault => ({ ...fault, at: fault.at - start })) }
  for (const fault of faults)
    if (fault.ms > 4000) yield withFault(fault, { ms: Math.round(fault.ms / 2000) * 1000 })
}

/** Removes faults, nodes, VIPs and options for as long as the scenario still violates the invariant. */
export async function shrink(scenario: Scenario, invariant: string): Promise<Scenario> {
  for (const candidate of simpler(scenario)) {
    const { violations } = await play(candidate)
    if (violations.some(violation => violation.invariant === invariant)) return shrink(candidate, invariant)
  }
  return scenario
}
