import type { Config, Snapshot } from '@carillon/model'
import { Allocator, type Assignment, type ClassOptions, type Reason } from '@carillon/model'
import { nodeAddresses } from '@carillon/model/unstable'

/**
 * Explains why the controller has not assigned a Service an address. The controller reports the reason only
 * as a Kubernetes event, so this function repeats the allocation locally.
 *
 * @param key `namespace/name`
 */
export function pendingReason(
  key: string,
  { services, namespaces, nodes, prefixes }: Snapshot,
  config: Config,
  classes: ClassOptions,
): Reason | undefined {
  const input = {
    services,
    namespaces,
    config,
    nodeAddresses: nodeAddresses(nodes),
    ...(prefixes && { prefixes }),
  }
  const found: Assignment | undefined = new Allocator(classes).update(input).services.get(key)
  if (found?.state !== 'assigned') return found?.reason
  const message = `the Service has no address yet, though pool "${found.pool}" has a free address: check that the controller is running`
  return { code: 'noIPAllocated', message }
}
