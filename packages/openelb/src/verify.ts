import { Allocator, collect, parseResource } from '@carillon/model'
import { nodeAddresses, parseConfig } from '@carillon/model/unstable'
import { canonicalAddress } from '@carillon/runtime'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import type { Manifest } from './manifest.ts'
import type { Notes } from './notes.ts'

const excludeLabel = 'node.kubernetes.io/exclude-from-external-load-balancers'

/**
 * Runs the result through Carillon's parser and allocator. Reports rejected objects, and Services that would
 * lose their address.
 */
export function verify(written: readonly Manifest[], others: readonly UnknownRecord[], notes: Notes): void {
  const parsed = [...written, ...others].flatMap(object => parseResource(object) ?? [])
  const snapshot = collect(
    parsed.flatMap(({ resource }) => resource ?? []),
    parsed.flatMap(({ problems }) => problems),
  )
  const { config, problems } = parseConfig(snapshot)
  notes.list.push(...problems.filter(({ severity }) => severity === 'error'))
  const { services, namespaces, nodes } = snapshot
  // Manifests that were never applied have no cluster IPs.
  const { services: assignments } = new Allocator({ standalone: true }).update({
    services,
    namespaces,
    config,
    nodeAddresses: nodeAddresses(nodes),
  })
  for (const { metadata, status } of services) {
    const { name, namespace } = metadata
    const { addresses = [], reason } = assignments.get(`${namespace}/${name}`) ?? {}
    const had = status.loadBalancer.ingress.flatMap(({ ip }) => canonicalAddress(ip) ?? [])
    const lost = had.filter(address => !addresses.includes(address))
    if (lost.length > 0)
      notes.on('Service', name, namespace)(
        'status.loadBalancer',
        `loses ${lost.join(', ')}: ${reason?.message ?? 'it gets another address'}`,
        'error',
      )
    else if (reason) notes.on('Service', name, namespace)('', reason.message)
  }
  if (written.length === 0) return
  for (const { metadata } of nodes)
    if (excludeLabel in metadata.labels)
      notes.on('Node', metadata.name)(
        `metadata.labels["${excludeLabel}"]`,
        'keeps the node from announcing, although OpenELB ignores this label: remove the label, or start the speakers with --ignore-exclude-lb',
      )
}
