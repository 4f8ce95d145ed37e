import { type Service, type Snapshot, serviceKey } from '@carillon/model'
import { serviceOf } from '@carillon/model/unstable'
import { isRecord } from '@carillon/runtime/unstable'
import { type Client, resourceTypes } from '../client/index.ts'

export interface PodNetworkOptions {
  readonly node: string
  readonly client: Pick<Client, 'get'>
  readonly snapshot: () => Snapshot
  /** Resolves to whether a TCP connection succeeds. Never rejects. */
  readonly connects: (address: string, port: number) => Promise<boolean>
}

/** One Service may be broken for a reason of its own. */
const maxServices = 3

const requestTimeoutMs = 1000

const tcpPortOf = ({ spec }: Service): number | undefined =>
  spec.ports.find(({ protocol }) => protocol === 'TCP')?.port

/** Some LoadBalancer Services for which this node would forward TCP to a ready Pod on another node. */
function forwardedServices({ services, endpointSlices }: Snapshot, node: string): readonly Service[] {
  const remote = new Set<string | undefined>()
  for (const slice of endpointSlices) {
    const isRemote = slice.endpoints.some(
      ({ nodeName, conditions }) => nodeName !== node && conditions.ready !== false,
    )
    if (isRemote) remote.add(serviceOf(slice))
  }

  return services
    .filter(({ spec }) => spec.type === 'LoadBalancer' && spec.externalTrafficPolicy !== 'Local')
    .filter(service => tcpPortOf(service) !== undefined && remote.has(serviceKey(service)))
    .slice(0, maxServices)
}

/**
 * Whether this node reaches the Pods of some Service through its cluster IP, which needs both the service proxy and the routes of the
 * CNI plugin. Also true if no Service depends on that. Never rejects.
 */
export async function reachesPods({ node, client, snapshot, connects }: PodNetworkOptions): Promise<boolean> {
  async function reaches(service: Service): Promise<boolean> {
    const { namespace, name } = service.metadata
    // The snapshot of a speaker has no cluster IPs, to save memory.
    const { spec } = await client.get(
      resourceTypes.services,
      { namespace, name },
      { timeoutMs: requestTimeoutMs },
    )
    const address = isRecord(spec) ? spec.clusterIP : undefined
    return typeof address === 'string' && connects(address, tcpPortOf(service) as number)
  }

  const services = forwardedServices(snapshot(), node)
  const results = await Promise.all(services.map(service => reaches(service).catch(() => false)))
  return services.length === 0 || results.includes(true)
}
