import { Buffer } from 'node:buffer'
import type { Clock } from '@carillon/runtime'
import { redactUrl } from '@carillon/runtime/unstable'
import { sharedAccess } from '../access.ts'
import { CachedValue } from '../cached-value.ts'
import type { Access, Credentials, TlsMaterial } from '../credentials.ts'
import { readCredential, rereadMs, withLastGood } from '../in-cluster.ts'
import { environmentProxy, proxyUrl } from '../proxy.ts'
import type { KubeconfigEntry } from './entry.ts'
import { execLogin } from './exec-plugin.ts'
import { impersonationOf } from './impersonation.ts'
import { loadContext } from './load.ts'
import type { Login } from './login.ts'
import { openIdConnect } from './open-id-connect.ts'

/** Options of `kubeconfig`. */
export interface KubeconfigOptions {
  readonly clock: Clock
  /** Paths joined by `:`, as in `KUBECONFIG`; the first file that defines a name wins. */
  readonly path: string
  /** @default its `current-context` */
  readonly context?: string
  /**
   * For `HTTPS_PROXY` and `NO_PROXY`.
   * @default process.env
   */
  readonly env?: Readonly<Record<string, string | undefined>>
}

/** Reads a value that may change. */
type Read<T> = () => Promise<T | undefined>

/** PEM from `KEY-data`, or else from the file that `KEY` names. */
function pemOf(entry: KubeconfigEntry | undefined, key: string): Read<string> {
  const data = entry?.pem(`${key}-data`)
  const file = entry?.file(key)
  return async () => data ?? (file === undefined ? undefined : await readCredential(file))
}

/** The `Authorization` header from the user's static credentials: a token file, a token, or basic authentication. */
function authorizationOf(user: KubeconfigEntry): Read<string> | undefined {
  const file = user.file('tokenFile')
  let token = user.text('token')?.trim()
  if (file !== undefined)
    return async () => {
      try {
        token = (await readCredential(file)).trim() || token
      } catch (error) {
        // The file may be missing for a moment while it is replaced.
        if (token === undefined) throw error
      }
      return `Bearer ${token}`
    }
  if (token !== undefined) return async () => `Bearer ${token}`
  const name = user.text('username')
  if (name === undefined) return undefined
  const basic = Buffer.from(`${name}:${user.text('password') ?? ''}`).toString('base64')
  return async () => `Basic ${basic}`
}

/** The login function of a user with an exec plugin or an OIDC provider. */
function loginOf(
  user: KubeconfigEntry,
  cluster: KubeconfigEntry,
  now: () => number,
): ((ca: string | undefined) => Promise<Login>) | undefined {
  const exec = user.child('exec')
  if (exec) return ca => execLogin(user, exec, cluster, ca)
  const provider = user.child('auth-provider')
  const name = provider?.text('name')
  if (name === undefined) return undefined
  const config = provider?.child('config')
  if (name === 'oidc' && config) return openIdConnect(user, config, now)
  throw user.error(`auth-provider "${name}" of ${user.label} is not supported: use an exec plugin`)
}

/** The URL of the API server. As with kubectl, a URL without a scheme is HTTPS if there are certificates. */
function serverOf(cluster: KubeconfigEntry, user: KubeconfigEntry | undefined): string {
  const server = cluster.text('server')
  if (server === undefined) throw cluster.error(`${cluster.label} has no server`)
  const certificates = ['', '-data'].map(
    end => cluster.text(`certificate-authority${end}`) ?? user?.text(`client-certificate${end}`),
  )
  const secure = cluster.flag('insecure-skip-tls-verify') || certificates.some(Boolean)
  const url = /^https?:\/\//i.test(server) ? server : `${secure ? 'https' : 'http'}://${server}`
  if (!URL.canParse(url)) throw cluster.error(`server of ${cluster.label} is not a URL: ${redactUrl(server)}`)
  return url
}

function proxyOf(cluster: KubeconfigEntry, server: string, env: NodeJS.ProcessEnv): URL | undefined {
  const own = cluster.text('proxy-url')
  if (own === undefined) return environmentProxy(new URL(server), env)
  const proxy = proxyUrl(own)
  if (!proxy)
    throw cluster.error(
      `proxy-url of ${cluster.label} is not http://, https:// or socks5://: ${redactUrl(own)}`,
    )
  return proxy
}

/** Whether requests to the server cross the network unencrypted. */
function isPlaintextRemote(server: string): boolean {
  const { protocol, hostname } = new URL(server)
  return protocol === 'http:' && !/^(localhost|127\..*|\[::1\])$/.test(hostname)
}

/**
 * The credentials of a kubeconfig, as kubectl finds them: certificates and tokens, inline or in files that
 * are reread, exec plugins, and OpenID Connect. Rejects with `BAD_KUBECONFIG` or `CREDENTIALS_UNAVAILABLE`.
 */
export async function kubeconfig(options: KubeconfigOptions): Promise<Credentials> {
  const { clock, path, context, env = process.env } = options
  const { cluster, user, namespace } = await loadContext(path, context)
  const now = (): number => clock.date().getTime()
  const server = serverOf(cluster, user)
  const proxy = proxyOf(cluster, server, env)
  const servername = cluster.text('tls-server-name')
  const ca = withLastGood(pemOf(cluster, 'certificate-authority'))
  const cert = pemOf(user, 'client-certificate')
  const key = pemOf(user, 'client-key')
  const certificate = withLastGood(async () => ({ cert: await cert(), key: await key() }))
  const authorization = user && authorizationOf(user)
  const impersonation = user ? impersonationOf(user) : {}
  const login = user && loginOf(user, cluster, now)
  let current: Login | undefined

  const read = async (before: Access | undefined): Promise<Access> => {
    if (isPlaintextRemote(server)) return sharedAccess(before, { headers: impersonation, tls: {} })
    const own = { ca: await ca(), ...(await certificate()) }
    // A plugin may prompt the user, so it is not run if there are static credentials.
    if (login && !authorization && own.cert === undefined) current ??= await login(own.ca)
    const header = current ? current.authorization : await authorization?.()
    const identity = current?.cert === undefined ? own : current
    const tls: TlsMaterial = {
      ...(own.ca === undefined ? {} : { ca: own.ca }),
      ...(identity.cert === undefined || identity.key === undefined
        ? {}
        : { cert: identity.cert, key: identity.key }),
      ...(servername === undefined ? {} : { servername }),
      ...(cluster.flag('insecure-skip-tls-verify') ? { rejectUnauthorized: false } : {}),
    }
    const headers = { ...impersonation, ...(header === undefined ? {} : { authorization: header }) }
    return sharedAccess(before, { headers, tls })
  }
  const access = new CachedValue(read, clock, rereadMs)
  await access.get()
  return {
    server,
    ...(namespace === undefined ? {} : { namespace }),
    ...(proxy === undefined ? {} : { proxy }),
    access: () => {
      if (current?.expiresAt !== undefined && now() >= current.expiresAt) {
        current = undefined
        access.invalidate()
      }
      return access.get()
    },
    renew(refused) {
      // Discard the login only if it was the one rejected: a late 401 may belong to the previous login.
      if (
        refused &&
        refused.headers.authorization === current?.authorization &&
        refused.tls.cert === current?.cert
      )
        current = undefined
      access.invalidate()
    },
  }
}
