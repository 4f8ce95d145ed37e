import type { EgressStatus } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import { hasEgress, serviceKey } from '@carillon/model/unstable'
import type { EgressRefusal, EgressState } from './egress-pods.ts'

const refusals: Readonly<Record<EgressRefusal, string>> = {
  announcedByBgp:
    'a BGPAdvertisement selects its pool, so replies could reach any node: use a pool that only an L2Advertisement selects',
  hostNetwork: 'Pods with hostNetwork use the IP of their node as the source: disable hostNetwork',
  noAddress: 'the Service has no address that is announced on layer 2',
  otherService: 'some of its Pods belong to another Service with the annotation, which comes first by name',
}

const switchedOff = 'egress is not enabled: start all speakers with --egress'

const noOwner = 'no node holds the egress IP, so outbound connections fail'

const bypassReason = (pods: readonly string[]): string =>
  `no packet of ${pods.join(', ')} has reached the egress rules of its node: either the Pod is idle, or the CNI plugin bypasses netfilter and you need the plugin's own egress gateway`

/** The egress status of each annotated Service, for `carillon status` and `explain`. */
export function egressStatus(snapshot: Snapshot, egress: EgressState | undefined): readonly EgressStatus[] {
  return snapshot.services.filter(hasEgress).map((annotated): EgressStatus => {
    const service = serviceKey(annotated)
    const own = (egress?.pods ?? []).filter(pod => pod.service === service)
    const refusal = egress?.refused.get(service)
    const lost = own.some(({ owner }) => owner === undefined)
    const unseen = own.filter(({ address }) => egress?.unseen?.has(address))
    const because =
      egress?.error?.message ??
      (egress ? refusal && refusals[refusal] : switchedOff) ??
      (lost ? noOwner : undefined) ??
      (unseen.length > 0 ? bypassReason(unseen.map(({ address }) => address)) : undefined)
    const pods = own.map(({ address, source }) => ({ address, source }))
    const isPending = !egress?.error && (refusal ? refusal === 'noAddress' : lost)
    return {
      service,
      pods,
      ...(because !== undefined && { because }),
      ...(isPending && { cause: 'pending' }),
    }
  })
}
