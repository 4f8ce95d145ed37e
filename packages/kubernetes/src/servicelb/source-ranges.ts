import type { Service } from '@carillon/model'
import { parseSourceRange } from '@carillon/model/unstable'
import { sourceRangesAnnotation } from '../source/transform.ts'
import { familiesOf } from './published-addresses.ts'

/** The IP family of a range that is `0.0.0.0/0` or `::/0`. */
const familyAdmittedBy = (range: string): number | undefined =>
  range.endsWith('/0') ? parseSourceRange(range)?.family : undefined

function admitsEveryClient(ranges: readonly string[], service: Service): boolean {
  const admitted = ranges.map(familyAdmittedBy)
  // K3s ServiceLB takes a lone `0.0.0.0/0` to admit IPv6 clients too.
  if (!admitted.includes(undefined)) return true
  return familiesOf(service).every(family => admitted.includes(family))
}

/**
 * Why the Service gets no IP, if only its annotation restricts its clients. K3s ServiceLB enforces that
 * annotation, but kube-proxy would admit every client.
 */
export function sourceRangesRefusal(service: Service): string | undefined {
  if (service.spec.loadBalancerSourceRanges?.length) return undefined
  const annotation = service.metadata.annotations[sourceRangesAnnotation] ?? ''
  const ranges = annotation.split(',').flatMap(range => range.trim() || [])
  if (admitsEveryClient(ranges, service)) return undefined
  return `kube-proxy ignores the annotation ${sourceRangesAnnotation}, and would admit every client: copy the ranges into spec.loadBalancerSourceRanges`
}
