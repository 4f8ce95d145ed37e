import { encodeMessage, type Outgoing, PeerDelivery, SpeakerMessages } from '@carillon/core/unstable'
import type { Clock, Membership } from '@carillon/runtime'
import { isRecord, sameMap, type UnknownRecord } from '@carillon/runtime/unstable'
import { type Buckets, bucketCount } from './bucket.ts'
import type { BucketClaims } from './detours.ts'

/** What a node tells its peers. */
export interface NodeBucketClaims {
  /** The node's rules are loaded, so that peers may send it new connections. */
  readonly isReady: boolean
  /** The VIPs to whose network the node has no route. */
  readonly unroutable: readonly string[]
  /** By port. */
  readonly buckets: ReadonlyMap<string, Buckets>
  /**
   * By port, the Pods to which the node's rules translate new connections, separated by spaces; see `podIdOf`. Undefined on a host
   * outside Kubernetes.
   */
  readonly pods?: ReadonlyMap<string, string> | undefined
}

/** The last claims of a peer. */
export interface PeerBucketClaims extends NodeBucketClaims {
  /** False once the peer has been absent, until it has sent its complete claims again. */
  readonly isCurrent: boolean
}

export interface BucketClaimExchangeOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership: Pick<Membership, 'send' | 'receive'>
  /** Called when the claims of a peer have changed. */
  readonly changed: () => void
}

const hexBuckets = new RegExp(`^[0-9a-f]{1,${bucketCount / 4}}$`)
const noClaims: BucketClaims = new Map()

/** The entries of `now` that differ from `before`. A removed port has the value `none`. */
function changesOf<Value>(
  now: ReadonlyMap<string, Value>,
  before: ReadonlyMap<string, Value> | undefined,
  none: Value,
): [string, Value][] {
  return [
    ...[...now].filter(([port, value]) => before?.get(port) !== value),
    ...[...(before?.keys() ?? [])]
      .filter(port => !now.has(port))
      .map((port): [string, Value] => [port, none]),
  ]
}

/** Applies the `pods` of a message. */
function changedPods(changes: UnknownRecord, before: NodeBucketClaims['pods']): NodeBucketClaims['pods'] {
  const pods = new Map(before)
  for (const [port, text] of Object.entries(changes))
    if (typeof text === 'string' && text !== '') pods.set(port, text)
    else pods.delete(port)
  return pods
}

/**
 * Replicates the claims of each node to all its peers. Messages to a peer are sent one at a time over TCP, so they arrive in
 * order: first the complete claims, then the changed ports. After a failure, the complete claims are sent again.
 */
export class BucketClaimExchange implements Disposable {
  readonly #options: BucketClaimExchangeOptions
  readonly #delivery: PeerDelivery<NodeBucketClaims>
  #connected: ReadonlySet<string> = new Set()
  readonly #peers = new Map<string, PeerBucketClaims>()
  /** An entry is replaced when it changes, so that callers can compare by identity. */
  readonly #byPort = new Map<string, BucketClaims>()
  #own: NodeBucketClaims | undefined
  #closed = false

  constructor(options: BucketClaimExchangeOptions) {
    this.#options = options
    this.#delivery = new PeerDelivery({
      clock: options.clock,
      membership: options.membership,
      isUrgent: true,
      next: (name, { state }) => this.#messageFor(name, state),
    })
    SpeakerMessages.of(options.membership).on('claims', message => this.#receive(message))
  }

  get peers(): ReadonlyMap<string, PeerBucketClaims> {
    return this.#peers
  }

  /** The ports that any peer claims. */
  get ports(): Iterable<string> {
    return this.#byPort.keys()
  }

  /** The peers' claims for a port. */
  claimsOf(port: string): BucketClaims {
    return this.#byPort.get(port) ?? noClaims
  }

  /** Sets the peers whose speakers are running. The claims of an absent peer remain until `forget`. */
  connect(names: ReadonlySet<string>): void {
    const joined = [...names].filter(name => !this.#connected.has(name))
    for (const name of this.#connected) if (!names.has(name)) this.#markOutdated(name)
    this.#connected = new Set(names)
    this.#delivery.setPeers(names)
    this.#delivery.flush(joined)
  }

  /** Requests the complete claims of all peers, because messages may have been lost. */
  resync(): void {
    for (const name of this.#connected) this.#markOutdated(name)
    this.#restart([...this.#connected])
  }

  forget(name: string): void {
    for (const port of this.#peers.get(name)?.buckets.keys() ?? []) this.#index(name, port, 0n)
    this.#peers.delete(name)
  }

  /** Sends this node's claims to all peers. Nothing is sent before the first call. */
  publish(own: NodeBucketClaims): void {
    const before = this.#own
    const isSame =
      before?.isReady === own.isReady &&
      before.unroutable.join() === own.unroutable.join() &&
      sameMap(own.buckets, before.buckets) &&
      sameMap(own.pods, before.pods)
    if (isSame) return
    this.#own = own
    this.#delivery.flush()
  }

  #markOutdated(name: string): void {
    const claims = this.#peers.get(name)
    if (claims) this.#peers.set(name, { ...claims, isCurrent: false })
  }

  #restart(names: readonly string[]): void {
    for (const name of names) this.#delivery.restart(name)
    this.#delivery.flush(names)
  }

  #messageFor(name: string, delivered: NodeBucketClaims | undefined): Outgoing<NodeBucketClaims> | undefined {
    const own = this.#own
    if (!own || own === delivered) return undefined
    const isComplete = delivered === undefined
    const changes = changesOf(own.buckets, delivered?.buckets, 0n)
    const message = encodeMessage({
      says: 'claims',
      node: this.#options.node,
      complete: isComplete,
      request: isComplete && this.#peers.get(name)?.isCurrent !== true,
      ready: own.isReady,
      unroutable: own.unroutable,
      buckets: Object.fromEntries(changes.map(([port, buckets]) => [port, buckets.toString(16)])),
      pods: own.pods && Object.fromEntries(changesOf(own.pods, delivered?.pods, '')),
    })
    return { message, state: own }
  }

  #receive({ node, complete, request, ready, unroutable, buckets, pods }: UnknownRecord): void {
    if (this.#closed || typeof node !== 'string' || !isRecord(buckets) || !Array.isArray(unroutable)) return
    const entries = Object.entries(buckets)
    if (!entries.every(([, hex]) => typeof hex === 'string' && hexBuckets.test(hex))) return
    const before = this.#peers.get(node)
    const old = before?.buckets ?? new Map<string, Buckets>()
    const now = new Map(complete === true ? [] : old)
    for (const [port, hex] of entries)
      if (hex === '0') now.delete(port)
      else now.set(port, BigInt(`0x${hex}`))
    for (const [port, claimed] of changesOf(now, old, 0n)) this.#index(node, port, claimed)
    this.#peers.set(node, {
      isCurrent: complete === true || before?.isCurrent === true,
      isReady: ready === true,
      unroutable: unroutable.filter(address => typeof address === 'string'),
      buckets: now,
      ...(isRecord(pods) && { pods: changedPods(pods, complete === true ? undefined : before?.pods) }),
    })
    if (request === true) this.#restart([node])
    this.#options.changed()
  }

  #index(node: string, port: string, buckets: Buckets): void {
    const claims = new Map(this.#byPort.get(port))
    if (buckets === 0n) claims.delete(node)
    else claims.set(node, buckets)
    if (claims.size === 0) this.#byPort.delete(port)
    else this.#byPort.set(port, claims)
  }

  [Symbol.dispose](): void {
    this.#closed = true
    this.#delivery[Symbol.dispose]()
  }
}
