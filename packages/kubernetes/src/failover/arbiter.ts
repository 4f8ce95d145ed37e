import { randomUUID } from 'node:crypto'
import type { CarillonError, Logger } from '@carillon/runtime'
import { backOffMs, Debounce } from '@carillon/runtime/unstable'
import {
  FailoverClaimLease,
  type FailoverClaimLeaseOptions,
  failoverClaimLeaseName,
} from './failover-claim-lease.ts'
import { type FailoverClaim, nodesOf } from './failover-claims.ts'
import { type HostLiveness, responsiveNodes } from './host-liveness.ts'

/** Options of an `Arbiter`. It calls `changed` whenever `reconcile` is due. */
export interface ArbiterOptions extends FailoverClaimLeaseOptions {
  readonly hosts: HostLiveness
  readonly log: Logger
}

/** What this controller needs a claim for. */
export interface Demand {
  /** Pods or endpoints on dead hosts are yet to be marked. */
  readonly hasWork: boolean
  /** Nodes for which a mark or its reversal may still reach the API server. */
  readonly unsettled: ReadonlySet<string>
}

/** How long a write of the claim permits new patches, in milliseconds. Less than `challengeTimeoutMs`. */
const permitMs = 2000
/** How long a claim is disputed before it is challenged, in milliseconds. */
const challengeAfterMs = 2000
/** How long a holder may take to respond to a challenge, in milliseconds, in addition to the API server's latency. */
const challengeTimeoutMs = 3000
/** Bounds of the back-off after a failed write, in milliseconds. */
const minRetryMs = 100
const maxRetryMs = 2000

const sameNames = (a: readonly string[], b: readonly string[]): boolean => a.join() === b.join()

/**
 * Decides which controllers may mark Pods, by conditional writes to one Lease. Invariants:
 *
 * - A controller marks Pods only on nodes that it has just claimed. The writes are serialized, so of two
 *   controllers, the later one knows the claim of the earlier one, however stale its watch is.
 * - A controller that gets responses from a node that another controller claims as down is on the other side
 *   of a partition. It claims and marks nothing more.
 * - A node stays claimed until the holder's writes have settled, and its endpoints do not count as available.
 *   Its release changes `epoch`, after which a controller must list the EndpointSlices again.
 * - Only a claim whose holder ignores a challenge is removed by another controller. Claims do not expire, so
 *   an outage of the API server removes none.
 */
export class Arbiter {
  readonly #options: ArbiterOptions
  readonly #lease: FailoverClaimLease
  readonly #wake: Debounce
  readonly #holder: string = randomUUID()
  #serial = 0
  /** When the API server last accepted this controller's claim. */
  #claimedAt = Number.NEGATIVE_INFINITY
  /** When each disputed claim was first seen in its current state. */
  #disputedSince = new Map<string, number>()
  #writing: Promise<void> | undefined
  #failures = 0
  #retryAt = Number.NEGATIVE_INFINITY
  #isWriteForbidden = false
  /** The result of `#warning` that was logged last. */
  #loggedWarning: string | undefined
  #isClosed = false

  constructor(options: ArbiterOptions) {
    this.#options = options
    this.#lease = new FailoverClaimLease(options)
    this.#wake = new Debounce(options.clock, options.changed)
  }

  /** See `FailoverClaimRecord.epoch`. */
  get epoch(): string {
    return this.#lease.record.epoch
  }

  /** The write in flight, if any. Never rejects. */
  get writing(): Promise<void> | undefined {
    return this.#writing
  }

  start(): void {
    this.#lease.start()
  }

  /** Resumes the watch with a new request. */
  reopen(): void {
    this.#lease.reopen()
  }

  close(): void {
    this.#isClosed = true
    this.#wake.cancel()
    this.#lease.stop()
  }

  /** The nodes on which any controller may have marked Pods that the EndpointSlices do not show yet. */
  claimedNodes(): readonly string[] {
    return this.#lease.record.claims.flatMap(nodesOf)
  }

  /** The dead nodes on which this controller may start a patch now. */
  permittedNodes(): ReadonlySet<string> {
    const { hosts, clock, requests } = this.#options
    const dead = hosts.dead()
    const hasLapsed = clock.now() - this.#claimedAt >= permitMs + requests.latencyMs
    if (hasLapsed || this.#isContradicted()) return new Set()
    return new Set(this.#ownClaim()?.down.filter(node => dead.has(node)))
  }

  /** Starts the write that is due, if any: of this controller's claim, a challenge, or a removal. */
  reconcile(demand: Demand): void {
    if (this.#isClosed || this.#writing) return
    if (demand.hasWork) this.#logWarning()
    if (this.#lease.isForbidden) return
    const waitMs = this.#retryAt - this.#options.clock.now()
    if (waitMs > 0) {
      this.#wake.within(waitMs)
      return
    }
    const mayClaim = demand.hasWork && !this.#isContradicted()
    const own = this.#nextClaim(mayClaim, demand.unsettled)
    const before = this.#unownedBucketClaims()
    const foreign = this.#resolveDisputes(before)
    const renewInMs = this.#claimedAt + permitMs / 2 - this.#options.clock.now()
    const isRenewalDue = mayClaim && renewInMs <= 0
    const hasDisputeChanged = before.some((claim, index) => claim !== foreign[index])
    if (isRenewalDue || hasDisputeChanged || this.#differsFromRecord(own))
      this.#writing = this.#write(nodesOf(own).length > 0 ? [...foreign, own] : foreign)
    else if (mayClaim) this.#wake.within(renewInMs)
  }

  get #isForbidden(): boolean {
    return this.#lease.isForbidden || this.#isWriteForbidden
  }

  #ownClaim(): FailoverClaim | undefined {
    return this.#lease.record.claims.find(({ holder }) => holder === this.#holder)
  }

  #unownedBucketClaims(): readonly FailoverClaim[] {
    return this.#lease.record.claims.filter(({ holder }) => holder !== this.#holder)
  }

  #isContradicted(): boolean {
    const isResponsive = responsiveNodes(this.#options.hosts)
    return this.#unownedBucketClaims().some(({ down }) => down.some(isResponsive))
  }

  #nextClaim(mayClaim: boolean, unsettled: ReadonlySet<string>): FailoverClaim {
    const held = this.#ownClaim()?.down ?? []
    const down = [...this.#options.hosts.dead()].filter(node => mayClaim || held.includes(node)).toSorted()
    const recovering = [...unsettled].filter(node => !down.includes(node)).toSorted()
    return { holder: this.#holder, serial: this.#serial + 1, down, recovering, challenged: false }
  }

  #differsFromRecord(next: FailoverClaim): boolean {
    const { down = [], recovering = [], challenged = false } = this.#ownClaim() ?? {}
    return challenged || !sameNames(down, next.down) || !sameNames(recovering, next.recovering)
  }

  /** Returns the claims with due challenges and removals. A claim is disputed if it has a node that is not silent here. */
  #resolveDisputes(claims: readonly FailoverClaim[]): readonly FailoverClaim[] {
    const { hosts, clock, requests } = this.#options
    const silent = hosts.silent()
    const before = this.#disputedSince
    this.#disputedSince = new Map()
    return claims.flatMap(claim => {
      if (nodesOf(claim).every(node => silent.has(node))) return [claim]
      const key = `${claim.holder} ${claim.serial} ${claim.challenged}`
      const since = before.get(key) ?? clock.now()
      this.#disputedSince.set(key, since)
      // The holder needs a watch event and a write, and perhaps a read after a conflict.
      const waitMs = claim.challenged ? challengeTimeoutMs + 3 * requests.latencyMs : challengeAfterMs
      const remainingMs = since + waitMs - clock.now()
      if (remainingMs <= 0) return claim.challenged ? [] : [{ ...claim, challenged: true }]
      this.#wake.within(remainingMs)
      return [claim]
    })
  }

  async #write(claims: readonly FailoverClaim[]): Promise<void> {
    this.#serial++
    try {
      const isWritten = await this.#lease.write(claims, `${this.#holder}/${this.#serial}`)
      if (isWritten) this.#claimedAt = this.#options.clock.now()
      this.#failures = 0
      this.#isWriteForbidden = false
    } catch (error) {
      this.#onFailure(error as CarillonError)
    }
    this.#writing = undefined
    if (!this.#isClosed) this.#options.changed()
  }

  #onFailure({ code, message }: CarillonError): void {
    if (this.#isClosed) return
    const { clock, log } = this.#options
    if (this.#failures === 0) log.warn({ code, message }, 'cannot write the Pod failover Lease; retrying')
    this.#retryAt = clock.now() + backOffMs({ firstMs: minRetryMs, maxMs: maxRetryMs }, ++this.#failures)
    this.#isWriteForbidden = code === 'API_FORBIDDEN'
    // The holders may be unable to write too, so their time to respond starts again.
    this.#disputedSince.clear()
  }

  #logWarning(): void {
    const warning = this.#warning()
    if (warning !== undefined && warning !== this.#loggedWarning)
      this.#options.log.warn({ lease: failoverClaimLeaseName }, warning)
    this.#loggedWarning = warning
  }

  #warning(): string | undefined {
    if (this.#isForbidden)
      return 'no permission for the Pod failover Lease: the Pods of failed nodes stay ready; update the RBAC roles'
    if (this.#isContradicted())
      return 'marking no Pods: another controller has declared a node down that responds to this controller'
    return undefined
  }
}
