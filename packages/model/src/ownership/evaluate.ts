import type { Assignment } from '../allocation/index.ts'
import type { BgpPools } from '../compile/bgp-pools.ts'
import type { EndpointIndex } from '../compile/endpoints.ts'
import type { NodeAddresses } from '../node-addresses.ts'
import type { Service } from '../resources/index.ts'
import type { HealthCheckFailures } from './bgp/health-check-failures.ts'
import { bgpIntent } from './bgp/intent.ts'
import type { Cluster } from './cluster.ts'
import { type Layer2Pools, layer2Intent } from './layer2/intent.ts'
import type { SubnetIndex } from './layer2/subnet-index.ts'
import type { ServiceRecord } from './record.ts'

/** The inputs that all Services share. */
export interface EvaluationInputs {
  readonly layer2Pools: Layer2Pools
  readonly bgpPools: BgpPools
  readonly endpoints: EndpointIndex
  readonly nodes: Cluster
  readonly subnets: SubnetIndex
  readonly healthFailures: HealthCheckFailures
  readonly nodeAddresses?: NodeAddresses
  readonly standalone: boolean
  readonly rules?: number
}

const unelected: Pick<ServiceRecord, 'elections' | 'owners'> = { elections: [], owners: [] }

/** Determines whether a Service can be announced, and by which advertisements. The record has no owners yet. */
export function evaluate(
  key: string,
  service: Service,
  assignment: Assignment,
  inputs: EvaluationInputs,
): ServiceRecord {
  const { state, addresses, pool } = assignment
  const { nodeAddresses, subnets } = inputs
  const [first, ...others] = state === 'assigned' ? addresses : []
  const ads = pool === undefined ? undefined : inputs.layer2Pools.of(pool)
  const bgpPool = pool === undefined ? undefined : inputs.bgpPools.of(pool)
  const pooled = ads !== undefined
  if (first === undefined)
    return { key, service, assignment, pooled, layer2: undefined, bgp: undefined, ...unelected }
  const endpoints = inputs.endpoints.of(key, inputs.standalone, inputs.rules)
  const areNodeAddresses = addresses.every(address => nodeAddresses?.has(address))
  const layer2 = ads?.length
    ? layer2Intent(
        service,
        [first, ...others],
        ads,
        endpoints,
        areNodeAddresses,
        subnets.containing(addresses),
      )
    : undefined
  const bgp =
    bgpPool &&
    inputs.healthFailures.applyTo(
      bgpIntent(service, addresses, bgpPool, endpoints, inputs.nodes, nodeAddresses),
      addresses,
    )
  return { key, service, assignment, pooled, layer2, bgp, ...unelected }
}
