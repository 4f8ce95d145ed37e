import type { PortRouting, VipRouting } from './rules/vip-rules.ts'

type PortTable = Omit<PortRouting, 'detours'>

const usesAny = (nodes: readonly string[], { table }: PortTable): boolean =>
  nodes.some(node => table?.owned.has(node))

/**
 * The routing of a VIP in the kernel, with the new tables of the TCP ports that still send new connections to `failed` nodes.
 * Undefined if there is no such port.
 */
export function withoutFailedNodes(
  before: VipRouting,
  now: Omit<VipRouting, 'ports'> & { readonly ports: readonly PortTable[] },
  failed: readonly string[],
): VipRouting | undefined {
  const ports = before.ports.map(old => {
    const next = now.ports.find(({ port }) => port.key === old.port.key)
    const isSwitched =
      next?.table && old.port.protocol === 'tcp' && usesAny(failed, old) && !usesAny(failed, next)
    if (!next || !isSwitched) return old
    return { ...next, detours: old.detours }
  })
  if (ports.every((port, i) => port === before.ports[i])) return undefined
  return { ...now, ports }
}
