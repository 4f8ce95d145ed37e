import type { DirectReturnStatus, EgressStatus, SpeakerStatus } from '@carillon/core'
import type { Link } from '@carillon/runtime'
import { hasEbpfDataPlane } from '@carillon/runtime/unstable'
import { abbreviate } from './announcement-lines.ts'

type Links = readonly Pick<Link, 'name'>[]
type Features = Pick<SpeakerStatus, 'directReturn' | 'egress'>

/**
 * The effects of Calico's eBPF data plane, whose programs handle packets before nftables does. No probe of
 * Carillon notices that.
 */
export const ebpfEffects = {
  directReturn:
    "DSR does not work with Calico's eBPF data plane, which this node has: a failover breaks all connections",
  egress:
    "egress IPs do not work with Calico's eBPF data plane, which this node has: it writes no egress rules; remove the annotation carillon.io/egress",
} as const

/** Whether the node has Cilium, which may or may not leave LoadBalancer traffic to kube-proxy. */
export const hasCilium = (links: Links): boolean => links.some(({ name }) => name === 'cilium_host')

/** Corrects the status of a speaker with `--direct-return`, if its node has an eBPF data plane. */
export function directReturnOn(
  links: Links,
  status: readonly DirectReturnStatus[],
): readonly DirectReturnStatus[] {
  if (!hasEbpfDataPlane(links)) return status
  return status.map(({ service }) => ({ service, because: ebpfEffects.directReturn, cause: 'ebpfDataPlane' }))
}

/** Corrects the egress status of a speaker, if its node has an eBPF data plane. */
export function egressOn(links: Links, status: readonly EgressStatus[]): readonly EgressStatus[] {
  if (!hasEbpfDataPlane(links)) return status
  return status.map(entry => {
    // A refused Service keeps its own reason.
    const isRefused = entry.pods.length === 0 && entry.because !== undefined
    return isRefused ? entry : { ...entry, pods: [], because: ebpfEffects.egress, cause: 'ebpfDataPlane' }
  })
}

/** One warning for each feature that the data plane breaks, with the Services that use it. */
export function ebpfWarnings(status: Features): readonly string[] {
  return (['directReturn', 'egress'] as const).flatMap(feature => {
    const services = (status[feature] ?? []).flatMap(({ service, cause }) =>
      cause === 'ebpfDataPlane' ? service : [],
    )
    return services.length === 0 ? [] : `${abbreviate(services)}: ${ebpfEffects[feature]}`
  })
}
