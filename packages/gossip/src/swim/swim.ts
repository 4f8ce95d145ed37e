import type { Delegate } from '../delegate.ts'
import { staleFailureReportsMs, startupMs } from '../timeouts.ts'
import {
  type Alive,
  type Dead,
  encodeMessage,
  messageTypes,
  NO_BYTES,
  type NodeEntry,
  nodeStates,
  type PushPull,
  type Suspect,
} from '../wire/index.ts'
import { successor } from '../wire/successor.ts'
import { Awareness } from './awareness.ts'
import { Dissemination, type DisseminationOptions } from './dissemination.ts'
import { isLive, type Liveness, type MemberRecord, supersedes } from './member-record.ts'
import { MemberTable } from './member-table.ts'
import { compareAddresses, type NodeAddress, sameBytes } from './node-address.ts'
import { Observers } from './observers.ts'
import { OwnMember, type OwnMemberOptions } from './own-member.ts'
import { Suspicion, suspicionTimes } from './suspicion.ts'
import { compatible, usable } from './versions.ts'

/** A change of a member's state. */
export interface SwimEvent {
  readonly type: 'join' | 'update' | 'suspect' | 'leave' | 'dead' | 'conflict'
  readonly member: MemberRecord
  /** For `conflict`: the other address. */
  readonly other?: NodeAddress
  /** For `dead`: how long the member had been silent. */
  readonly silentMs?: number
}

export interface SwimOptions extends DisseminationOptions, OwnMemberOptions {
  readonly delegate: Delegate
  readonly emit: (event: SwimEvent) => void
}

/** Callbacks for the failure detector and for name conflicts. */
export interface SwimListener {
  /** A peer is suspected by a message, a push/pull table or this node's probe. */
  suspected(message: Suspect): void
  /** The record of any member, including this node, has changed or was reaped. */
  changed(name: string): void
  /** This node has refuted a message about itself. With `again`, it repeated a refutation that the sender had missed. */
  refuted(again?: boolean): void
  /** A peer has declared this node dead at its current incarnation or higher. */
  declaredDead(): void
  /** A dead member is alive again. */
  rejoined(member: MemberRecord): void
  /** So many members change at once that this node may miss some of the changes. */
  needsPushPull(): void
  /** Peers know this node's name at another address. */
  nameConflict(at: NodeAddress, incarnation: number): void
  /** Whether this node receives no packets from any member, and so may be cut off. */
  allPeersSilent(): boolean
  /** Whether this node has concluded that it is cut off. */
  isIsolated(): boolean
  /** Whether this node receives the member's heartbeats, even if its pings go unanswered. */
  isHeard(name: string): boolean
}

/** Number of new members in one push/pull, or of queued broadcasts, from which updates get fewer retransmissions. */
const manyUpdates = 16
/** Number of broadcasts that gossip cannot send within `staleFailureReportsMs`. */
const longQueue = 64
const stateNames: readonly Liveness[] = ['alive', 'suspect', 'dead', 'left']

const validAddress = ({ addr }: NodeAddress): boolean => addr.length === 4 || addr.length === 16

/**
 * The SWIM state machine, as in memberlist. Applies alive, suspect and dead messages to the member table by
 * the rules of `supersedes`, queues each accepted change for gossip, runs the suspicion timers and merges
 * push/pull tables. Messages about this node go to `OwnMember`. The clock, randomness and transport are
 * injected.
 */
export class Swim {
  readonly name: string
  readonly members: MemberTable = new MemberTable()
  readonly observers: Observers
  readonly dissemination: Dissemination
  readonly awareness: Awareness
  readonly own: OwnMember
  readonly options: SwimOptions
  readonly #suspicions = new Map<string, Suspicion>()
  /**
   * Members that this node declared dead while it received nothing at all. Since this node may have been cut
   * off, an alive message at the same incarnation is enough to revive them.
   */
  readonly #unconfirmedDead = new Set<string>()
  /** Members that this node suspected while it was isolated. These suspicions are not gossiped. */
  readonly #unconfirmedSuspects = new Set<string>()
  /** The last period in which each member was dead. */
  readonly #absences = new Map<string, readonly [from: number, until: number]>()
  /** When this node last heard a peer while it was isolated. */
  #isolatedAt = Number.NEGATIVE_INFINITY
  #listener: SwimListener | undefined
  /** Whether the latest peer to stop being live sent a leave message. */
  #lastPeerLeft = false
  #sequence = 0
  #onLeaveSent: (() => void) | undefined

  constructor(options: SwimOptions) {
    this.options = options
    this.name = options.name
    this.awareness = new Awareness(options.settings.awarenessMaxMultiplier)
    this.observers = new Observers(options.clock, options.settings.gossipToTheDeadMs)
    this.dissemination = new Dissemination(options, this.members, this.observers)
    this.own = new OwnMember(options, {
      members: this.members,
      dissemination: this.dissemination,
      awareness: this.awareness,
      setRecord: record => this.#setRecord(record),
      refuted: again => this.#listener?.refuted(again),
      nameConflict: (at, incarnation) => this.#listener?.nameConflict(at, incarnation),
    })
  }

  setListener(listener: SwimListener): void {
    this.#listener = listener
  }

  nextSequence(): number {
    this.#sequence = successor(this.#sequence)
    return this.#sequence
  }

  /** Adds this node to the table and queues its alive message. */
  start(): void {
    this.own.start(this.#now())
    this.#emit('join', this.own.record)
  }

  stop(): void {
    for (const suspicion of this.#suspicions.values()) suspicion.cancel()
    this.#suspicions.clear()
    this.dissemination.stop()
  }

  updateMeta(meta: Uint8Array): void {
    this.own.updateMeta(meta)
    this.#emit('update', this.own.record)
  }

  /** Switches this node to a new address. */
  move(address: NodeAddress): void {
    this.own.move(address)
    this.#emit('update', this.own.record)
  }

  /** The live members other than this node. */
  livePeers(): readonly MemberRecord[] {
    return [...this.members.all()].filter(record => record.name !== this.name && isLive(record))
  }

  /**
   * Whether no peer is live, and the last peer left gracefully. Silence is then expected and is no sign of
   * isolation: this node was connected until that peer left.
   */
  get isLastMember(): boolean {
    return this.#lastPeerLeft && this.members.liveCount <= 1
  }

  // ---- messages about members

  /** @param widelyKnown most members already know the message, so it needs fewer retransmissions */
  alive(message: Alive, widelyKnown = false): void {
    const { random } = this.options
    const address = { addr: message.addr, port: message.port || this.own.address.port }
    const aboutSelf = message.node === this.name
    if (this.own.leaving && aboutSelf) return
    if (!usable(message.vsn) || !validAddress(address) || message.node === '') return
    let known = this.members.get(message.node)
    let reclaim = false
    if (!known) {
      const { node, meta, vsn, incarnation } = message
      const unknown = { name: node, ...address, meta, vsn, since: this.#now() }
      if (compareAddresses(address, this.own.address) === 0) {
        // A previous member at this node's address. Marking it as left lets its name reappear at another
        // address.
        this.#setRecord({ ...unknown, incarnation, liveness: 'left' })
        this.dissemination.queue({ type: 'dead', incarnation, node, from: node })
        return
      }
      known = { ...unknown, incarnation: 0, liveness: 'dead' }
      this.members.set(known, random)
    } else if (!sameBytes(known.addr, address.addr) || known.port !== address.port) {
      reclaim = known.liveness === 'left' || (known.liveness === 'dead' && this.#isReclaimable(known))
      if (!reclaim) {
        this.options.emit({ type: 'conflict', member: known, other: address })
        if (aboutSelf) this.#listener?.nameConflict(address, message.incarnation)
        // Neither message is gossiped, so the two hosts would learn of each other only by a push/pull.
        else if (isLive(known)) this.dissemination.sendRaw(known, [encodeMessage(message)])
        return
      }
    }
    if (aboutSelf) {
      this.own.alive(message)
      return
    }
    const disproved = this.#unconfirmedDead.has(message.node) && message.incarnation === known.incarnation
    if (!reclaim && !disproved && !supersedes.alive(message, known)) return
    this.#cancelSuspicion(message.node)
    if (!reclaim && !disproved) this.#reportDeath(known)
    const next: MemberRecord = {
      name: known.name,
      ...address,
      meta: message.meta,
      vsn: message.vsn,
      incarnation: message.incarnation,
      liveness: 'alive',
      since: known.liveness === 'alive' ? known.since : this.#now(),
      aliveAt: this.#now(),
    }
    this.#setRecord(next)
    const { addr, port, meta, vsn, incarnation } = next
    const update: Alive = { type: 'alive', incarnation, node: next.name, addr, port, meta, vsn }
    // A refutation is urgent, and keeps all its retransmissions.
    const isNews = known.incarnation === 0 || (known.liveness === 'alive' && !sameBytes(known.meta, meta))
    const isBulk = isNews && this.#isBulkChange
    if (widelyKnown || isBulk) this.dissemination.queueWidelyKnown(update)
    else this.dissemination.queue(update)
    // A member that joins may be one of several, or may bring updates that gossip no longer carries. Push/pull is cheap in a small cluster.
    const isSmall = this.options.settings.watch !== undefined && this.members.size <= manyUpdates
    if (isBulk || (isSmall && !isLive(known))) this.#listener?.needsPushPull()
    if (!isLive(known)) {
      this.#emit('join', next)
      if (known.liveness === 'dead' && known.incarnation > 0) {
        // After an isolation, this node was absent and not the member, whose failure reports are current.
        const wasAbsent = this.#now() - this.#isolatedAt > startupMs
        if (wasAbsent) this.#absences.set(next.name, [known.since, this.#now()])
        this.#listener?.rejoined(next)
      }
    } else if (!sameBytes(known.meta, next.meta)) this.#emit('update', next)
  }

  /**
   * New metadata can revive a member that has not heard of its death, and so does not know that it was replaced. A large cluster
   * would flood it with these messages, and learns of the metadata slowly enough for some peer to report the death.
   */
  #reportDeath(record: MemberRecord): void {
    const { name: node, liveness, incarnation } = record
    // In a pair, every failure report is unconfirmed.
    const isInDoubt = this.isUnconfirmedDead(node) && this.members.size > 2
    const wasDead = liveness === 'dead' && incarnation > 0 && !isInDoubt
    if (!wasDead || !this.dissemination.isSmallCluster) return
    const report = encodeMessage({ type: 'dead', incarnation, node, from: this.name })
    this.dissemination.sendRaw(record, [report], record)
  }

  /**
   * Whether many members join or change their metadata at once. Gossip would deliver each change to each member about ten times, so
   * further changes get few retransmissions, and push/pull delivers those that a member misses.
   */
  get #isBulkChange(): boolean {
    return this.options.settings.watch !== undefined && this.dissemination.broadcasts.size >= manyUpdates
  }

  /** Whether the name of a dead member may move to another address. */
  #isReclaimable({ name, since }: MemberRecord): boolean {
    const { deadNodeReclaimMs, gossipToTheDeadMs } = this.options.settings
    const age = this.#now() - since
    // Peers have reaped the member by now. The record is kept only so that this node can find the member
    // again.
    if (this.#unconfirmedDead.has(name) && age > gossipToTheDeadMs) return true
    return deadNodeReclaimMs > 0 && age > deadNodeReclaimMs
  }

  suspect(message: Suspect): void {
    if (message.node === this.name) {
      this.own.suspect(message)
      return
    }
    const known = this.members.get(message.node)
    if (!known) return
    if (message.incarnation < known.incarnation) return
    this.#listener?.suspected(message)
    this.startSuspicion(message)
  }

  /** Starts or confirms the suspicion of a peer. */
  startSuspicion(message: Suspect): void {
    const known = this.members.get(message.node)
    if (!known) return
    const running = this.#suspicions.get(message.node)
    if (running) {
      if (running.confirm(message.from)) this.dissemination.queue(message)
      return
    }
    if (!supersedes.suspect(message, known)) return
    const isUnconfirmed =
      message.from === this.name && this.#listener?.isIsolated() && this.#listener?.allPeersSilent()
    if (isUnconfirmed) this.#unconfirmedSuspects.add(message.node)
    else this.dissemination.queue(message)
    const next: MemberRecord = {
      ...known,
      incarnation: message.incarnation,
      liveness: 'suspect',
      since: this.#now(),
    }
    this.#setRecord(next)
    const times = suspicionTimes(this.members.size, this.options.settings)
    const suspicion = new Suspicion(this.options.clock, times, message.from, () => {
      const now = this.members.get(next.name)
      if (now?.liveness !== 'suspect' || now.since !== next.since) return
      this.dead({ type: 'dead', incarnation: now.incarnation, node: next.name, from: this.name })
    })
    this.#suspicions.set(message.node, suspicion)
    this.#emit('suspect', next)
  }

  /**
   * Withdraws the failure reports that this node made during an isolation, as far as possible. Otherwise each
   * returning node would make healthy members refute suspicions, at a time when the cluster is busy anyway.
   */
  withdrawFailureReports(): void {
    this.#isolatedAt = this.#now()
    this.#stopGossipingFailureReports()
    for (const name of this.#unconfirmedSuspects) {
      const record = this.members.get(name)
      this.#cancelSuspicion(name)
      if (record) this.#setRecord({ ...record, liveness: 'alive' })
    }
  }

  #stopGossipingFailureReports(): void {
    const { suspect, dead } = messageTypes
    this.dissemination.broadcasts.forget(
      (key, [type]) => key !== this.name && (type === suspect || type === dead),
    )
  }

  /** Applies a dead or leave message. Returns true if it changed the state of a member. */
  dead(message: Dead): boolean {
    if (message.node === this.name && !this.own.leaving) {
      if (!this.own.dead(message)) return false
      // The failure reports may stem from a partition, and a long queue would spread them for longer than `staleFailureReportsMs`.
      if (this.options.settings.watch && this.dissemination.broadcasts.size >= longQueue)
        this.#stopGossipingFailureReports()
      this.#listener?.declaredDead()
      return false
    }
    const known = this.members.get(message.node)
    if (!known || message.incarnation < known.incarnation) return false
    if (message.from !== message.node && this.#wasCutOff(message.from, known)) {
      this.suspect({ ...message, type: 'suspect' })
      return false
    }
    this.#cancelSuspicion(message.node)
    if (!supersedes.dead(message, known)) return false
    const left = message.node === message.from
    // The failure report of an isolated node would depose healthy owners once its packets get through.
    if (left || message.from !== this.name || !this.#listener?.isIsolated())
      this.dissemination.queue(message, message.node === this.name ? this.#onLeaveSent : undefined)
    if (message.node !== this.name && isLive(known)) this.#lastPeerLeft = left
    if (message.from === this.name && !left && this.#listener?.allPeersSilent())
      this.#unconfirmedDead.add(message.node)
    const next: MemberRecord = {
      ...known,
      incarnation: message.incarnation,
      liveness: left ? 'left' : 'dead',
      since: this.#now(),
    }
    this.#setRecord(next)
    if (left) this.#emit('leave', next)
    else this.options.emit({ type: 'dead', member: next, silentMs: this.#silence(known, next) })
    return true
  }

  /**
   * Whether a peer is dead or has just rejoined. Its dead messages may stem from the other side of a partition,
   * so they count only as suspicions, which a healthy member refutes before its VIPs move. A message about an incarnation
   * that is newer than the partition is not stale.
   */
  #wasCutOff(name: string, { aliveAt = 0 }: MemberRecord): boolean {
    if (this.members.get(name)?.liveness === 'dead') return true
    const [from = 0, until = Number.NEGATIVE_INFINITY] = this.#absences.get(name) ?? []
    return aliveAt <= from && this.#now() - until < staleFailureReportsMs
  }

  /** Estimates the silence of a dead member: the detection time plus the time spent as a suspect. */
  #silence(known: MemberRecord, dead: MemberRecord): number {
    const { watch, probeIntervalMs } = this.options.settings
    const suspected = known.liveness === 'suspect' && known.incarnation === dead.incarnation
    return Math.round((watch?.accuseMs ?? probeIntervalMs) + (suspected ? dead.since - known.since : 0))
  }

  /** Broadcasts this node's leave message. Calls `done` when the message has reached its retransmit limit. */
  leave(done: () => void): void {
    if (this.own.leaving) {
      done()
      return
    }
    const message = this.own.leave()
    if (!message) {
      this.#setRecord({ ...this.own.record, liveness: 'left' })
      this.#emit('leave', this.own.record)
      done()
      return
    }
    // Shutdown waits for the leave message, so drop the extra retransmissions.
    this.dissemination.setRetransmitFactor(1)
    this.#onLeaveSent = done
    this.dead(message)
    if (this.livePeers().length === 0) done()
  }

  // ---- push/pull

  table(join: boolean): PushPull {
    const nodes: NodeEntry[] = []
    for (const { name, addr, port, meta, incarnation, liveness, vsn } of this.members.all()) {
      const isObserver = name === this.name && !this.own.isParticipating
      if (isObserver && !this.own.announced) continue
      const state = nodeStates[isObserver ? 'left' : liveness]
      nodes.push({ name, addr, port, meta, incarnation, state, vsn })
    }
    return { type: 'pushPull', join, nodes, userState: this.options.delegate.localState?.(join) ?? NO_BYTES }
  }

  /**
   * Merges a peer's table. Returns false and merges nothing if the protocol versions are incompatible.
   * @param authoritative apply dead entries as dead. By default they only start a suspicion, as in
   * memberlist.
   */
  merge({ nodes, userState, join }: PushPull, authoritative = false): boolean {
    if (!compatible(this.members, nodes)) return false
    // A joining node mostly learns members that the cluster already knows. Gossiping them all would delay
    // real updates.
    const widelyKnown =
      this.options.settings.watch !== undefined &&
      nodes.filter(({ name }) => !this.members.get(name)).length >= manyUpdates
    for (const { name, addr, port, meta, incarnation, state, vsn } of nodes) {
      if (name === this.name) this.own.entry({ addr, port }, incarnation, state)
      if (state === nodeStates.alive)
        this.alive({ type: 'alive', incarnation, node: name, addr, port, meta, vsn }, widelyKnown)
      else if (state === nodeStates.left) this.dead({ type: 'dead', incarnation, node: name, from: name })
      else if (state === nodeStates.dead && authoritative)
        this.dead({ type: 'dead', incarnation, node: name, from: this.name })
      else if (stateNames[state] !== undefined)
        this.suspect({ type: 'suspect', incarnation, node: name, from: this.name })
    }
    if (userState.length > 0) this.options.delegate.mergeRemoteState?.(userState, join)
    return true
  }

  /** Removes members that have been dead or left for `gossipToTheDeadMs`. */
  reap(): void {
    const oldest = this.#now() - this.options.settings.gossipToTheDeadMs
    const allPeersSilent = this.#listener?.allPeersSilent()
    const reaped = this.members.reap(
      record =>
        record.name !== this.name &&
        !isLive(record) &&
        record.since < oldest &&
        !this.observers.has(record) &&
        !(allPeersSilent && this.#unconfirmedDead.has(record.name)),
    )
    this.observers.reap(this.members)
    for (const name of reaped) {
      this.#unconfirmedDead.delete(name)
      this.#absences.delete(name)
      this.#listener?.changed(name)
    }
  }

  /** See `SwimListener.isHeard`. */
  isHeard(name: string): boolean {
    return this.#listener?.isHeard(name) ?? false
  }

  /** Whether this node declared the member dead while it received nothing from any member. */
  isUnconfirmedDead(name: string): boolean {
    return this.#unconfirmedDead.has(name)
  }

  #setRecord(record: MemberRecord): void {
    if (isLive(record)) this.#unconfirmedDead.delete(record.name)
    this.members.set(record, this.options.random)
    this.#listener?.changed(record.name)
  }

  #cancelSuspicion(name: string): void {
    this.#suspicions.get(name)?.cancel()
    this.#suspicions.delete(name)
    this.#unconfirmedSuspects.delete(name)
  }

  #emit(type: SwimEvent['type'], member: MemberRecord): void {
    this.options.emit({ type, member })
  }

  #now(): number {
    return this.options.clock.now()
  }
}
