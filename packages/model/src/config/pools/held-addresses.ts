import { familyOf, tryParseAddress } from '@carillon/runtime'
import { annotationOf } from '../../resources/annotation.ts'
import { addressToNumber } from '../../resources/ranges.ts'
import type { Service } from '../../resources/service.ts'
import type { AddressRange } from '../config.ts'

/** An address in the status of a Service. */
export interface HeldAddress {
  readonly range: AddressRange
  /** The pool named in the Service's `ip-allocated-from-pool` annotation, if any. */
  readonly pool: string | undefined
}

/** The addresses in the status of all Services, in numeric order. */
export function heldAddresses(services: readonly Service[]): readonly HeldAddress[] {
  const held: HeldAddress[] = []
  for (const { metadata, spec, status } of services) {
    if (status.loadBalancer.ingress.length === 0) continue
    const pool = annotationOf(metadata.annotations, 'ip-allocated-from-pool')
    // Without the annotation, a Service with a class may belong to another controller.
    if (pool === undefined && spec.loadBalancerClass !== undefined) continue
    for (const { ip } of status.loadBalancer.ingress) {
      const bytes = tryParseAddress(ip)
      if (!bytes) continue
      const first = addressToNumber(bytes)
      held.push({ range: { family: familyOf(bytes), first, last: first }, pool })
    }
  }
  return held.sort((a, b) => (a.range.first < b.range.first ? -1 : a.range.first > b.range.first ? 1 : 0))
}
