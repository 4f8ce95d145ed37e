import type { Speaker } from '@carillon/core'
import type { Snapshot } from '@carillon/model'

/** Returns a function that names the node which records a Service's events: its owner, or else the first node by name. */
export function eventWriters(
  { plan }: Pick<Speaker, 'plan'>,
  { nodes }: Snapshot,
): (service: string) => string | undefined {
  const [first] = nodes.map(({ metadata }) => metadata.name).sort()
  return service => plan?.services.get(service)?.owner ?? first
}
