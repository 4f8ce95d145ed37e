import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CarillonError, type Clock, formatEndpoint } from '@carillon/runtime'
import { readText } from '../read-text.ts'
import { sharedAccess } from './access.ts'
import { CachedValue } from './cached-value.ts'
import type { Access, Credentials } from './credentials.ts'

/** Where the service account is mounted. */
const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount'

/** Interval for rereading files, in milliseconds. Tokens live for ten minutes at least, and are replaced after 80 % of that. */
export const rereadMs = 60_000

/** Reads a file of credentials. Errors do not contain its content. */
export const readCredential = (path: string): Promise<string> => readText(path, 'CREDENTIALS_UNAVAILABLE')

/** Reads a file that may not be empty. */
export async function readMounted(path: string): Promise<string> {
  const text = await readCredential(path)
  if (text.trim() === '')
    throw new CarillonError('CREDENTIALS_UNAVAILABLE', `cannot use ${path}: it is empty`, { path })
  return text
}

/** Wraps `read` so that a failure returns the last value read, for instance while a file is being replaced. */
export function withLastGood<T>(read: () => Promise<T>): () => Promise<T> {
  let last: { readonly value: T } | undefined
  return async () => {
    try {
      last = { value: await read() }
    } catch (error) {
      if (!last) throw error
    }
    return last.value
  }
}

/** Options of `inCluster`. */
export interface InClusterOptions {
  readonly clock: Clock
  readonly env: Readonly<Record<string, string | undefined>>
  /** @default '/var/run/secrets/kubernetes.io/serviceaccount' */
  readonly path?: string
}

/**
 * The credentials of a pod: the token of its service account, which the kubelet replaces regularly, and the
 * certificate authority. Rejects with `CREDENTIALS_UNAVAILABLE` outside of a pod.
 */
export async function inCluster({ clock, env, path = mountPath }: InClusterOptions): Promise<Credentials> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env
  if (!host || !port || !/^\d+$/.test(port)) {
    throw new CarillonError(
      'CREDENTIALS_UNAVAILABLE',
      'not running in a Kubernetes Pod (KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set): specify a kubeconfig',
    )
  }
  const namespace = await readFile(join(path, 'namespace'), 'utf8').then(
    text => text.trim(),
    () => '',
  )
  const token = withLastGood(() => readMounted(join(path, 'token')))
  const ca = withLastGood(() => readMounted(join(path, 'ca.crt')))
  const read = async (before: Access | undefined): Promise<Access> =>
    sharedAccess(before, {
      headers: { authorization: `Bearer ${(await token()).trim()}` },
      tls: { ca: await ca() },
    })
  const access = new CachedValue(read, clock, rereadMs)
  await access.get()
  return {
    server: `https://${formatEndpoint({ address: host, port: Number(port) })}`,
    ...(namespace === '' ? {} : { namespace }),
    access: () => access.get(),
    renew: () => access.invalidate(),
  }
}
