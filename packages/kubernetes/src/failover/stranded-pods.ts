import type { PodReference, ReadySlice } from './ready-endpoints.ts'

/** The inputs for selecting the Pods to fail over. */
export interface FailoverContext {
  /** Names of nodes whose host is dead. */
  readonly dead: ReadonlySet<string>
  /** Names of nodes whose endpoints do not count as available: unresponsive, dead, or claimed by a controller. */
  readonly silent: ReadonlySet<string>
  /** Whether a Service (`namespace/name`) is in scope. */
  readonly isServed: (service: string) => boolean
}

/** A Pod that still gets connections, though its host is dead. */
export interface StrandedPod extends PodReference {
  readonly node: string
}

/**
 * Whether a Pod's name ends in an ordinal, as with StatefulSets and database operators; other Pod names have
 * a random suffix. An operator may react immediately when such a Pod becomes unready.
 */
export const isNumbered = ({ name }: Pick<PodReference, 'name'>): boolean => /-\d{1,4}$/.test(name)

/**
 * The Pods on dead hosts that are still ready endpoints of a Service. Excludes a Pod if any of its Services
 * has no ready endpoint on a responsive host.
 */
export function strandedPods(
  slices: Iterable<ReadySlice>,
  { dead, silent, isServed }: FailoverContext,
): readonly StrandedPod[] {
  const all = [...slices]
  const isAlive = (node: string | undefined): boolean => node === undefined || !silent.has(node)
  const availableServices = new Set(
    all.filter(({ endpoints }) => endpoints.some(({ node }) => isAlive(node))).map(({ service }) => service),
  )
  const found = new Map<string, StrandedPod>()
  const needed = new Set<string>()
  for (const { service, endpoints } of all)
    for (const { node, pod } of endpoints) {
      if (!pod || node === undefined || !dead.has(node)) continue
      if (!availableServices.has(service)) needed.add(pod.uid)
      else if (isServed(service)) found.set(pod.uid, { ...pod, node })
    }
  return [...found.values()].filter(({ uid }) => !needed.has(uid))
}
