import type { AwaitedAddress } from '@carillon/model'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'
import type { Demand } from './demand.ts'
import { isRefusal, refused, unavailable } from './errors.ts'
import type { Ipam, IpamRecord, IpamRequestOptions } from './ipam.ts'
import { type Change, type KnownRecord, PoolRecords } from './pool-records.ts'
import { nameOf, serviceOf } from './record-name.ts'

/** Options that the reconcilers of all pools share. */
export interface ReconcilerOptions {
  readonly ipam: Ipam
  /** Identifies this cluster's records in the IPAM. */
  readonly cluster: string
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  /** How long an unused record is kept before it is deleted, in milliseconds. */
  readonly idleMs: number
  /** Called once per reason when the IP that a Service has cannot be recorded. `service`: `namespace/name`. */
  readonly conflict: (service: string, message: string) => void
}

/** One operation on the IPAM. */
export interface Task {
  readonly kind: 'list' | Change['kind']
  readonly dueAt: number
  /** Consecutive failures so far. */
  readonly failures: number
  /** Never rejects. Resolves with false if the IPAM was unavailable. */
  readonly run: () => Promise<boolean>
}

interface Failure {
  readonly message: string
  readonly isRefusal: boolean
  readonly count: number
  readonly retryAt: number
}

/** The interval at which records are listed, because users may edit them. */
const listIntervalMs = 600_000

/** The retry interval of a request that the IPAM refused. */
const refusalRetryMs = 60_000

/** The retry interval of a request that failed. */
const retry = { firstMs: 1000, maxMs: 60_000 }

/** If more different writes than this fail in a row, the cause is not a single record, and the whole pool backs off. */
const maxFailedWrites = 8

const listKey = 'list'
const recordKey = (address: string): string => `record ${address}`
const allocateKey = ({ service, family }: AwaitedAddress): string => `allocate ${service} ${family}`

function keyOf(change: Change): string {
  if (change.kind === 'allocate') return allocateKey(change.awaited)
  return change.kind === 'release' ? `release ${change.address}` : recordKey(change.address)
}

/**
 * Turns the pending changes of one pool into tasks, and tracks their failures. A failure delays only its own task.
 *
 * A write that fails without a refusal may have had its effect, so no other write starts until the pool has been listed
 * again. That list also distinguishes a problem with one record from an outage: only a failed list is an outage.
 */
export class PoolReconciler implements Disposable {
  readonly records: PoolRecords
  readonly #options: ReconcilerOptions
  readonly #failures = new Map<string, Failure>()
  readonly #reportedUnmarked = new Set<string>()
  readonly #stop = new AbortController()
  #listAt = Number.NEGATIVE_INFINITY
  /** False until the first list, and after a write with an unknown outcome. */
  #isInSync = false
  /** The errors of the different writes that have failed since the last success. */
  #failedWrites: string[] = []

  constructor(demand: Demand, options: ReconcilerOptions) {
    this.#options = options
    this.records = new PoolRecords(demand, options.clock.now())
  }

  /** Whether the last list succeeded; undefined before the first attempt. */
  get isReachable(): boolean | undefined {
    if (this.#failures.has(listKey)) return false
    return Number.isFinite(this.#listAt) ? true : undefined
  }

  /** Why an awaited IP has not been allocated, if a reason is known. */
  failureOf(awaited: AwaitedAddress): string | undefined {
    const { address } = awaited
    if (address !== undefined && this.records.demand.isAnycast(address))
      return `${address} is the subnet-router anycast address: request another IP`
    const key = address === undefined ? allocateKey(awaited) : recordKey(address)
    const failure = this.#failures.get(listKey) ?? this.#failures.get(key)
    return failure?.message ?? this.#failedWrites[maxFailedWrites]
  }

  /** All tasks, whether due or not. */
  tasks(): readonly Task[] {
    const { clock, idleMs } = this.#options
    const list = this.#task('list', listKey, this.#listAt, () => this.#list())
    if (!this.#isInSync || this.#listAt <= clock.now()) return [list]
    const isRefused = (address: string): boolean => this.#failures.get(recordKey(address))?.isRefusal === true
    const changes = new Map(this.records.changes(isRefused).map(change => [keyOf(change), change]))
    for (const key of this.#failures.keys()) if (!changes.has(key)) this.#failures.delete(key)
    const writes = [...changes].map(([key, change]) => {
      const dueAt = change.kind === 'release' ? change.idleSince + idleMs : Number.NEGATIVE_INFINITY
      return this.#task(change.kind, key, dueAt, () => this.#apply(change), change)
    })
    return [list, ...writes]
  }

  /** Cancels the writes that have not been sent. */
  [Symbol.dispose](): void {
    this.#stop.abort()
  }

  get #requestOptions(): IpamRequestOptions {
    return { ...this.records.demand.pool.ipam, signal: this.#stop.signal }
  }

  #task(
    kind: Task['kind'],
    key: string,
    dueAt: number,
    operation: () => Promise<void>,
    change?: Change,
  ): Task {
    const { retryAt = dueAt, count = 0 } = this.#failures.get(key) ?? {}
    const run = async (): Promise<boolean> => {
      try {
        await operation()
        this.#failures.delete(key)
        if (change) this.#failedWrites = []
        return true
      } catch (error) {
        if (!this.#stop.signal.aborted) this.#noteFailure(key, error as Error, change)
        return isRefusal(error)
      }
    }
    return { kind, dueAt: Math.max(dueAt, retryAt), failures: count, run }
  }

  #noteFailure(key: string, error: Error, change: Change | undefined): void {
    const { clock, random } = this.#options
    const { message } = error
    const now = clock.now()
    const before = this.#failures.get(key)
    const count = (before?.count ?? 0) + 1
    const retryAfterMs = error instanceof CarillonError ? Number(error.details.retryAfterMs ?? 0) : 0
    const delayMs = isRefusal(error) ? refusalRetryMs : retryAfterMs || backOffMs({ ...retry, random }, count)
    const failure = { message, isRefusal: isRefusal(error), count, retryAt: now + delayMs }
    this.#failures.set(key, failure)
    if (before?.message !== message) this.#report(error, change)
    if (!change || failure.isRefusal) return
    if (!before && retryAfterMs === 0) this.#failedWrites.push(message)
    const excess = this.#failedWrites.length - maxFailedWrites
    this.#isInSync = false
    this.#listAt = now + (excess > 0 ? backOffMs({ ...retry, random }, excess) : 0)
  }

  #report(err: Error, change: Change | undefined): void {
    const { log, conflict } = this.#options
    const { pool, assigned } = this.records.demand
    if (!change) {
      log.warn(
        { err, pool: pool.name },
        'cannot list the IPAM records: Services keep their IPs, and new Services wait',
      )
    } else if (change.kind === 'release') {
      this.#logRecord('warn', change, `deleting an IPAM record failed: ${err.message}`)
    } else if (change.kind !== 'allocate') {
      if (assigned.has(change.address) && isRefusal(err)) conflict(change.service, err.message)
      else this.#logRecord('warn', change, `writing an IPAM record failed: ${err.message}`)
    }
  }

  #logRecord(
    level: 'info' | 'warn',
    { address, service }: { readonly address: string; readonly service: string },
    message: string,
  ): void {
    const { log, cluster } = this.#options
    log[level](
      { pool: this.records.demand.pool.name, ip: address, record: nameOf(service, cluster) },
      message,
    )
  }

  async #list(): Promise<void> {
    const { cluster, clock, log } = this.#options
    const listed = (await this.#read()).flatMap(
      ({ address, name, ownership, bare }): [string, KnownRecord][] => {
        const service = serviceOf(name, cluster)
        return service !== undefined && this.records.demand.contains(address)
          ? [[address, { service, ownership, bare }]]
          : []
      },
    )
    if (this.#failures.has(listKey))
      log.info({ pool: this.records.demand.pool.name }, 'the IPAM is reachable again')
    this.records.replace(listed, clock.now())
    this.#listAt = clock.now() + listIntervalMs
    this.#isInSync = true
    for (const [address, record] of listed) {
      const { service, ownership } = record
      if (ownership === 'marked' || this.records.wantedService(address, record) === service) continue
      if (this.#reportedUnmarked.has(address)) continue
      this.#reportedUnmarked.add(address)
      this.#logRecord(
        'warn',
        { address, service },
        'an IPAM record has no ownership mark and matches no Service, so it is left unchanged: delete it if it is unused',
      )
    }
  }

  async #read(): Promise<readonly IpamRecord[]> {
    const { ipam, cluster } = this.#options
    const blocks = this.records.demand.blocks()
    if (ipam.listWithOwnership) return ipam.listWithOwnership(cluster, blocks, this.#requestOptions)
    const names = await ipam.list(cluster, blocks, this.#requestOptions)
    return [...names].map(([address, name]) => ({ address, name, ownership: 'marked' }))
  }

  #apply(change: Change): Promise<void> {
    if (change.kind === 'allocate') return this.#allocate(change.awaited)
    const { address, service } = change
    return change.kind === 'release' ? this.#release(address, service) : this.#record(address, service)
  }

  async #allocate({ service, family }: AwaitedAddress): Promise<void> {
    const { ipam, cluster, clock } = this.#options
    const { demand } = this.records
    const address = await ipam.take(nameOf(service, cluster), demand.blocks(family), this.#requestOptions)
    if (!demand.contains(address) || address.includes(':') !== (family === 6)) {
      await this.#release(address, service)
      throw refused(`the IPAM allocated ${address}, which is not an IPv${family} address of the pool`)
    }
    // Either the IPAM has lost records, or it repeats itself. The list that follows this failure shows which.
    if (this.records.all.has(address))
      throw unavailable(`the IPAM allocated ${address}, which it had allocated before`)
    this.records.set(address, { service, ownership: 'marked' }, clock.now())
  }

  async #record(address: string, service: string): Promise<void> {
    const { ipam, cluster, clock } = this.#options
    const block = this.records.demand.blockWith(address) ?? `${address}-${address}`
    const { ownership = 'marked', bare, isBorrowed: wasBorrowed } = this.records.all.get(address) ?? {}
    const adoptsBare =
      !wasBorrowed && bare !== undefined && this.records.demand.explains(address, service, bare.createdAt)
    await ipam.keep(nameOf(service, cluster), address, block, { ...this.#requestOptions, adoptsBare })
    const isBorrowed = ownership === 'unmarked' && !adoptsBare
    this.records.set(
      address,
      { service, ownership: isBorrowed ? ownership : 'marked', isBorrowed },
      clock.now(),
    )
    if (ownership === 'marked') return
    const message = isBorrowed
      ? 'using an IPAM record without owning it: it will outlast the Service'
      : 'adopted an IPAM record'
    this.#logRecord('info', { address, service }, message)
  }

  async #release(address: string, service: string): Promise<void> {
    const { ipam, cluster } = this.#options
    const block = this.records.demand.blockWith(address)
    await ipam.giveBack(nameOf(service, cluster), address, block, this.#requestOptions)
    this.records.delete(address)
    this.#logRecord('info', { address, service }, 'deleted the IPAM record of an unused IP')
  }
}
