import type { SpeakerStatus } from '@carillon/core'
import type { Link } from '@carillon/runtime'
import { abbreviate } from '../announcement-lines.ts'
import { hasCilium } from '../ebpf-data-plane.ts'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('speaker')

const features = [
  { key: 'directReturn', name: 'DSR', advice: 'test whether open connections survive a failover' },
  { key: 'egress', name: 'an egress IP', advice: 'test the outbound connections of the Pods' },
] as const

/** Warns of the features that a Service uses on a node with Cilium. They may work, so it is no error. */
export function checkCilium(
  status: Pick<SpeakerStatus, 'directReturn' | 'egress'> | undefined,
  links: readonly Pick<Link, 'name'>[],
): readonly Finding[] {
  if (!hasCilium(links)) return []
  return features.flatMap(({ key, name, advice }) => {
    const services = (status?.[key] ?? []).map(({ service }) => service)
    if (services.length === 0) return []
    const message = `${abbreviate(services)}: ${name} is untested with Cilium, whose eBPF programs may handle the packets before Carillon's rules do`
    return finding('Cilium', 'warning', message, advice)
  })
}
