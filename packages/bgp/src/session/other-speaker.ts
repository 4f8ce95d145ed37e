import { isDeepStrictEqual } from 'node:util'
import {
  CarillonError,
  type Clock,
  type ClosedConnection,
  type Connection,
  type Endpoint,
  type ErrorDetails,
  type Network,
  type Stream,
} from '@carillon/runtime'
import { resourceTerms } from '../fsm/terms.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import type { OwnConnections } from './own-connections.ts'

const BGP_PORT = 179

/**
 * How long to keep yielding after the other speaker lost its session. Routers usually retain the routes of a
 * restarting speaker for two minutes, and drop them as soon as any speaker connects from its address.
 */
const restartMs = 130_000

/** Minimum size of an OPEN. Distinguishes a BGP speaker from a port probe, which sends nothing. */
const openBytes = 29

/** How long to watch for a refused speaker. Both speakers usually start with the host, so a competing speaker tries early. */
const watchMs = 600_000

interface OtherSpeakerContext {
  readonly network: Network
  readonly clock: Clock
  readonly own: OwnConnections
}

/**
 * Yields a router to another BGP speaker on this host, such as the CNI plugin's. A router has one session per
 * neighbour address (RFC 4271 section 6.8). With graceful restart, it treats a second connection as a restart
 * of the first speaker and drops that speaker's routes (RFC 4724 section 4.2).
 */
export class OtherSpeaker {
  readonly #context: OtherSpeakerContext
  readonly #attempts = new Set<Promise<Stream>>()
  #seen: { readonly at: number; readonly from: string; readonly refused?: boolean } | undefined
  #stopWatching: (() => void) | undefined

  constructor(context: OtherSpeakerContext) {
    this.#context = context
  }

  /** Calls `dial`, or rejects with `SESSION_TAKEN` while another speaker has the session with the peer at `address`. */
  async dialUnlessTaken(peer: PeerSettings, address: string, dial: () => Promise<Stream>): Promise<Stream> {
    await this.#checkNotTaken(peer, address)
    const attempt = dial()
    this.#attempts.add(attempt)
    try {
      const stream = await attempt
      this.#context.own.add(stream)
      return stream
    } finally {
      this.#attempts.delete(attempt)
    }
  }

  async #checkNotTaken(peer: PeerSettings, address: string): Promise<void> {
    const { clock, network, own } = this.#context
    const { port, sourceAddress: from, interface: link, vrf } = peer
    const target = { to: { address, port }, from, device: link ?? vrf }
    const attempts = [...this.#attempts]
    let found = await findOtherSession(network, target, own)
    if (found && attempts.length > 0) {
      // It may be ours: the kernel lists a connection before the attempt that made it resolves.
      await Promise.allSettled(attempts)
      found = await findOtherSession(network, target, own)
    }
    if (found) this.#seen = { at: clock.now(), from: found.local.address }
    const seen = this.#seen
    if (!seen) return
    const left = seen.at + restartMs - clock.now()
    if (left <= 0) {
      this.#seen = undefined
      return
    }
    const before = seen.refused
      ? `another BGP speaker on this host is trying to establish the session with ${address}`
      : `another BGP speaker on this host had the session with ${address} until a moment ago, and may be restarting`
    const message = found
      ? `another BGP speaker on this host has the session with ${address} from ${seen.from}`
      : before
    throw taken(peer, message, { peer: peer.name, address, from: seen.from })
  }

  /**
   * Watches our established session from the local address `from`. Calls `yieldTo` when the router refuses
   * another speaker because of this session: Pod routes matter more than ours, which other nodes announce
   * too.
   */
  watch(peer: PeerSettings, address: string, from: string, yieldTo: (reason: CarillonError) => void): void {
    const { network, clock, own } = this.#context
    let watcher: AsyncDisposable | undefined
    let former: readonly Connection[] = []
    let stopped = false
    const stop = (): void => {
      stopped = true
      cancel()
      void watcher?.[Symbol.asyncDispose]()
    }
    const cancel = clock.after(watchMs, stop)
    this.#stopWatching = stop
    const closed = (connection: ClosedConnection): void => {
      const { local, remote, sent } = connection
      if (stopped || sent < openBytes || own.had(connection)) return
      if (remote.address !== address || local.address !== from) return
      if (former.some(other => isDeepStrictEqual([other.local, other.remote], [local, remote]))) return
      this.#seen = { at: clock.now(), from, refused: true }
      const message = `another BGP speaker on this host was refused by ${address}; yielding the session to it`
      yieldTo(taken(peer, message, { peer: peer.name, address, from }))
    }
    const open = async (): Promise<void> => {
      // Ignore existing connections: those of a killed speaker may close after the new speaker has
      // established its session.
      former = (await network.connections?.(address, { all: true })) ?? []
      if (!stopped) watcher = await network.closedConnections?.(peer.port, closed)
      if (stopped) stop()
    }
    // Without socket close notifications, neither speaker yields.
    open().catch(() => {})
  }

  /** The session has ended. */
  unwatch(): void {
    this.#stopWatching?.()
    this.#stopWatching = undefined
  }
}

const taken = (
  { terms = resourceTerms }: Pick<PeerSettings, 'terms'>,
  message: string,
  details: ErrorDetails,
): CarillonError =>
  new CarillonError(
    'SESSION_TAKEN',
    `${message}: a router accepts one session per address, so set a separate sourceAddress in this ${terms.peer}`,
    details,
  )

/** The peer's endpoint, and our address and device if configured. */
interface ConnectionTarget {
  readonly to: Endpoint
  readonly from?: string | undefined
  readonly device?: string | undefined
}

/**
 * Finds a BGP connection from another program on this host to the router that uses the source address that we
 * would use. Also returns undefined if this cannot be determined.
 */
export async function findOtherSession(
  network: Network,
  { to, from, device }: ConnectionTarget,
  own?: OwnConnections,
): Promise<Connection | undefined> {
  try {
    const connections = (await network.connections?.(to.address)) ?? []
    const others = connections.filter(other => isBgp(other, to.port) && !own?.has(other))
    if (others.length === 0) return undefined
    const source = from ?? (await network.sourceAddress?.(to.address, device === undefined ? {} : { device }))
    return others.find(({ local }) => source === undefined || local.address === source)
  } catch {
    return undefined
  }
}

/** Whether either end of the connection uses the BGP port. */
function isBgp({ local, remote }: Connection, port: number): boolean {
  return remote.port === port || (port === BGP_PORT && local.port === BGP_PORT)
}
