import { randomUUID } from 'node:crypto'
import { CarillonError, formatEndpoint, systemClock } from '@carillon/runtime'
import { checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'
import { WebhookAdmission } from '../admission/webhook-admission.ts'
import { Authenticator, serviceAccountUser } from '../auth/authenticator.ts'
import { Authorizer } from '../auth/authorizer.ts'
import { reviewResources } from '../auth/reviews.ts'
import { admin, type User } from '../auth/user.ts'
import { CertificateAuthority, type Certified } from '../certificate/authority.ts'
import type { codes } from '../codes.ts'
import { conversion } from '../custom/conversion.ts'
import { conversionWebhooks } from '../custom/conversion-webhook.ts'
import { builtinTypes } from '../kinds/builtin/types.ts'
import { TypeRegistry } from '../kinds/type-registry.ts'
import type { Machinery } from '../registry/machinery.ts'
import { AddressPool } from '../service/address-pool.ts'
import { ServiceAllocator } from '../service/allocator.ts'
import { PortPool } from '../service/port-pool.ts'
import { Store } from '../store/store.ts'
import type { Watcher } from '../watch/watcher.ts'
import { endpointSliceResolver } from '../webhook/endpoint.ts'
import { WebhookCaller } from '../webhook/webhook-caller.ts'
import { bootstrap } from './bootstrap.ts'
import { startControllers } from './controllers.ts'
import { RequestCounters } from './counters.ts'
import { Faults } from './faults.ts'
import { type Credentials, kubeconfig } from './kubeconfig.ts'
import { Listener } from './listener.ts'
import type { KubeApiServerOptions } from './options.ts'
import { RequestHandler } from './request-handler.ts'
import { ServerObjects } from './server-objects.ts'

const optionNames: readonly string[] = Object.keys({
  host: true,
  port: true,
  tls: true,
  authenticate: true,
  authorize: true,
  controllers: true,
  history: true,
  nodePorts: true,
  serviceCidrs: true,
  services: true,
  clock: true,
  random: true,
} satisfies Record<keyof KubeApiServerOptions, true>)

/**
 * A Kubernetes API server for tests: real HTTP, objects in memory, and faults on demand.
 * Start it with `await KubeApiServer.start()`; stop it with `await using` or `stop()`.
 *
 * @example
 * ```ts
 * import { KubeApiServer } from 'carillon/test-apiserver'
 *
 * await using server = await KubeApiServer.start()
 * await server.store.apply('{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }')
 * console.log(server.url, server.kubeconfig().length)
 * ```
 */
export class KubeApiServer implements AsyncDisposable {
  /** Counts the requests received. */
  readonly requests: RequestCounters = new RequestCounters()
  /** Injects faults. */
  readonly faults: Faults
  /** Reads and writes objects without HTTP, as a client with all permissions. */
  readonly store: ServerObjects
  /** Signs the certificates of the server and its clients; only with the option `tls`. */
  readonly authority: CertificateAuthority | undefined
  readonly #machinery: Machinery
  readonly #authenticator: Authenticator
  readonly #watchers = new Set<Watcher>()
  readonly #webhooks: WebhookCaller
  readonly #host: string
  readonly #listener: Listener
  readonly #adminToken: string | undefined

  private constructor(options: KubeApiServerOptions) {
    const { clock = systemClock, host = '127.0.0.1', authorize = false, random = Math.random } = options
    const unrestricted = !authorize && options.authenticate !== true
    const store = new Store(options.history ?? 100_000)
    const authorizer = new Authorizer(store, !authorize)
    this.#host = host
    this.authority = options.tls === true ? new CertificateAuthority() : undefined
    this.#authenticator = new Authenticator({ unrestricted, anonymousAllowed: authorize })
    this.#adminToken = unrestricted ? undefined : this.token(admin)
    this.#webhooks = new WebhookCaller(clock, options.services ?? endpointSliceResolver(store))
    const admission = new WebhookAdmission(this.#webhooks)
    const uid = (): string => randomUUID()
    const reviews = reviewResources(this.#authenticator, authorizer)
    this.#machinery = {
      store,
      types: new TypeRegistry(builtinTypes(clock, allocatorOf(options), reviews)),
      clock,
      admission,
      conversion: conversion(conversionWebhooks(store, this.#webhooks, uid)),
      uid,
      random,
    }
    admission.machinery = this.#machinery
    this.store = new ServerObjects(this.#machinery)
    this.faults = new Faults({
      clock,
      watchers: this.#watchers,
      compact: () => store.compact(),
      holdCache: held => store.holdCache(held),
      close: () => this.#listener.close(),
      open: () => this.#listener.open(),
      forget: token => this.#authenticator.revoke(token),
    })
    const handler = new RequestHandler({
      machinery: this.#machinery,
      authenticator: this.#authenticator,
      authorizer,
      counters: this.requests,
      faults: this.faults,
      watchers: this.#watchers,
    })
    this.#listener = new Listener(host, options.port ?? 0, this.authority, (request, response) => {
      void handler.serve(request, response)
    })
    startControllers(this.#machinery, options.controllers ?? true, collection => {
      for (const watcher of [...this.#watchers])
        if (watcher.call.type.collection === collection) watcher.end()
    })
  }

  /** Starts a server. @throws CarillonError for invalid options */
  static async start(options: KubeApiServerOptions = {}): Promise<KubeApiServer> {
    checkKnownOptions('KubeApiServer.start', options, optionNames)
    for (const name of ['tls', 'authenticate', 'authorize', 'controllers'] as const)
      checkSwitch('KubeApiServer.start', name, options[name])
    const server = new KubeApiServer(options)
    await server.#listener.open()
    await bootstrap(server.#machinery, server.#listener.port, options.authorize === true)
    return server
  }

  /** The URL of the server, such as `http://127.0.0.1:34567`; `https://` with the option `tls`. */
  get url(): string {
    const endpoint = formatEndpoint({ address: this.#host, port: this.#listener.port })
    return `${this.authority === undefined ? 'http' : 'https'}://${endpoint}`
  }

  /** A kubeconfig as YAML; without `credentials`, it is for an administrator. */
  kubeconfig(credentials?: Exclude<Credentials, undefined>): string {
    const own = this.#adminToken === undefined ? undefined : { token: this.#adminToken }
    return kubeconfig(this.url, this.authority?.certificate, credentials ?? own)
  }

  /** Issues a bearer token for a user. */
  token(user: User): string {
    return this.#authenticator.issue(user)
  }

  /** Issues a bearer token for a ServiceAccount. */
  serviceAccountToken(namespace: string, name: string): string {
    return this.token(serviceAccountUser(namespace, name))
  }

  /** Issues a client certificate for a user. @throws CarillonError without the option `tls` */
  clientCertificate({ name, groups }: User): Certified {
    if (this.authority === undefined)
      throw new CarillonError(
        'BAD_TEST_SERVER' satisfies keyof typeof codes,
        'client certificates need TLS: start the server with { tls: true }',
        { option: 'tls' },
      )
    return this.authority.issue({ commonName: name, organizations: groups })
  }

  /** The number of open watches. */
  get watches(): number {
    return this.#watchers.size
  }

  /** The resource version of the last write. */
  get revision(): number {
    return this.#machinery.store.revision
  }

  /** Stops the server and closes all connections. */
  async stop(): Promise<void> {
    for (const watcher of [...this.#watchers]) watcher.drop()
    await this.#listener.close()
    this.#webhooks[Symbol.dispose]()
  }

  /** Stops the server, like `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}

/** @throws CarillonError */
function allocatorOf({
  serviceCidrs = ['10.96.0.0/16'],
  nodePorts = [30000, 32767],
}: KubeApiServerOptions): ServiceAllocator {
  const pools = serviceCidrs.map(cidr => new AddressPool(cidr))
  if (pools.length === 0 || new Set(pools.map(pool => pool.family)).size !== pools.length)
    throw new CarillonError(
      'BAD_TEST_SERVER' satisfies keyof typeof codes,
      'serviceCidrs: one CIDR is needed, or one of each family',
      { option: 'serviceCidrs' },
    )
  return new ServiceAllocator(pools, new PortPool(...nodePorts))
}
