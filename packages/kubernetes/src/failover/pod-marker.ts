import type { Clock, Logger, Metrics } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { WriteQueue, type WriterStatus } from '../writers/write-queue.ts'
import type { HedgedRequests } from './hedged-requests.ts'
import type { HostLiveness } from './host-liveness.ts'
import type { EndpointLocation, ReadyEndpoints } from './ready-endpoints.ts'
import type { StrandedPod } from './stranded-pods.ts'
import { makeEndpointUnready, makePodReadyAgain, makePodUnready } from './unready.ts'

/** Options of a `PodMarker`. */
export interface PodMarkerOptions {
  readonly client: Client
  readonly requests: HedgedRequests
  readonly hosts: HostLiveness
  readonly endpoints: ReadyEndpoints
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
  readonly metrics: Metrics
  /** Checked before each request that marks a Pod or an endpoint on the node. */
  readonly mayMark: (node: string) => boolean
  /** Called if a queued Pod was not marked because of `mayMark`. */
  readonly skipped: (pod: StrandedPod) => void
  /** Called when `hasWork` or `unsettledNodes` may have changed. */
  readonly changed: () => void
}

/** Maximum number of concurrent patches. */
const concurrency = 10
/**
 * How long to wait for Kubernetes to update the EndpointSlices of unready Pods before patching them directly,
 * in milliseconds. kube-controller-manager writes only 20 a second after a burst of 30, and kube-proxy delays
 * a slice that misses its next sync by another second. If the leading kube-controller-manager was on the dead
 * host, its successor takes half a minute.
 */
const endpointDelayMs = 150
/** How long an unready Pod is remembered, in milliseconds. If its node recovers later, the kubelet marks it ready. */
const retentionMs = 300_000

/** A Pod that this controller has marked unready. */
interface Mark {
  readonly uid: string
  readonly node: string
  readonly at: number
  /** The Pod as the patch returned it. */
  readonly pod: KubeObject
}

type StrandedEndpoint = EndpointLocation & Pick<StrandedPod, 'node'>

/** A queued write: mark a Pod unready, mark its endpoint unready, or revert a mark. */
type Change = StrandedPod | StrandedEndpoint | Mark

/** Marks Pods and then their endpoints unready, and reverts a Pod's mark when its node's speaker responds again. */
export class PodMarker implements AsyncDisposable {
  readonly #options: PodMarkerOptions
  readonly #queue: WriteQueue<Change>
  readonly #endpointCheck: Debounce
  /** By Pod UID. */
  readonly #marks = new Map<string, Mark>()
  /** Marked Pods whose endpoints are yet to be checked: node name by Pod UID. */
  readonly #unchecked = new Map<string, string>()
  /** One entry for each running request that marks a Pod or an endpoint. */
  readonly #inFlight = new Set<{ readonly node: string }>()
  #isClosed = false

  constructor(options: PodMarkerOptions) {
    this.#options = options
    this.#endpointCheck = new Debounce(options.clock, () => this.#queueEndpoints())
    this.#queue = new WriteQueue({
      ...options,
      name: 'pod-failover',
      concurrency,
      write: ({ desired }) => this.#write(desired),
    })
  }

  /** Queues the patch of a Pod. */
  mark(pod: StrandedPod): void {
    this.#queue.add(pod.uid, pod)
  }

  /** Whether a write for the Pod is queued or running. */
  isQueued(uid: string): boolean {
    return this.#queue.desired(uid) !== undefined
  }

  /** Drops the queued write for the Pod. A running request continues. */
  drop(uid: string): void {
    this.#queue.drop(uid)
  }

  /** Whether writes are queued, or endpoints are yet to be checked. */
  get hasWork(): boolean {
    return this.#queue.status().pending > 0 || this.#unchecked.size > 0
  }

  /** The nodes for which a mark is in flight, or is yet to be reverted. */
  unsettledNodes(): ReadonlySet<string> {
    return new Set([...this.#inFlight, ...this.#revertible()].map(({ node }) => node))
  }

  /**
   * Queues the writes that follow from earlier marks. The Pods of recovered nodes are marked ready again,
   * because the kubelet syncs their status only every ten seconds.
   */
  reconcile(): void {
    const { hosts, clock, mayMark } = this.#options
    const dead = hosts.dead()
    for (const mark of this.#revertible()) this.#queue.add(mark.uid, mark)
    for (const { uid, node, at } of this.#marks.values())
      if (!dead.has(node) && clock.now() - at >= retentionMs) this.#marks.delete(uid)
    for (const [uid, node] of this.#unchecked) if (!dead.has(node)) this.#unchecked.delete(uid)
    if ([...new Set(this.#unchecked.values())].some(mayMark)) this.#endpointCheck.within(endpointDelayMs)
  }

  status(): WriterStatus {
    return this.#queue.status()
  }

  /** Resolves when no write is queued. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#endpointCheck.cancel()
    await this.#queue[Symbol.asyncDispose]()
  }

  #revertible(): readonly Mark[] {
    const { hosts } = this.#options
    const dead = hosts.dead()
    const speaking = hosts.speaking?.()
    return [...this.#marks.values()].filter(({ node }) => !dead.has(node) && speaking?.has(node))
  }

  /** Queues patches of the endpoints that Kubernetes has not updated in the meantime. */
  #queueEndpoints(): void {
    const nodes = new Map(this.#unchecked)
    this.#unchecked.clear()
    for (const place of this.#options.endpoints.locationsOf(new Set(nodes.keys()))) {
      const { uid, namespace, slice } = place
      this.#queue.add(`${uid} ${namespace}/${slice}`, { ...place, node: nodes.get(uid) ?? '' })
    }
  }

  async #write(change: Change): Promise<boolean> {
    const { requests, mayMark, skipped, changed } = this.#options
    if ('pod' in change) return this.#revert(change)
    const isPermitted = (): boolean => mayMark(change.node)
    if (isPermitted()) return requests.call(signal => this.#sendMark(change, signal), isPermitted)
    // The change is queued again once it is permitted.
    if ('slice' in change) this.#unchecked.set(change.uid, change.node)
    else skipped(change)
    changed()
    return false
  }

  /** Sends one request. Each records its own mark, because a slow duplicate can arrive after the reversal. */
  async #sendMark(change: StrandedPod | StrandedEndpoint, signal: AbortSignal): Promise<boolean> {
    const { client, clock, changed } = this.#options
    const { uid, node } = change
    const request = { node }
    this.#inFlight.add(request)
    try {
      if ('slice' in change) return await makeEndpointUnready(client, change, { signal })
      const pod = await makePodUnready(this.#options, change, { signal })
      if (!pod || this.#isClosed) return false
      this.#marks.set(uid, { uid, node, at: clock.now(), pod })
      this.#unchecked.set(uid, node)
      // The host may have recovered during the request.
      this.reconcile()
      return true
    } finally {
      this.#inFlight.delete(request)
      changed()
    }
  }

  async #revert(mark: Mark): Promise<boolean> {
    const { requests, hosts, changed } = this.#options
    const isUp = (): boolean => !hosts.dead().has(mark.node)
    // The host has failed again, so the mark stays until the next recovery.
    if (!isUp()) return false
    const isReverted = await requests.call(
      signal => makePodReadyAgain(this.#options, mark.pod, { signal }),
      isUp,
    )
    if (this.#marks.get(mark.uid) === mark) this.#marks.delete(mark.uid)
    changed()
    return isReverted
  }
}
