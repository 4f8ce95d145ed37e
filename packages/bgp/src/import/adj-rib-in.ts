import { type AddressBytes, type Clock, formatAddress } from '@carillon/runtime'
import { Timers } from '@carillon/runtime/unstable'
import type { Negotiated, PeerRestart } from '../fsm/negotiated.ts'
import { type Decoded, endOfRibFamily } from '../wire/index.ts'
import type { Prefix, RouteFamily, UpdateMessage } from '../wire/message.ts'
import { type Path, type PathSource, pathOf } from './path.ts'

/** The session that an UPDATE came from. */
export interface ImportSource extends PathSource {
  readonly peer: string
  /** Our address on the session. */
  readonly local: string
}

/** A path that a peer has announced. */
export interface ReceivedPath extends Path {
  readonly local: string
  /**
   * Set if the path is retained from an earlier session and has not been announced again. `lost`: the session
   * failed or the peer ended it. `left`: we ended it.
   */
  readonly stale?: 'lost' | 'left'
}

const isStale = ({ stale }: ReceivedPath): boolean => stale !== undefined

/** Maximum wait for End-of-RIB from a restarted peer, which may itself be waiting for its other neighbours. As in FRR. */
const maxStaleMs = 360_000

const textOf = ({ address, length }: Prefix): string => `${formatAddress(address)}/${length}`
export const familyOf = (prefix: string): RouteFamily => (prefix.includes(':') ? 'ipv6' : 'ipv4')

/**
 * The Adj-RIB-In (RFC 4271 section 3.2): the received routes that pass the import filter. The routes of a
 * restarting peer are retained as stale until it sends End-of-RIB or its restart time expires (RFC 4724
 * section 4.2).
 */
export class AdjRibIn {
  readonly #wants: (prefix: Prefix) => boolean
  readonly #changed: () => void
  /** By prefix, then by peer. */
  readonly #paths = new Map<string, Map<string, ReceivedPath>>()
  /** For each established peer, the families whose End-of-RIB has not arrived yet. */
  readonly #awaitingEndOfRib = new Map<string, Set<RouteFamily>>()
  /** As `#awaitingEndOfRib`, but also for peers without graceful restart, which need not send it. */
  readonly #unfinished = new Map<string, Set<RouteFamily>>()
  /** By peer: the timer that removes its stale paths. */
  readonly #expiries: Timers

  /** `changed` is called after each change of the paths and after each End-of-RIB. */
  constructor(wants: (prefix: Prefix) => boolean, clock: Clock, changed: () => void) {
    this.#wants = wants
    this.#expiries = new Timers(clock)
    this.#changed = changed
  }

  /** By prefix, then by peer. */
  get paths(): ReadonlyMap<string, ReadonlyMap<string, ReceivedPath>> {
    return this.#paths
  }

  /**
   * Whether the peer is established and has sent End-of-RIB for all families. Without graceful restart, no
   * End-of-RIB is expected.
   */
  isComplete(peer: string): boolean {
    return this.#awaitingEndOfRib.get(peer)?.size === 0
  }

  /** The established peers that have sent End-of-RIB for all families. */
  get finishedPeers(): ReadonlySet<string> {
    const finished = [...this.#unfinished].filter(([, families]) => families.size === 0)
    return new Set(finished.map(([peer]) => peer))
  }

  established(peer: string, { families, gracefulRestart: restart }: Negotiated): void {
    this.#unfinished.set(peer, new Set(families))
    this.#awaitingEndOfRib.set(peer, new Set(restart ? families : []))
    this.#expireIn(maxStaleMs, peer)
    // After a lost session the peer may have restarted, so retain only the families whose forwarding state it
    // preserved.
    const kept = { left: restart ? families : [], lost: restart?.families ?? [] }
    this.#remove(peer, ({ stale }, family) => stale !== undefined && !kept[stale].includes(family))
  }

  /** A peer has sent a message. */
  received(source: ImportSource, { message, faults }: Decoded): void {
    if (message.type !== 'update') return
    const family = faults.length === 0 ? endOfRibFamily(message) : undefined
    if (family) {
      this.#onEndOfRib(source.peer, family)
      return
    }
    // Treat-as-withdraw (RFC 7606 section 2).
    const valid = faults.every(({ reaction }) => reaction === 'discard')
    let changed = false
    for (const prefix of withdrawnBy(message)) changed = this.#change(source, prefix, undefined) || changed
    for (const [prefixes, nextHops] of announcedBy(message)) {
      const wanted = prefixes.filter(this.#wants)
      if (wanted.length === 0) continue
      const path = valid ? pathOf(message.attributes, nextHops, source) : undefined
      for (const prefix of wanted) changed = this.#change(source, prefix, path) || changed
    }
    if (changed) this.#changed()
  }

  #onEndOfRib(peer: string, family: RouteFamily): void {
    this.#awaitingEndOfRib.get(peer)?.delete(family)
    this.#unfinished.get(peer)?.delete(family)
    this.#remove(peer, (path, of) => isStale(path) && of === family)
    this.#changed()
  }

  #change({ peer, local }: ImportSource, prefix: Prefix, path: Path | undefined): boolean {
    const text = textOf(prefix)
    const paths = this.#paths.get(text)
    if (!path) return this.#delete(text, peer)
    const received = { ...path, local }
    if (paths) paths.set(peer, received)
    else this.#paths.set(text, new Map([[peer, received]]))
    return true
  }

  #delete(prefix: string, peer: string): boolean {
    const paths = this.#paths.get(prefix)
    const removed = paths?.delete(peer) === true
    if (paths?.size === 0) this.#paths.delete(prefix)
    return removed
  }

  #remove(peer: string, unwanted: (path: ReceivedPath, family: RouteFamily) => boolean): void {
    let changed = false
    for (const [prefix, paths] of this.#paths) {
      const path = paths.get(peer)
      if (path && unwanted(path, familyOf(prefix))) changed = this.#delete(prefix, peer) || changed
    }
    if (changed) this.#changed()
  }

  /** The session with a peer has ended. `restart` is set if graceful restart applies to this termination. */
  lost(peer: string, restart?: PeerRestart): void {
    // Paths that are still stale from an earlier restart are removed too.
    this.#remove(peer, (path, family) => isStale(path) || !restart?.retained.includes(family))
    this.#keepFor((restart?.restartTime ?? 0) * 1000, peer, 'lost')
  }

  /** We ended the session for a graceful restart. The peer keeps forwarding until we reconnect. */
  left(peer: string): void {
    this.#keepFor(maxStaleMs, peer, 'left')
  }

  #keepFor(ms: number, peer: string, stale: 'lost' | 'left'): void {
    this.#awaitingEndOfRib.delete(peer)
    this.#unfinished.delete(peer)
    for (const paths of this.#paths.values()) {
      const path = paths.get(peer)
      if (path) paths.set(peer, { ...path, stale })
    }
    this.#expireIn(ms, peer)
  }

  #expireIn(ms: number, peer: string): void {
    this.#expiries.set(peer, ms, () => this.#remove(peer, isStale))
  }

  /** Cancels all timers and keeps the paths. */
  close(): void {
    this.#expiries.cancelAll()
  }
}

const withdrawnBy = ({ withdrawn, attributes }: UpdateMessage): readonly Prefix[] => [
  ...withdrawn,
  ...(attributes.mpUnreach?.prefixes ?? []),
]

function announcedBy({
  announced,
  attributes: { nextHop, mpReach },
}: UpdateMessage): readonly (readonly [readonly Prefix[], readonly AddressBytes[]])[] {
  return [
    [announced, nextHop ? [nextHop] : []],
    [mpReach?.prefixes ?? [], mpReach?.nextHops ?? []],
  ]
}
