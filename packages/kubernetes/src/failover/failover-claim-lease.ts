import type { CarillonError, Clock } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { Informer } from '../source/informer.ts'
import { ObjectList } from '../source/object-list.ts'
import { reflectorDefaults } from '../source/reflector-state.ts'
import { asNewAs } from '../writers/resource-version.ts'
import {
  type FailoverClaim,
  type FailoverClaimRecord,
  readRecord,
  withFailoverClaims,
} from './failover-claims.ts'
import type { HedgedRequests } from './hedged-requests.ts'

/** Name of the Lease in which the controllers record their claims. */
export const failoverClaimLeaseName = 'carillon-pod-failover'

/** Options of a `FailoverClaimLease`. */
export interface FailoverClaimLeaseOptions {
  readonly client: Client
  readonly requests: HedgedRequests
  readonly namespace: string
  readonly clock: Clock
  readonly random: () => number
  /** Called when the watch has changed `record` or `isForbidden`. */
  readonly changed: () => void
}

const codeOf = (error: unknown): string => (error as CarillonError).code
const versionOf = (lease: KubeObject | undefined): string => lease?.metadata.resourceVersion ?? ''

/** Watches the Pod failover Lease, so that a conditional write needs no read before it. */
export class FailoverClaimLease {
  readonly #options: FailoverClaimLeaseOptions
  readonly #watched = new ObjectList()
  readonly #informer: Informer
  /** The newest version that the watch or a response has shown. */
  #lease: KubeObject | undefined
  #record: FailoverClaimRecord = readRecord(undefined)
  #isForbidden = false

  constructor(options: FailoverClaimLeaseOptions) {
    const { client, clock, namespace, random } = options
    this.#options = options
    this.#informer = new Informer({
      kind: { type: resourceTypes.leases },
      client,
      clock,
      selection: { namespace, fieldSelector: `metadata.name=${failoverClaimLeaseName}` },
      store: this.#watched,
      config: { ...reflectorDefaults, random, paged: true },
      listener: {
        changed: () => {
          this.#setIfNewer(this.#watched.items()[0])
          options.changed()
        },
        synced: () => this.#setForbidden(false),
        failing: ({ code }) => {
          if (code === 'API_FORBIDDEN') this.#setForbidden(true)
        },
        recovered: () => this.#setForbidden(false),
      },
    })
  }

  get record(): FailoverClaimRecord {
    return this.#record
  }

  /** Whether RBAC denies the watch. */
  get isForbidden(): boolean {
    return this.#isForbidden
  }

  start(): void {
    this.#informer.start()
  }

  /** Resumes the watch with a new request, because the server of the current request may be down. */
  reopen(): void {
    this.#informer.reopen()
  }

  stop(): void {
    this.#informer.stop()
  }

  /** Replaces the claims, provided that `record` is current. Otherwise reads the Lease and resolves to false. */
  async write(claims: readonly FailoverClaim[], nextEpoch: string): Promise<boolean> {
    const { client, requests, namespace } = this.#options
    const name = { namespace, name: failoverClaimLeaseName }
    const exists = this.#lease !== undefined
    const next = withFailoverClaims(this.#lease ?? { metadata: name }, claims, nextEpoch)
    try {
      const written = await requests.call(signal =>
        exists
          ? client.update(resourceTypes.leases, name, next, { signal })
          : client.create(resourceTypes.leases, next, { signal }),
      )
      this.#setIfNewer(written)
      return true
    } catch (error) {
      const staleCodes = exists ? ['API_CONFLICT', 'API_NOT_FOUND'] : ['API_EXISTS']
      if (!staleCodes.includes(codeOf(error))) throw error
    }
    // The watch has already delivered the conflicting write.
    if (versionOf(this.#lease) !== versionOf(next)) return false
    await this.#read()
    return false
  }

  async #read(): Promise<void> {
    const { client, requests, namespace } = this.#options
    const before = this.#lease
    const lease = await requests
      .call(signal =>
        client.get(resourceTypes.leases, { namespace, name: failoverClaimLeaseName }, { signal }),
      )
      .catch((error: unknown) => {
        if (codeOf(error) !== 'API_NOT_FOUND') throw error
        return undefined
      })
    // Versions are compared only if the watch has raced the read, because an etcd restore turns them back.
    if (this.#lease === before) this.#set(lease)
    else this.#setIfNewer(lease)
  }

  #setIfNewer(lease: KubeObject | undefined): void {
    if (lease && asNewAs(versionOf(lease), versionOf(this.#lease))) this.#set(lease)
  }

  #set(lease: KubeObject | undefined): void {
    this.#lease = lease
    this.#record = readRecord(lease)
  }

  #setForbidden(isForbidden: boolean): void {
    if (isForbidden === this.#isForbidden) return
    this.#isForbidden = isForbidden
    this.#options.changed()
  }
}
