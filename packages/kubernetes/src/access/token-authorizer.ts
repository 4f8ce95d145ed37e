import { createHash } from 'node:crypto'
import { CarillonError, type Clock, type Logger, silentLogger } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import { review } from './review.ts'

/** Whether a request is allowed. `unavailable`: no decision could be obtained from the API server. */
export type Decision = 'allowed' | 'unauthenticated' | 'forbidden' | 'unavailable'

/** Options of a `TokenAuthorizer`. */
export interface TokenAuthorizerOptions {
  /** The client's account needs `create` on `tokenreviews` and `subjectaccessreviews`. */
  readonly client: Client
  readonly clock: Clock
  readonly log?: Logger
  /**
   * How long a permission is cached, in milliseconds.
   * @default 60000
   */
  readonly allowedMs?: number
  /**
   * How long a refusal is cached, in milliseconds: short, so that a new permission takes effect soon.
   * @default 10000
   */
  readonly refusedMs?: number
  /**
   * How long an expired decision is still used while the API server is unavailable, in milliseconds.
   * @default 600000
   */
  readonly staleMs?: number
  /**
   * Timeout of a review, in milliseconds.
   * @default 5000
   */
  readonly timeoutMs?: number
  /** @default 1000 */
  readonly maxDecisions?: number
  /**
   * Maximum number of concurrent reviews.
   * @default 8
   */
  readonly maxReviews?: number
}

interface CachedDecision {
  readonly decision: Exclude<Decision, 'unavailable'>
  readonly at: number
}

/** RFC 6750 section 2.1. */
const tokenShape = /^[A-Za-z0-9._~+/-]+=*$/

/**
 * Authorizes requests by bearer token as Kubernetes does: with a TokenReview, then a SubjectAccessReview for
 * `get` on a non-resource URL. Decisions are cached by a hash of the token, and for longer while the API
 * server is unreachable. A request without a decision is refused.
 *
 * @example
 * ```ts
 * import { systemClock } from 'carillon/core'
 * import { connect, TokenAuthorizer } from 'carillon/kubernetes'
 *
 * const { client } = await connect()
 * const authorizer = new TokenAuthorizer({ client, clock: systemClock })
 * console.log(await authorizer.admit('Bearer TOKEN', '/metrics'))
 * ```
 */
export class TokenAuthorizer {
  readonly #client: Client
  readonly #clock: Clock
  readonly #log: Logger
  readonly #limits: Required<Omit<TokenAuthorizerOptions, 'client' | 'clock' | 'log'>>
  readonly #decisions = new Map<string, CachedDecision>()
  readonly #pending = new Map<string, Promise<Decision>>()
  #loggedError: string | undefined

  constructor(options: TokenAuthorizerOptions) {
    const { client, clock, log = silentLogger, ...limits } = options
    this.#client = client
    this.#clock = clock
    this.#log = log
    this.#limits = {
      allowedMs: 60_000,
      refusedMs: 10_000,
      staleMs: 600_000,
      timeoutMs: 5000,
      maxDecisions: 1000,
      maxReviews: 8,
      ...limits,
    }
  }

  /** @param authorization the header of the request, `Bearer …` */
  async admit(authorization: string | undefined, path: string): Promise<Decision> {
    const token = /^Bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
    if (token === undefined || !tokenShape.test(token)) return 'unauthenticated'
    const key = createHash('sha256').update(`${path}\n${token}`).digest('base64')
    const cached = this.#decisions.get(key)
    if (cached && this.#age(cached) < this.#freshMs(cached)) return cached.decision
    const pending = this.#pending.get(key)
    if (pending) return pending
    if (this.#pending.size >= this.#limits.maxReviews) return this.#stale(cached)
    const reviewing = this.#review(token, path, key, cached).finally(() => this.#pending.delete(key))
    this.#pending.set(key, reviewing)
    return reviewing
  }

  async #review(
    token: string,
    path: string,
    key: string,
    cached: CachedDecision | undefined,
  ): Promise<Decision> {
    try {
      const decision = await review(this.#client, token, path, this.#limits.timeoutMs)
      this.#cache(key, { decision, at: this.#clock.now() })
      this.#loggedError = undefined
      return decision
    } catch (error) {
      const message = error instanceof CarillonError ? error.message : String(error)
      if (this.#loggedError !== message) this.#log.warn({ message }, 'cannot authorize requests for metrics')
      this.#loggedError = message
      return this.#stale(cached)
    }
  }

  #stale(cached: CachedDecision | undefined): Decision {
    return cached && this.#age(cached) < this.#limits.staleMs ? cached.decision : 'unavailable'
  }

  /** Caches a decision; the oldest are evicted. */
  #cache(key: string, decision: CachedDecision): void {
    this.#decisions.delete(key)
    this.#decisions.set(key, decision)
    for (const oldest of this.#decisions.keys()) {
      if (this.#decisions.size <= this.#limits.maxDecisions) break
      this.#decisions.delete(oldest)
    }
  }

  #age({ at }: CachedDecision): number {
    return this.#clock.now() - at
  }

  #freshMs({ decision }: CachedDecision): number {
    return decision === 'allowed' ? this.#limits.allowedMs : this.#limits.refusedMs
  }
}
