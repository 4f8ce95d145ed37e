import { Buffer } from 'node:buffer'
import {
  CarillonError,
  type Clock,
  type Logger,
  type Metrics,
  noMetrics,
  silentLogger,
} from '@carillon/runtime'
import { Debounce, backOffMs as exponentialBackOff } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { Client } from '../client/client.ts'
import { asFailure } from '../client/failure.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { CaBundleInjector, type CaBundleTargets } from './ca-bundle-injector.ts'
import type {
  Certificates,
  CertificatesEvents,
  CertificatesStatus,
  ServingCertificate,
} from './certificates.ts'
import { type CertificateTexts, certificateFiles, readCertificates } from './parsed-certificates.ts'
import { type Mint, Rotation, type RotationOptions } from './rotation.ts'

/** Options of `SecretCertificates`. */
export interface SecretCertificatesOptions extends RotationOptions, CaBundleTargets {
  readonly client: Client
  /** Namespace of the Secret and the Service. */
  readonly namespace: string
  readonly clock: Clock
  readonly log?: Logger
  readonly metrics?: Metrics
  /**
   * Name of the Secret.
   * @default 'metallb-webhook-cert'
   */
  readonly secret?: string
  /**
   * Name of the Service by which the API server reaches the webhooks.
   * @default 'metallb-webhook-service'
   */
  readonly service?: string
  /**
   * Further names and addresses of the webhooks.
   * @default []
   */
  readonly hosts?: readonly string[]
  /**
   * Interval at which the Secret and the CA bundles are checked, in milliseconds.
   * @default 30000
   */
  readonly lookMs?: number
  /** Issues the certificates; for tests. */
  readonly mint?: Mint
}

/** Initial and maximum back-off after a failure, in milliseconds. */
const [backOffMs, maxBackOffMs] = [500, 30_000]

/**
 * Maximum delay of the second reconcile, in milliseconds. The webhook servers have started by then, so the
 * webhooks can fail closed.
 */
const settleMs = 30_000

/** Maximum delay of a reconcile after a client has rejected the certificate, in milliseconds. */
const refusedMs = 1000

/** Timeout of `failOpen`, which runs at shutdown, in milliseconds. */
const failOpenMs = 1500

/** Conflicts in a row after which the write counts as failed. */
const maxRaces = 10

const lostRace: ReadonlySet<string> = new Set(['API_EXISTS', 'API_CONFLICT'])

/**
 * Self-managed certificates: a CA and a serving certificate in a Secret. They are created if missing and
 * rotated before they expire, and the CA is injected into the webhook configurations before its certificate
 * is served. Every replica reconciles; after a write conflict, a replica adopts the winner's certificates.
 */
export class SecretCertificates implements Certificates {
  readonly events: EventEmitter<CertificatesEvents> = new EventEmitter()
  readonly #options: SecretCertificatesOptions
  readonly #client: Client
  readonly #clock: Clock
  readonly #log: Logger
  readonly #rotation: Rotation
  readonly #injector: CaBundleInjector
  readonly #name: string
  readonly #expiry: ReturnType<Metrics['gauge']>
  readonly #stop = new AbortController()
  #current: ServingCertificate | undefined
  #validTo: Date | undefined
  /** The CA bundle that was last injected into the webhook configurations. */
  #published: string | undefined
  #failing: { readonly since: Date; readonly attempts: number; readonly error: CarillonError } | undefined
  readonly #nextReconcile: Debounce
  #reconciling = false
  #started: Promise<ServingCertificate> | undefined
  #resolve: ((certificate: ServingCertificate) => void) | undefined
  #reject: ((error: CarillonError) => void) | undefined

  constructor(options: SecretCertificatesOptions) {
    const { namespace, service = 'metallb-webhook-service', hosts = [] } = options
    this.#options = options
    this.#client = options.client
    this.#clock = options.clock
    this.#log = options.log ?? silentLogger
    this.#nextReconcile = new Debounce(options.clock, () => void this.#reconcile())
    this.#name = options.secret ?? 'metallb-webhook-cert'
    const serverNames = [`${service}.${namespace}.svc`, `${service}.${namespace}.svc.cluster.local`, ...hosts]
    this.#rotation = new Rotation(serverNames, options, options.mint)
    this.#injector = new CaBundleInjector(options.client, serverNames, {
      webhooks: { namespace, service },
      ...options,
    })
    this.#expiry = (options.metrics ?? noMetrics).gauge(
      'carillon_webhook_certificate_expiry_seconds',
      'Expiry of the webhook certificate, in seconds since the Unix epoch',
    )
  }

  /** Resolves once there is a certificate that the API server trusts. Retries while the API server is unreachable. */
  start(): Promise<ServingCertificate> {
    this.#started ??= new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
      void this.#reconcile()
    })
    return this.#started
  }

  current(): ServingCertificate | undefined {
    return this.#current
  }

  /** Schedules a check of the CA bundles, because the webhook configurations may have been replaced. */
  refused(): void {
    if (!this.#reconciling && !this.#stop.signal.aborted) this.#nextReconcile.within(refusedMs)
  }

  status(): CertificatesStatus {
    const failing = this.#failing
    return {
      ...(this.#validTo ? { validTo: this.#validTo.toISOString() } : {}),
      ...(failing ? { failing: { since: failing.since.toISOString(), error: failing.error } } : {}),
    }
  }

  /**
   * Makes the webhooks fail open, so that changes are admitted while no webhook server runs, and stops
   * reconciling. The last controller calls this on graceful shutdown.
   */
  async failOpen(): Promise<void> {
    this.#nextReconcile.cancel()
    this.#stop.abort()
    await this.#injector.failOpen(AbortSignal.timeout(failOpenMs))
  }

  /** Stops reconciling. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#nextReconcile.cancel()
    this.#stop.abort()
    this.#reject?.(new CarillonError('API_CANCELLED', 'the certificates were closed'))
    this.events.removeAllListeners()
  }

  async #reconcile(): Promise<void> {
    const { lookMs = 30_000 } = this.#options
    let delayMs = this.#published === undefined ? Math.min(lookMs, settleMs) : lookMs
    this.#reconciling = true
    try {
      const texts = await this.#ensureSecret()
      // A certificate can be served before the injection if its CA is already trusted, or if there is no
      // certificate yet.
      if (!this.#current || this.#published === texts['ca.crt']) this.#use(texts)
      await this.#publish(texts)
      this.#use(texts)
      this.#resolve?.(this.#current as ServingCertificate)
      this.#recovered()
    } catch (error) {
      if (this.#stop.signal.aborted) return
      delayMs = this.#failed(error)
    }
    this.#reconciling = false
    if (!this.#stop.signal.aborted) this.#nextReconcile.within(delayMs)
  }

  /** Creates or rotates the certificates in the Secret as needed, and returns them. */
  async #ensureSecret(): Promise<CertificateTexts> {
    for (let attemptsLeft = maxRaces; ; attemptsLeft--) {
      const object = await this.#read()
      // If `ca.crt` was deleted from the Secret, keep trusting its CAs: other replicas still serve their
      // certificates.
      const texts = { 'ca.crt': this.#published ?? '', ...textsOf(object) }
      const wanted = this.#rotation.next(texts, this.#clock.date(), this.#published === texts['ca.crt'])
      try {
        if (wanted !== texts) await this.#write(object, wanted)
        return wanted
      } catch (error) {
        const raced = error instanceof CarillonError && lostRace.has(error.code)
        if (!raced || attemptsLeft <= 1) throw error
      }
    }
  }

  async #read(): Promise<KubeObject | undefined> {
    const { namespace } = this.#options
    try {
      return await this.#client.get(
        resourceTypes.secrets,
        { namespace, name: this.#name },
        { signal: this.#stop.signal },
      )
    } catch (error) {
      if (error instanceof CarillonError && error.code === 'API_NOT_FOUND') return undefined
      throw error
    }
  }

  async #write(object: KubeObject | undefined, texts: CertificateTexts): Promise<void> {
    const { namespace } = this.#options
    const { signal } = this.#stop
    const [name, data] = [this.#name, encoded(texts)]
    if (object === undefined) {
      await this.#client.create(
        resourceTypes.secrets,
        { metadata: { namespace, name }, type: 'Opaque', data },
        { signal },
      )
    } else {
      const { resourceVersion } = object.metadata
      const removals = Object.fromEntries(certificateFiles.map(file => [file, null]))
      await this.#client.patch(
        resourceTypes.secrets,
        { namespace, name },
        { metadata: { resourceVersion }, data: { ...removals, ...data } },
        { signal },
      )
    }
    this.#log.info({ secret: `${namespace}/${name}` }, 'renewed the webhook certificates')
  }

  #use(texts: CertificateTexts): void {
    const { 'tls.crt': certificate = '', 'tls.key': key = '' } = texts
    if (this.#current?.certificate === certificate && this.#current.key === key) return
    this.#current = { certificate, key }
    this.#validTo = readCertificates(certificate)[0]?.to
    if (this.#validTo) this.#expiry.set(this.#validTo.getTime() / 1000)
    this.events.emit('certificate:changed', this.#current)
  }

  async #publish(texts: CertificateTexts): Promise<void> {
    const { 'ca.crt': authorities = '' } = texts
    await this.#injector.publish(authorities, this.#stop.signal)
    this.#published = authorities
  }

  #failed(error: unknown): number {
    const failure = asFailure(error, 'cannot reconcile certificates')
    if (this.#failing?.error.message !== failure.message) {
      this.#log.warn(
        { code: failure.code, message: failure.message },
        'cannot reconcile the webhook certificates',
      )
    }
    const attempts = (this.#failing?.attempts ?? 0) + 1
    this.#failing = { since: this.#failing?.since ?? this.#clock.date(), attempts, error: failure }
    return exponentialBackOff({ firstMs: backOffMs, maxMs: maxBackOffMs }, attempts)
  }

  #recovered(): void {
    if (!this.#failing) return
    this.#log.info(
      { since: this.#failing.since.toISOString() },
      'reconciling the webhook certificates works again',
    )
    this.#failing = undefined
  }
}

const encoded = (texts: CertificateTexts): Record<string, string> =>
  Object.fromEntries(
    Object.entries(texts).map(([file, text]) => [file, Buffer.from(text, 'utf8').toString('base64')]),
  )

function textsOf(object: KubeObject | undefined): CertificateTexts {
  const data = object?.data
  if (typeof data !== 'object' || data === null) return {}
  const texts: { -readonly [File in keyof CertificateTexts]: CertificateTexts[File] } = {}
  for (const file of certificateFiles) {
    const value = (data as Readonly<Record<string, unknown>>)[file]
    if (typeof value === 'string') texts[file] = Buffer.from(value, 'base64').toString('utf8')
  }
  return texts
}
