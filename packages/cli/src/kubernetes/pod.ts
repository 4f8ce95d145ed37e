import { readFile } from 'node:fs/promises'
import {
  type Client,
  type Connection,
  connect,
  type KubeObject,
  type ObjectName,
  type OwnerReference,
  resourceTypes,
} from '@carillon/kubernetes'
import { CarillonError, type Clock, type Logger, type Metrics } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import type { PodOptions } from '../command-line/flags/in-cluster.ts'
import { version } from '../version.ts'

/** Access to the API server. */
export interface Access {
  readonly client: Client
  /** The namespace of the resources and of this process. */
  readonly namespace: string
}

/** Dependencies of `findPod`. */
export interface PodContext {
  readonly clock: Clock
  readonly log: Logger
  /** Resolves when this process has to stop. */
  readonly stopped: Promise<unknown>
  /** Called with the reason for waiting, for /readyz. */
  readonly waiting: (message: string) => void
}

/** Result of the search for the Pod of this process. */
export interface PodOwner {
  /** Owner of the objects that this process creates; absent outside of a pod. */
  readonly owner?: OwnerReference
  /** Name of the DaemonSet that owns the Pod, if any. */
  readonly daemonSet?: string
}

/** Temporary errors of the API server. */
const temporary: ReadonlySet<string> = new Set(['API_UNREACHABLE', 'API_TIMEOUT', 'API_BUSY', 'API_FAILED'])

/** Retry interval in milliseconds. */
const retryMs = 1000

/** Makes a client and finds the namespace, without a request. Throws `USAGE` without a namespace, and the errors of `connect`. */
export async function findAccess(options: PodOptions, metrics: Metrics): Promise<Access> {
  const connection: Connection = await connect({
    userAgent: `carillon/${version}`,
    metrics,
    ...(options.kubeconfig === undefined ? {} : { kubeconfig: options.kubeconfig }),
  })
  const namespace = options.namespace ?? connection.namespace
  if (namespace === undefined || namespace === '') {
    throw new CarillonError(
      'USAGE',
      'the namespace is not known: set --namespace (or METALLB_NAMESPACE) to the namespace of the metallb.io resources',
    )
  }
  return { client: connection.client, namespace }
}

/**
 * Finds the Pod of this process, retrying while the API server is unavailable. Undefined if the process is
 * stopped first. Throws the errors of the client.
 */
export async function findPod(
  { client, namespace }: Access,
  name: string | undefined,
  context: PodContext,
): Promise<PodOwner | undefined> {
  if (name === undefined) return {}
  const pod = await lookUp(client, { namespace, name }, context)
  if (!pod) return undefined
  const { uid, ownerReferences = [] } = pod.metadata
  const daemonSet = ownerReferences.find(({ kind }) => kind === 'DaemonSet')?.name
  return {
    ...(uid !== undefined && { owner: { apiVersion: 'v1', kind: 'Pod', name, uid } }),
    ...(daemonSet !== undefined && { daemonSet }),
  }
}

async function lookUp(
  client: Client,
  pod: ObjectName,
  { clock, log, stopped, waiting }: PodContext,
): Promise<KubeObject | undefined> {
  const stop = new AbortController()
  void stopped.then(() => stop.abort())
  for (let logged = false; !stop.signal.aborted; logged = true) {
    try {
      return await client.get(resourceTypes.pods, pod, { signal: stop.signal })
    } catch (error) {
      if (stop.signal.aborted) break
      if (!(error instanceof CarillonError) || !temporary.has(error.code)) throw error
      if (!logged) log.warn({ code: error.code, message: error.message }, 'waiting for the API server')
      waiting(error.message)
      await within(clock, retryMs, stopped)
    }
  }
  return undefined
}

/** The text of a file; undefined if it is missing. Throws `USAGE` for other errors. */
export async function optionalFile(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    const errno = (error as NodeJS.ErrnoException).code
    if (errno === 'ENOENT' || errno === 'ENOTDIR') return undefined
    throw new CarillonError('USAGE', `cannot read ${path}: ${errno}`, { path, errno }, { cause: error })
  }
}
