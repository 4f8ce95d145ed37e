import type { V1Pod } from '@kubernetes/client-node'
import type { VirtualAddress } from 'carillon'

export interface FloatingIP {
  metadata: { name: string }
  spec: {
    address: string
    nodeSelector?: Record<string, string>
    pods?: { namespace: string; labels: Record<string, string> }
  }
  status?: { node?: string; message?: string }
}

/** A terminating Pod stays ready for a while, but is about to refuse connections. */
const isReady = ({ metadata, status }: V1Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true

/** The address list: an IP that names Pods may be only on their nodes. */
export function entriesOf(ips: readonly FloatingIP[], pods: readonly V1Pod[]): VirtualAddress[] {
  const ready = pods.filter(isReady)
  return ips.map(({ metadata, spec: { address, nodeSelector, pods: wanted } }) => {
    const isWanted = ({ metadata: pod }: V1Pod): boolean =>
      pod?.namespace === wanted?.namespace &&
      Object.entries(wanted?.labels ?? {}).every(([name, value]) => pod?.labels?.[name] === value)
    const nodes = wanted && ready.filter(isWanted).flatMap(({ spec }) => spec?.nodeName ?? [])
    return { key: metadata.name, address, nodeSelector, nodes }
  })
}
