import { resourceTypes } from '@carillon/kubernetes'
import { isKubeObject } from '@carillon/kubernetes/unstable'
import type { Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import type { Access } from './pod.ts'

/** Timeouts for the API server, in milliseconds. The whole shutdown must finish within two seconds. */
const [startupMs, shutdownMs] = [30_000, 1000]

type Labels = Snapshot['nodes'][number]['metadata']['labels']

/** The fields of a DaemonSet's Pod template that are read. */
interface PodSpec {
  readonly nodeSelector?: Labels
  readonly containers?: readonly { readonly args?: readonly string[] }[]
}

/** Whether a DaemonSet runs a Pod with this flag on a node with these labels. Unknown labels match. */
function wants(
  { spec }: Readonly<Record<string, unknown>>,
  flag: string,
  labels: Labels | undefined,
): boolean {
  const { template } = (spec ?? {}) as { template?: { spec?: PodSpec } }
  const { nodeSelector = {}, containers = [] } = template?.spec ?? {}
  return (
    containers.some(({ args = [] }) => args.some(arg => arg === flag || arg.startsWith(`${flag}=`))) &&
    (!labels || Object.entries(nodeSelector).every(([key, value]) => labels[key] === value))
  )
}

/** Errors that occur when the speakers' ServiceAccount or RBAC rules were deleted along with the DaemonSet. */
const authErrors: ReadonlySet<string> = new Set(['API_FORBIDDEN', 'API_UNAUTHORIZED'])

/**
 * Returns a function for use at shutdown. It resolves to true if no speaker with the given flag will replace
 * this process: the DaemonSet was deleted, no longer selects this node, or no longer has the flag. It
 * resolves to false if the API server does not respond.
 *
 * Call `watchRemoval` at startup: a later authorization error only indicates an uninstall if access worked
 * before.
 */
export async function watchRemoval(
  { client, namespace }: Access,
  daemonSet: string | undefined,
  labels: () => Labels | undefined,
): Promise<(flag: string) => Promise<boolean>> {
  const exists = async (
    isWanted: (object: Readonly<Record<string, unknown>>) => boolean,
    timeoutMs = shutdownMs,
  ): Promise<boolean> => {
    const fieldSelector = `metadata.name=${daemonSet}`
    const signal = AbortSignal.timeout(timeoutMs)
    const { items } = await client.list(resourceTypes.daemonSets, { namespace, fieldSelector, signal })
    return items
      .filter(isKubeObject)
      .some(object => object.metadata.deletionTimestamp === undefined && isWanted({ ...object }))
  }
  const isKnown = daemonSet !== undefined && (await exists(() => true, startupMs).catch(() => false))
  return async flag => {
    if (!isKnown) return false
    return exists(object => wants(object, flag, labels())).then(
      found => !found,
      (error: unknown) => error instanceof CarillonError && authErrors.has(error.code),
    )
  }
}
