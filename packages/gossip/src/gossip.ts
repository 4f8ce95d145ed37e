import { hostname } from 'node:os'
import type { Endpoint, Membership, MembershipEvents, MembershipState } from '@carillon/runtime'
import { CarillonError, silentLogger } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import type { EventEmitter } from 'eventemitter3'
import { failoverTimes } from './detector/failover-times.ts'
import type { GossipEvents } from './gossip-events.ts'
import type { GossipMember, GossipStats, OpenMember } from './gossip-member.ts'
import { type AdaptedOptions, adaptOptions, type GossipOptions } from './gossip-options.ts'
import { GuardedEmitter } from './guarded-emitter.ts'
import { memberKeysOf } from './keys/keyring.ts'
import { LocalMember } from './local-member.ts'
import { type Settings, settingsOf } from './profile.ts'
import type { MemberInfo } from './swim/member-info.ts'
import { RemoteMember } from './thread/remote-member.ts'

const maxMetaBytes = 512

/**
 * A member of a gossip cluster, compatible with hashicorp/memberlist. `create` opens the sockets, `join`
 * contacts other members, events and `members()` report the membership, `leave` leaves gracefully.
 *
 * @example
 * ```ts
 * import { Gossip } from 'carillon/gossip'
 *
 * const gossip = await Gossip.create({ name: 'node-a', join: ['10.0.0.3'] })
 * gossip.on('membership:changed', () => console.log('alive:', [...gossip.alive()]))
 * ```
 */
export class Gossip extends GuardedEmitter<GossipEvents> implements Membership, AsyncDisposable {
  readonly #member: GossipMember
  readonly #settings: Settings
  #hasLeft = false

  private constructor(options: AdaptedOptions, open: OpenMember) {
    const { log = silentLogger } = options
    const own = log.child({ component: 'gossip' })
    super(error => own.error({ err: error }, 'a gossip event listener threw an error'))
    this.#settings = settingsOf(options)
    this.#member = open(this)
  }

  /** This instance, as the emitter that the `Membership` interface requires. */
  get events(): EventEmitter<MembershipEvents> {
    // The additional events make the emitter types incompatible.
    return this as unknown as EventEmitter<MembershipEvents>
  }

  /**
   * Opens the sockets and starts as a cluster of one. `name` defaults to the host name, and `network` to the system's. Rejects if a
   * socket cannot be opened or an option is misspelled.
   */
  static async create(given: Partial<GossipOptions> = {}): Promise<Gossip> {
    const { name = hostname(), network = systemNetwork() } = given
    const options = adaptOptions({ ...given, name, network })
    checkMeta(options.meta)
    const keys = options.keyring && { keyring: memberKeysOf(options.keyring) }
    const open = (await RemoteMember.open(options)) ?? (await LocalMember.open({ ...options, ...keys }))
    return new Gossip(options, open)
  }

  // ---- state

  /** All known members, including this node. Dead and left members are listed until they are reaped. */
  members(): readonly MemberInfo[] {
    return this.#member.members()
  }

  /** Names of the live members. As in MetalLB, suspects count as live. */
  alive(): ReadonlySet<string> {
    return this.#member.alive()
  }

  standing(): MembershipState {
    return this.#member.standing()
  }

  /**
   * The minimum failover time for this profile: how long this node can be unreachable before peers may
   * declare it dead, in milliseconds.
   */
  get takeoverMs(): number {
    return failoverTimes(this.#settings, this.alive().size).hostMs
  }

  /** The advertised address. */
  get local(): Endpoint {
    return this.#member.local
  }

  /**
   * Traffic statistics. In a worker thread, they lag by up to five seconds, and counts of dropped messages by
   * up to one second.
   */
  stats(): GossipStats {
    return this.#member.stats()
  }

  /** Entries of the `join` option that have not responded for five seconds, as `address:port` or `name:port`. */
  unanswered(): readonly string[] {
    return this.#member.unanswered()
  }

  /**
   * Resolves once DNS has answered for every host name of the `join` option, or this node is closed. "No such
   * name" is an answer; a timeout or a server failure is not, and is retried without limit.
   */
  joinListResolved(): Promise<void> {
    return this.#member.joinListResolved()
  }

  /**
   * The address of the host that won a conflict over this node's name (duplicate node name). Undefined while
   * this node owns its name.
   */
  get namesake(): string | undefined {
    return this.#member.nameConflictWinner
  }

  /** Resolves when no name conflict is pending: immediately if there is none, otherwise within a second. */
  nameSettled(): Promise<void> {
    return this.#member.nameSettled()
  }

  // ---- actions

  /**
   * Runs one push/pull with each target and resolves with the number that responded. Failed targets are not retried. Rejects with
   * `MEMBER_LEFT` after `leave`.
   */
  join(...targets: readonly string[]): Promise<number> {
    if (this.#hasLeft) return Promise.reject(memberLeft())
    return this.#member.join(...targets)
  }

  /** Sets the metadata and broadcasts it at once; up to 512 bytes. Throws `MESSAGE_TOO_LARGE`. */
  publish(meta: Uint8Array): void {
    checkMeta(meta)
    this.#member.publish(meta)
  }

  /** The same as `publish`. */
  updateMeta(meta: Uint8Array): void {
    this.publish(meta)
  }

  /**
   * Switches between participant and observer. With `false`, this node leaves the cluster but still answers
   * pings, runs push/pull and tracks the membership. With `true`, it rejoins immediately.
   */
  takePart(yes: boolean): void {
    this.#member.takePart(yes)
  }

  /** Sends a user message to all other members, one datagram each; up to about a kilobyte, best effort. */
  broadcast(payload: Uint8Array): void {
    this.#member.broadcast(payload)
  }

  /** Sends a user message of up to 20 MB to one member over TCP. Resolves to false if it was not delivered. */
  send(member: string, message: Uint8Array): Promise<boolean> {
    return this.tell(member, message, { reliable: true })
  }

  /** Calls `handle` for each user message, as the event `user:message` does. */
  receive(handle: (message: Uint8Array) => void): void {
    this.on('user:message', handle)
  }

  /** Sends a user message to one member over UDP, or over TCP if `reliable`. Resolves to false on failure. */
  async tell(
    member: string,
    payload: Uint8Array,
    options: { readonly reliable?: boolean } = {},
  ): Promise<boolean> {
    return this.#member.tell(member, payload, options)
  }

  /**
   * Leaves the cluster gracefully. Resolves when the leave message has reached its retransmit limit, or after
   * `timeoutMs`. This node still answers pings until it is closed. Leaving is final; `takePart(false)` can be undone.
   */
  async leave(timeoutMs = 1000): Promise<void> {
    this.#hasLeft = true
    await this.#member.leave(timeoutMs)
  }

  /** Leaves the cluster gracefully and closes the sockets. */
  async close(): Promise<void> {
    await this.leave()
    await this[Symbol.asyncDispose]()
  }

  /** Closes the sockets without leaving, so peers declare this node dead. Call `leave` first to avoid that. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#member[Symbol.asyncDispose]()
    this.removeAllListeners()
  }
}

const memberLeft = (): CarillonError =>
  new CarillonError(
    'MEMBER_LEFT',
    'this member has left the cluster: close it and create a new one, or use takePart(false) to leave temporarily',
  )

function checkMeta(meta: Uint8Array | undefined): void {
  if (!meta || meta.length <= maxMetaBytes) return
  const message = `member metadata is ${meta.length} bytes; the limit is ${maxMetaBytes}`
  throw new CarillonError('MESSAGE_TOO_LARGE', message, { bytes: meta.length })
}
