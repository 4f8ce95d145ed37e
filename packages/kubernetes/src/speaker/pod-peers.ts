import type { Clock, Logger } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import { resourceTypes } from '../client/resource-type.ts'

/** Options of `PodPeers`. */
export interface PodPeersOptions {
  readonly client: Client
  readonly namespace: string
  /** Label selector of the speakers' pods: `app=metallb,component=speaker`. */
  readonly labels: string
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  /**
   * Poll interval in milliseconds, plus up to 25 % jitter. Grows in proportion to the number of Pods above
   * 200.
   * @default 300000
   */
  readonly everyMs?: number
  /**
   * Whether all speakers are gossip members. Until then the first polls come sooner, because speakers that
   * start at the same time may miss each other.
   * @default never
   */
  readonly complete?: () => boolean
}

/** A speaker's Pod: its node and its IP. */
export interface SpeakerPod {
  readonly node: string | undefined
  readonly address: string
}

interface PodLike {
  readonly metadata?: { readonly deletionTimestamp?: string }
  readonly spec?: { readonly nodeName?: string }
  readonly status?: { readonly podIP?: unknown; readonly phase?: unknown }
}

/** Interval at which the known addresses are reported, in milliseconds; up to a quarter longer. */
const reportMs = 30_000

/** Above this number of Pods the poll interval grows. Every speaker lists all Pods, so the load would otherwise be quadratic. */
const manyPods = 200

/** First retry interval in milliseconds; it doubles up to `reportMs`. */
const firstRetryMs = 1000

/**
 * Discovers gossip peers by polling the IPs of the speaker Pods. Between polls it reports the known IPs
 * again, so that a lost member is rejoined. While the API server is unreachable, the last list is kept.
 */
export class PodPeers implements AsyncDisposable {
  readonly #options: PodPeersOptions
  readonly #found: (addresses: readonly string[], pods: readonly SpeakerPod[]) => void
  readonly #stop = new AbortController()
  #cancel: (() => void) | undefined
  #failures = 0
  #polls = 0
  #polledAt = 0
  #pods: readonly SpeakerPod[] = []

  /** @param found called with the addresses of all speakers' pods, after each poll and in between */
  constructor(
    options: PodPeersOptions,
    found: (addresses: readonly string[], pods: readonly SpeakerPod[]) => void,
  ) {
    this.#options = options
    this.#found = found
  }

  /** Polls for the first time, and then periodically. Resolves after the first poll, even if it failed. */
  async start(): Promise<void> {
    await this.look()
    this.#schedule()
  }

  /** Polls once. Returns the number of addresses; undefined after a failure. */
  async look(): Promise<number | undefined> {
    const { client, namespace, labels, log, clock } = this.#options
    this.#polledAt = clock.now()
    try {
      const { items } = await client.listAll(resourceTypes.pods, {
        namespace,
        labelSelector: labels,
        resourceVersion: '0',
        signal: this.#stop.signal,
      })
      const pods = (items as readonly PodLike[]).flatMap(({ metadata, spec, status }) => {
        const isTerminated = metadata?.deletionTimestamp !== undefined || status?.phase === 'Failed'
        const address = status?.podIP
        return !isTerminated && typeof address === 'string' && address !== ''
          ? [{ node: spec?.nodeName, address }]
          : []
      })
      this.#failures = 0
      this.#polls++
      this.#pods = pods
      if (!this.#stop.signal.aborted) this.#report()
      return pods.length
    } catch (error) {
      if (this.#stop.signal.aborted) return undefined
      if (this.#failures++ === 0) log.warn({ err: error }, 'cannot list the speaker Pods to discover peers')
      return undefined
    }
  }

  #report(): void {
    const addresses = this.#pods.map(({ address }) => address)
    this.#found(addresses, this.#pods)
  }

  #schedule(): void {
    const { clock, random, everyMs = reportMs } = this.#options
    const longest = Math.min(everyMs, reportMs)
    const ms =
      this.#failures === 0 ? longest : backOffMs({ firstMs: firstRetryMs, maxMs: longest }, this.#failures)
    this.#cancel = clock.after(ms * (1 + random() / 4), () => {
      void this.#pollOrReport().then(() => {
        if (!this.#stop.signal.aborted) this.#schedule()
      })
    })
  }

  async #pollOrReport(): Promise<void> {
    const due = this.#options.clock.now() - this.#polledAt >= this.#pollMs()
    if (due || this.#failures > 0) await this.look()
    else this.#report()
  }

  #pollMs(): number {
    const { everyMs = 300_000, complete } = this.#options
    const soonMs = backOffMs({ firstMs: reportMs, maxMs: Infinity }, this.#polls)
    if (soonMs < everyMs && !complete?.()) return soonMs
    return everyMs * Math.max(1, this.#pods.length / manyPods)
  }

  /** Stops polling. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    this.#cancel?.()
  }
}
