import type { KeyObject } from 'node:crypto'
import { type Certified, issueLeaf, makeAuthority } from '@carillon/runtime/x509'
import {
  type CertificateTexts,
  coversHost,
  isSignedBy,
  type ParsedCertificate,
  readCertificates,
  readKey,
} from './parsed-certificates.ts'

/** Lifetimes of certificates, and when they are replaced. Times in milliseconds. */
export interface RotationOptions {
  /**
   * Validity of a CA certificate.
   * @default 730 days
   */
  readonly authorityMs?: number
  /**
   * A CA with less remaining validity than this is replaced.
   * @default 180 days
   */
  readonly authorityRenewMs?: number
  /**
   * Validity of a serving certificate.
   * @default 90 days
   */
  readonly leafMs?: number
  /**
   * A serving certificate with less time left than this is replaced.
   * @default 30 days
   */
  readonly leafRenewMs?: number
  /**
   * How long a new CA is trusted before it signs, and how long the old CA stays trusted afterwards.
   * @default 1 hour
   */
  readonly overlapMs?: number
}

/** Issues certificates; tests replace it. */
export interface Mint {
  readonly makeAuthority: typeof makeAuthority
  readonly issueLeaf: typeof issueLeaf
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs

/** How far certificates are backdated to tolerate clock skew. */
const skewMs = hourMs

/**
 * Common name of the CAs that Carillon creates. A CA with another name is foreign: it stays trusted while its
 * serving certificate is in use, but is never used to sign.
 */
const authorityName = 'carillon-webhook-authority'

interface Authority extends ParsedCertificate {
  readonly key: string
}

/** Parsed contents of the Secret. */
interface SecretContents {
  /** The CA bundle. */
  readonly trusted: readonly ParsedCertificate[]
  /** The current signing CA. */
  readonly signer: Authority | undefined
  /** The CA that replaces `signer` after the overlap period. */
  readonly next: Authority | undefined
  readonly leaf: ParsedCertificate | undefined
  readonly leafKey: string
}

/**
 * Rotates the webhook certificates, computing each step from the contents of the Secret alone.
 *
 * A CA rotation has three steps, at least `overlapMs` apart: add the new CA to the bundle, issue a serving
 * certificate from the new CA, drop the old CA. Clients therefore trust the serving certificate at every
 * moment, even while replicas serve different certificates.
 */
export class Rotation {
  readonly #hosts: readonly string[]
  readonly #authorityMs: number
  readonly #authorityRenewMs: number
  readonly #leafMs: number
  readonly #leafRenewMs: number
  readonly #overlapMs: number
  readonly #mint: Mint

  constructor(
    hosts: readonly string[],
    options: RotationOptions = {},
    mint: Mint = { makeAuthority, issueLeaf },
  ) {
    this.#hosts = hosts
    this.#authorityMs = options.authorityMs ?? 730 * dayMs
    this.#authorityRenewMs = options.authorityRenewMs ?? 180 * dayMs
    this.#leafMs = options.leafMs ?? 90 * dayMs
    this.#leafRenewMs = options.leafRenewMs ?? 30 * dayMs
    this.#overlapMs = options.overlapMs ?? hourMs
    this.#mint = mint
  }

  /**
   * Returns the desired contents of the Secret, or `texts` itself if nothing has to change.
   *
   * @param published whether the CAs in `ca.crt` have been injected into the webhook configurations
   */
  next(texts: CertificateTexts, now: Date, published: boolean): CertificateTexts {
    const secret = this.#read(texts, now)
    if (!secret.leaf) return this.#restart(secret, now)
    const { signer, next } = secret
    const needsRotation = signer === undefined || this.#remainingMs(signer, now) < this.#authorityRenewMs
    if (next) {
      const isTrusted = published && this.#age(next, now) >= this.#overlapMs
      if (isTrusted) return this.#issueLeaf({ ...secret, signer: next, next: undefined }, now)
    } else if (needsRotation) {
      return textsOf({ ...secret, next: this.#newAuthority(now) })
    }
    if (
      signer &&
      this.#remainingMs(secret.leaf, now) < this.#leafRenewMs &&
      this.#outlives(signer, secret.leaf)
    ) {
      return this.#issueLeaf(secret, now)
    }
    return this.#dropUnused(texts, secret, now)
  }

  /** Without a valid serving certificate, issues a new certificate immediately and skips the overlap period. */
  #restart(secret: SecretContents, now: Date): CertificateTexts {
    const { next, signer } = secret
    if (signer) return this.#issueLeaf(secret, now)
    return this.#issueLeaf({ ...secret, signer: next ?? this.#newAuthority(now), next: undefined }, now)
  }

  /** Issues a serving certificate from `secret.signer`. */
  #issueLeaf(secret: SecretContents, now: Date): CertificateTexts {
    const signer = secret.signer as Authority
    const to = Math.min(now.getTime() + this.#leafMs, signer.to.getTime())
    const { certificate, key } = this.#mint.issueLeaf(
      { commonName: authorityName, key: signer.key },
      { commonName: this.#hosts[0] ?? '', hosts: this.#hosts, from: backdated(now), to: new Date(to) },
    )
    return { ...textsOf({ ...secret, leaf: undefined }), 'tls.crt': certificate, 'tls.key': key }
  }

  /** Removes CAs from the bundle once their serving certificates are no longer in use. */
  #dropUnused(texts: CertificateTexts, secret: SecretContents, now: Date): CertificateTexts {
    const { signer, next, leaf, trusted } = secret
    if (!leaf || !signer || this.#age(leaf, now) < this.#overlapMs) return texts
    const kept = trusted.filter(
      certificate =>
        certificate.pem === signer.pem || certificate.pem === next?.pem || isSignedBy(leaf, certificate),
    )
    return kept.length === readCertificates(texts['ca.crt']).length
      ? texts
      : textsOf({ ...secret, trusted: kept })
  }

  #read(texts: CertificateTexts, now: Date): SecretContents {
    const trusted = readCertificates(texts['ca.crt']).filter(
      certificate => certificate.x509.ca && isValid(certificate, now),
    )
    const [leaf] = readCertificates(texts['tls.crt'])
    const leafKey = readKey(texts['tls.key'])
    const usable =
      leaf &&
      leafKey &&
      leaf.x509.checkPrivateKey(leafKey) &&
      isValid(leaf, now) &&
      this.#hosts.every(host => coversHost(leaf, host)) &&
      trusted.some(authority => isSignedBy(leaf, authority))
    return {
      trusted,
      signer: findOwnAuthority(trusted, texts['ca.key']),
      next: findOwnAuthority(trusted, texts['ca.key.next']),
      leaf: usable ? leaf : undefined,
      leafKey: texts['tls.key'] ?? '',
    }
  }

  #newAuthority(now: Date): Authority {
    const to = new Date(now.getTime() + this.#authorityMs)
    const created: Certified = this.#mint.makeAuthority({
      commonName: authorityName,
      from: backdated(now),
      to,
    })
    const [read] = readCertificates(created.certificate)
    return { ...(read as ParsedCertificate), key: created.key }
  }

  #remainingMs({ to }: ParsedCertificate, now: Date): number {
    return to.getTime() - now.getTime()
  }

  #age({ from }: ParsedCertificate, now: Date): number {
    return now.getTime() - from.getTime() - skewMs
  }

  /** Whether a renewed serving certificate would expire later than the current certificate. */
  #outlives(signer: Authority, leaf: ParsedCertificate): boolean {
    return signer.to.getTime() > leaf.to.getTime()
  }
}

const backdated = (now: Date): Date => new Date(now.getTime() - skewMs)

const isValid = ({ from, to }: ParsedCertificate, now: Date): boolean => from <= now && now < to

/** Finds the Carillon CA that belongs to a private key. */
function findOwnAuthority(
  trusted: readonly ParsedCertificate[],
  text: string | undefined,
): Authority | undefined {
  const key: KeyObject | undefined = readKey(text)
  if (key?.asymmetricKeyDetails?.namedCurve !== 'prime256v1') return undefined
  const found = trusted.find(
    ({ x509 }) => x509.subject === `CN=${authorityName}` && x509.checkPrivateKey(key),
  )
  return found && { ...found, key: text as string }
}

/** Serializes the Secret. The signing CA comes first, for clients that read only one certificate. */
function textsOf({ trusted, signer, next, leaf, leafKey }: SecretContents): CertificateTexts {
  const all = [...(signer ? [signer] : []), ...trusted, ...(next ? [next] : [])].map(
    certificate => certificate.pem,
  )
  return {
    'ca.crt': [...new Set(all)].join(''),
    ...(signer ? { 'ca.key': signer.key } : {}),
    ...(next ? { 'ca.key.next': next.key } : {}),
    ...(leaf ? { 'tls.crt': leaf.pem, 'tls.key': leafKey } : {}),
  }
}
