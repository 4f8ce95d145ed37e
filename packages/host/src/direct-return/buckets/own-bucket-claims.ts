import type { Clock } from '@carillon/runtime'
import type { ConnectionDetails } from '@carillon/sockets/unstable'
import { type Buckets, bucketOf, bucketsOf } from './bucket.ts'

/** The conntrack label of the connections that DSR has delivered on this node. */
export const connectionLabel = 99

/** Visits every conntrack entry, and deletes those for which the callback returns true. */
export type ScanConnections = (isObsolete: (connection: ConnectionDetails) => boolean) => Promise<unknown>

/** The VIP of a port key. */
export const addressOfPort = (key: string): string => key.slice(0, key.indexOf(' '))

/** Identifies a Service port in maps and messages. */
export const portKeyOf = (address: string, protocol: string, port: number): string =>
  `${address} ${protocol} ${port}`

/** A port, with this node's part of its current bucket table. */
export interface OwnedPort {
  readonly key: string
  readonly seed: number
  /** Undefined if the port has no table, so that kube-proxy takes its new connections. */
  readonly owned: Buckets | undefined
}

/** How long peers with an older table may still send new connections for a bucket, once its new owner has claimed it. */
const tableSkewMs = 6000
/** Without a table, no new owner shows that peers have caught up. A slow peer may need its running update and the next. */
const lastTableSkewMs = 2 * tableSkewMs

interface PortState {
  port: OwnedPort
  /** The claimed buckets other than the owned ones. */
  kept: Buckets
  /** See `withdrawnOf`. */
  withdrawn: Buckets
  withdrawnAt: number
  /** When `port.owned` last lost a bucket, or the new owner of such a bucket was last known not to claim it. */
  shrunkAt: number
  /** The new owner of a kept bucket has an older table, and so passes the bucket's new connections back to this node. */
  awaitsOwner: boolean
  /** When the port last got a table after having none, or a new seed. */
  activatedAt: number
  /** The port may have connections that predate its rules, and no scan has looked for them since the rules were loaded. */
  isUnscanned: boolean
  /** The conntrack IDs of those connections. They have no label: kube-proxy or an older speaker has set them up. */
  inherited: ReadonlySet<number>
}

/**
 * The buckets in which this node may have connections: the buckets that it owns, and other buckets until a conntrack scan finds
 * no open connection in them.
 */
export class OwnBucketClaims {
  /** Counts the changes of this node's part of any table. */
  changes = 0
  readonly #clock: Clock
  #ports = new Map<string, PortState>()
  #all: Map<string, Buckets> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Replaces the ports.
   *
   * @param mayInherit whether a port that is new and has no table needs a scan, as after a restart
   */
  update(ports: readonly OwnedPort[], mayInherit: (port: OwnedPort) => boolean): void {
    const before = this.#ports
    this.#ports = new Map()
    this.#all = undefined
    for (const port of ports) {
      const state = before.get(port.key) ?? {
        port: { ...port, owned: undefined },
        kept: 0n,
        withdrawn: 0n,
        withdrawnAt: Number.NEGATIVE_INFINITY,
        shrunkAt: Number.NEGATIVE_INFINITY,
        awaitsOwner: false,
        activatedAt: Number.NEGATIVE_INFINITY,
        isUnscanned: mayInherit(port),
        inherited: new Set(),
      }
      this.#ports.set(port.key, state)
      const { owned, seed } = state.port
      state.port = port
      if (owned === port.owned && seed === port.seed) continue
      this.changes++
      if (owned === undefined || seed !== port.seed)
        Object.assign(state, { isUnscanned: true, activatedAt: this.#clock.now() })
      const lost = (owned ?? 0n) & ~(port.owned ?? 0n)
      if (lost !== 0n) state.shrunkAt = this.#clock.now()
      state.kept = (state.kept | lost) & ~(port.owned ?? 0n)
    }
  }

  /**
   * Call after `update`. A lost bucket stays claimed until its new owner claims it, however far that node lags behind.
   *
   * @param unclaimedOf returns the buckets of a port that the table assigns to a peer that does not claim them
   */
  awaitOwners(unclaimedOf: (key: string) => Buckets): void {
    for (const [key, state] of this.#ports) {
      if (state.awaitsOwner) state.shrunkAt = this.#clock.now()
      state.awaitsOwner = state.kept !== 0n && (state.kept & unclaimedOf(key)) !== 0n
    }
  }

  /** The claimed buckets of a port. */
  of(key: string): Buckets {
    const { port, kept = 0n } = this.#ports.get(key) ?? {}
    const owned = port?.owned ?? 0n
    return kept === 0n ? owned : kept | owned
  }

  /** The claims to publish, by port. */
  all(): ReadonlyMap<string, Buckets> {
    if (this.#all) return this.#all
    this.#all = new Map()
    for (const key of this.#ports.keys()) if (this.of(key) !== 0n) this.#all.set(key, this.of(key))
    return this.#all
  }

  /** The buckets that this node claims but does not own. `all` until the port's earlier connections are known. */
  keptOf(key: string): Buckets | 'all' {
    const state = this.#ports.get(key)
    return state?.isUnscanned ? 'all' : (state?.kept ?? 0n)
  }

  /** The buckets whose claims this node has withdrawn so recently that peers may still send it their detours. */
  withdrawnOf(key: string): Buckets {
    return this.#ports.get(key)?.withdrawn ?? 0n
  }

  /** Whether a scan could change a claim. */
  get needsScan(): boolean {
    return [...this.#ports.values()].some(({ kept, isUnscanned }) => isUnscanned || kept !== 0n)
  }

  /**
   * Updates the claims from the conntrack table. Also deletes closed DSR connections in buckets that this node does not own:
   * their entries would capture the packets of a later connection that reuses the source port on another node.
   *
   * @param isLocal whether a client is this node or one of its Pods; such connections never arrive through a tunnel
   * @param areRulesLoaded whether the kernel has the rules for the current ports, so that no further connection can predate them
   * @returns the size of the conntrack table
   */
  async scan(
    scan: ScanConnections,
    isLocal: (client: string) => boolean,
    areRulesLoaded: boolean,
  ): Promise<number> {
    const startedAt = this.#clock.now()
    let entries = 0
    const found = new Map<string, { state: PortState; buckets: Set<number>; inherited: Set<number> }>()
    for (const [key, state] of this.#ports)
      found.set(key, { state, buckets: new Set(), inherited: new Set() })
    await scan(({ id, protocol, from, to, isClosed, labels }) => {
      entries++
      const entry = found.get(portKeyOf(to.address, protocol, to.port))
      if (!entry) return false
      const { port, isUnscanned, inherited } = entry.state
      const isLabelled = ((labels >> BigInt(connectionLabel)) & 1n) === 1n
      if (!isLabelled && !inherited.has(id) && (!isUnscanned || isLocal(from.address))) return false
      const bucket = bucketOf(from, port.seed)
      if (isClosed) return isLabelled && (((port.owned ?? 0n) >> BigInt(bucket)) & 1n) === 0n
      entry.buckets.add(bucket)
      if (!isLabelled) entry.inherited.add(id)
      return false
    })
    this.#all = undefined
    for (const { state, buckets, inherited } of found.values()) {
      const used = buckets.size === 0 ? 0n : bucketsOf(buckets) & ~(state.port.owned ?? 0n)
      const skewMs = state.port.owned === undefined ? lastTableSkewMs : tableSkewMs
      const maySkew = state.awaitsOwner || startedAt - state.shrunkAt < skewMs
      const idle = maySkew ? 0n : state.kept & ~used
      state.kept = (state.kept | used) & ~idle
      if (startedAt - state.withdrawnAt >= tableSkewMs) state.withdrawn = 0n
      if (idle !== 0n)
        Object.assign(state, { withdrawn: state.withdrawn | idle, withdrawnAt: this.#clock.now() })
      state.inherited = inherited
      if (areRulesLoaded && state.activatedAt <= startedAt) state.isUnscanned = false
    }
    return entries
  }
}
