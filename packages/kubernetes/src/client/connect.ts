import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type Clock, type Metrics, systemClock } from '@carillon/runtime'
import { checkKnownOptions, definedFields } from '@carillon/runtime/unstable'
import { Client } from './client.ts'
import type { Credentials } from './credentials.ts'
import { fromKubeConfig, type KubeConfigLike } from './from-kube-config.ts'
import { HttpTransport } from './http-transport.ts'
import { inCluster } from './in-cluster.ts'
import { kubeconfig } from './kubeconfig/kubeconfig.ts'

/** How to reach the API server. By default as kubectl does, and in a pod by its service account. */
export interface ConnectOptions {
  /** Path of a kubeconfig, or several joined by `:`; or a `KubeConfig` of `@kubernetes/client-node`. */
  readonly kubeconfig?: string | KubeConfigLike
  /** Context of the kubeconfig. */
  readonly context?: string
  /** @default the system clock */
  readonly clock?: Clock
  /** @default process.env */
  readonly env?: Readonly<Record<string, string | undefined>>
  /**
   * Timeout for a response in milliseconds.
   * @default 30000
   */
  readonly timeoutMs?: number
  /** @default 'carillon' */
  readonly userAgent?: string
  readonly metrics?: Metrics
}

const optionNames: readonly string[] = Object.keys({
  kubeconfig: true,
  context: true,
  env: true,
  timeoutMs: true,
  userAgent: true,
  clock: true,
  metrics: true,
} satisfies Record<keyof ConnectOptions, true>)

/** A client, and the namespace that its credentials name. */
export interface Connection {
  readonly client: Client
  /** Namespace of the kubeconfig's context, or of the pod. */
  readonly namespace?: string
}

/** As with kubectl, files in `KUBECONFIG` may be missing. It is an error only outside a Pod and if all are missing. */
function fromEnvironment(list: string | undefined, inPod: boolean): string | undefined {
  if (!list) return undefined
  const present = list.split(delimiter).filter(path => existsSync(path))
  if (present.length > 0) return present.join(delimiter)
  return inPod ? undefined : list
}

function find(options: ConnectOptions, clock: Clock): Promise<Credentials> {
  const { kubeconfig: given, context, env = process.env } = options
  if (typeof given === 'object') return Promise.resolve(fromKubeConfig(given, clock))
  const inPod = Boolean(env.KUBERNETES_SERVICE_HOST)
  const own = join(homedir(), '.kube', 'config')
  const path =
    given || fromEnvironment(env.KUBECONFIG, inPod) || (!inPod && existsSync(own) ? own : undefined)
  if (path === undefined) return inCluster({ clock, env })
  return kubeconfig({ clock, path, env, ...(context === undefined ? {} : { context }) })
}

/**
 * Finds the API server and its credentials in this order: the options, `KUBECONFIG`, the Pod's service account,
 * `~/.kube/config`. Rejects with `BAD_KUBECONFIG` or `CREDENTIALS_UNAVAILABLE`. It makes no request yet.
 *
 * @example
 * ```ts
 * import { connect, resourceTypes } from 'carillon/kubernetes'
 *
 * const { client } = await connect()
 * const { items } = await client.list(resourceTypes.services)
 * console.log(`${items.length} Services`)
 * ```
 */
export async function connect(options: ConnectOptions = {}): Promise<Connection> {
  checkKnownOptions('connect', options, optionNames)
  const clock = options.clock ?? systemClock
  const credentials = await find(options, clock)
  const { timeoutMs, userAgent, metrics } = options
  const client = new Client({
    transport: new HttpTransport(credentials),
    clock,
    ...definedFields({ timeoutMs, userAgent, metrics }),
  })
  const { namespace } = credentials
  return { client, ...(namespace === undefined ? {} : { namespace }) }
}
