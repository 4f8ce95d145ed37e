import type { EndpointSlice, Plan, Service, ServicePlan, Snapshot } from '@carillon/model'
import { chosenEndpoints, SegmentIndex, serviceKey, serviceOf } from '@carillon/model/unstable'
import { type VipVerdict, verdictSeverity } from './vip-verdict.ts'

/** Why clients may not reach a Kubernetes Service, although its VIP is announced. */
export type ServiceMistake = Pick<VipVerdict, 'message' | 'advice'> &
  (
    | { readonly state: 'down' | 'degraded'; readonly cause: 'noEndpoints' | 'unknownTargetPort' }
    // The Service may work all the same.
    | { readonly state: 'hint'; readonly cause: 'outsideSubnets' }
  )

const noEndpoints: ServiceMistake = {
  cause: 'noEndpoints',
  state: 'down',
  message: 'the Service has no ready endpoint; only another Service on its IP has',
  advice: 'check its selector, and the readiness of its Pods',
}

/** A router may have an on-link route to the VIP's subnet. */
const outsideSubnets: ServiceMistake = {
  cause: 'outsideSubnets',
  state: 'hint',
  message:
    'no node is in the subnet of the IP, so ARP and NDP work only if the router has an on-link route to it',
  advice: "use a pool in the nodes' subnet, or announce the pool by BGP",
}

/** Kubernetes omits a port from the EndpointSlices if no container has the name. */
function unknownTargetPort({ spec }: Service, slices: readonly EndpointSlice[]): ServiceMistake | undefined {
  const resolved = slices.flatMap(({ ports = [] }) => ports)
  const missing = spec.ports.filter(
    ({ name, protocol, targetPortName }) =>
      targetPortName !== undefined &&
      !resolved.some(port => port.name === name && port.protocol === protocol),
  )
  const [first] = missing
  if (!first) return undefined
  return {
    cause: 'unknownTargetPort',
    state: missing.length === spec.ports.length ? 'down' : 'degraded',
    message: `port ${first.port} has the targetPort "${first.targetPortName}", but no Pod of the Service has a container port with that name`,
    advice: 'correct the name, or use the port number',
  }
}

/** The subnets of the live nodes. Undefined if some speaker does not publish its subnets. */
export function subnetsIn({ nodes }: Plan): SegmentIndex | undefined {
  const subnets = new Set<string>()
  for (const { alive, inability } of nodes.values()) {
    if (!alive) continue
    if (!inability?.subnets) return undefined
    // A subnet whose link is down is missing from `subnets`.
    for (const subnet of [...inability.subnets, ...(inability.lost ?? [])]) subnets.add(subnet)
  }
  return new SegmentIndex(subnets)
}

function slicesByService({
  endpointSlices,
}: Snapshot): ReadonlyMap<string | undefined, readonly EndpointSlice[]> {
  const byService = new Map<string | undefined, EndpointSlice[]>()
  for (const slice of endpointSlices) {
    const key = serviceOf(slice)
    byService.set(key, [...(byService.get(key) ?? []), slice])
  }
  return byService
}

/** The common mistakes in Kubernetes Services, by `namespace/name`. A VIP that no node announces has a verdict of its own. */
export function findServiceMistakes(plan: Plan, snapshot: Snapshot): ReadonlyMap<string, ServiceMistake> {
  const slices = slicesByService(snapshot)
  const subnets = subnetsIn(plan)
  const hasEndpoints = (key: string): boolean =>
    chosenEndpoints(slices.get(key)?.flatMap(({ endpoints }) => endpoints) ?? []).length > 0

  function mistakeOf(
    service: Service,
    { key, addresses, protocols }: ServicePlan,
  ): ServiceMistake | undefined {
    if (!hasEndpoints(key)) {
      const sharers = addresses.flatMap(address => plan.addresses.get(address)?.services ?? [])
      return sharers.some(hasEndpoints) ? noEndpoints : undefined
    }

    const unknownPort = unknownTargetPort(service, slices.get(key) ?? [])
    if (unknownPort || !subnets || protocols.includes('bgp')) return unknownPort

    const isOutside = (address: string): boolean =>
      plan.addresses.get(address)?.node !== undefined && subnets.containing(address).length === 0
    return addresses.some(isOutside) ? outsideSubnets : undefined
  }

  const mistakes = new Map<string, ServiceMistake>()
  for (const service of snapshot.services) {
    const planned = plan.services.get(serviceKey(service))
    const mistake = planned?.state === 'assigned' && mistakeOf(service, planned)
    if (mistake) mistakes.set(planned.key, mistake)
  }
  return mistakes
}

/** The verdict of a Service whose mistake is worse than the verdict of its VIP. Otherwise undefined. */
export function mistakeVerdict(
  mistake: ServiceMistake | undefined,
  ofVip: VipVerdict,
): VipVerdict | undefined {
  if (!mistake || mistake.state === 'hint') return undefined
  if (verdictSeverity[ofVip.state] >= verdictSeverity[mistake.state]) return undefined
  return { ...mistake, nodes: mistake.state === 'down' ? [] : ofVip.nodes }
}
