import { join } from 'node:path'
import { CarillonError, type Clock, type Logger, silentLogger } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import { readText } from '../read-text.ts'
import type {
  Certificates,
  CertificatesEvents,
  CertificatesStatus,
  ServingCertificate,
} from './certificates.ts'
import { readCertificates, readKey } from './parsed-certificates.ts'

/** Options of `MountedCertificates`. */
export interface MountedCertificatesOptions {
  /** Folder with `tls.crt` and `tls.key`, such as a mounted Secret. */
  readonly folder: string
  readonly clock: Clock
  readonly log?: Logger
  /**
   * Interval at which the files are read again, in milliseconds.
   * @default 30000
   */
  readonly rereadMs?: number
}

/**
 * Certificates that are managed externally, for instance by cert-manager, which also injects the CA bundle.
 * If the files become unusable, the last valid certificate stays active.
 */
export class MountedCertificates implements Certificates {
  readonly events: EventEmitter<CertificatesEvents> = new EventEmitter()
  readonly #options: MountedCertificatesOptions
  readonly #clock: Clock
  readonly #log: Logger
  #current: ServingCertificate | undefined
  #failing: { readonly since: Date; readonly error: CarillonError } | undefined
  #cancel: (() => void) | undefined
  #closed = false

  constructor(options: MountedCertificatesOptions) {
    this.#options = options
    this.#clock = options.clock
    this.#log = options.log ?? silentLogger
  }

  /** Rejects with `CERTIFICATE_UNUSABLE` when there is no valid certificate. */
  async start(): Promise<ServingCertificate> {
    const current = await this.#read()
    this.#current = current
    this.#schedule()
    return current
  }

  current(): ServingCertificate | undefined {
    return this.#current
  }

  status(): CertificatesStatus {
    const [read] = readCertificates(this.#current?.certificate)
    const failing = this.#failing
    return {
      ...(read ? { validTo: read.to.toISOString() } : {}),
      ...(failing ? { failing: { since: failing.since.toISOString(), error: failing.error } } : {}),
    }
  }

  /** Stops reloading the files. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    this.#cancel?.()
    this.events.removeAllListeners()
  }

  #schedule(): void {
    if (this.#closed) return
    // `start` may be repeated.
    this.#cancel?.()
    this.#cancel = this.#clock.after(this.#options.rereadMs ?? 30_000, () => void this.#reread())
  }

  async #reread(): Promise<void> {
    try {
      const next = await this.#read()
      if (this.#closed) return
      this.#failing = undefined
      if (next.certificate !== this.#current?.certificate || next.key !== this.#current.key) {
        this.#current = next
        this.#log.info({ folder: this.#options.folder }, 'reloaded the certificates')
        this.events.emit('certificate:changed', next)
      }
    } catch (error) {
      const failure = error as CarillonError
      if (this.#failing?.error.message !== failure.message) {
        this.#failing = { since: this.#clock.date(), error: failure }
        this.#log.warn({ code: failure.code, message: failure.message }, 'cannot reload the certificates')
      }
    }
    this.#schedule()
  }

  async #read(): Promise<ServingCertificate> {
    const { folder } = this.#options
    const certificate = await readText(join(folder, 'tls.crt'), 'CERTIFICATE_UNUSABLE')
    const key = await readText(join(folder, 'tls.key'), 'CERTIFICATE_UNUSABLE')
    const [read] = readCertificates(certificate)
    if (!read) throw unusable(folder, 'tls.crt holds no certificate in PEM')
    const found = readKey(key)
    if (!found) throw unusable(folder, 'tls.key holds no private key in PEM without a passphrase')
    // A mounted Secret changes atomically; other folders may be half-written.
    if (!read.x509.checkPrivateKey(found))
      throw unusable(folder, 'tls.key is not the key of the first certificate in tls.crt')
    return { certificate, key }
  }
}

const unusable = (folder: string, why: string): CarillonError =>
  new CarillonError('CERTIFICATE_UNUSABLE', `cannot use the certificates in ${folder}: ${why}`, { folder })
