import type { AddressConflict } from '@carillon/model'
import { type Clock, formatMac, type Logger } from '@carillon/runtime'
import type { Counters } from '../counters.ts'
import type { InterfaceAddress, InterfaceResponder } from '../interface-responder.ts'
import { LimitedLog } from '../limited-log.ts'
import type { Layer2Settings } from '../options.ts'
import type { OwnedAddress } from '../owned.ts'
import { isMac } from '../responder.ts'
import type { VipMachines } from '../vip/vip-machines.ts'
import { ConflictTracker } from './conflict-tracker.ts'
import { IgnoredReplies } from './ignored-replies.ts'

/** Maximum time that a reply may be in flight or queued in a socket. */
const lateReplyMs = 1000

interface ForeignHostsContext {
  readonly clock: Clock
  readonly log: Logger
  readonly counters: Counters
  readonly settings: Pick<Layer2Settings, 'conflictGraceMs' | 'defend'>
  readonly responders: ReadonlyMap<number, InterfaceResponder>
}

/** The state and the listeners of the announcer; see `Layer2Announcer`. */
interface OwnNode {
  isShuttingDown(): boolean
  isSilent(address: string): boolean
  isCurrent(entry: InterfaceAddress): boolean
  holds(entry: InterfaceAddress): boolean
  machines(): VipMachines | undefined
  onForeignClaim(address: string): void
  onTakenOver(address: string): void
  onConflict(owned: OwnedAddress, conflict: AddressConflict): void
  onConflictEnded(owned: OwnedAddress): void
}

/** Reacts to the frames in which other hosts claim or probe for an address of this node. */
export class ForeignHosts implements Disposable {
  readonly conflicts: ConflictTracker
  readonly #context: ForeignHostsContext
  readonly #node: OwnNode
  readonly #ignoredReplies: IgnoredReplies
  readonly #conflictLog: LimitedLog

  constructor(context: ForeignHostsContext, node: OwnNode) {
    const { clock, log, settings } = context
    this.#context = context
    this.#node = node
    this.#ignoredReplies = new IgnoredReplies(clock)
    this.#conflictLog = new LimitedLog(
      clock,
      (...line) => log.warn(...line),
      'more address conflicts were detected but not logged individually',
    )
    this.conflicts = new ConflictTracker(clock, settings.conflictGraceMs, {
      probe: (owned, name) => this.#entryOn(name, owned)?.responder.probe(owned),
      defend: (owned, name) => {
        if (settings.defend) this.#entryOn(name, owned)?.responder.announce(owned)
      },
      reported: (owned, conflict, isNew) => this.#reportConflict(owned, conflict, isNew),
      ended: owned => node.onConflictEnded(owned),
    })
  }

  /** Handles a frame in which another host says that it has one of this node's addresses. Its MAC address starts at `at`. */
  onClaim(responder: InterfaceResponder, owned: OwnedAddress, frame: Uint8Array, at: number): void {
    owned.conflicts++
    this.#context.counters.count(owned)

    // A host that has ignored this node's replies cannot receive. This node does not defer to it, but announces again.
    const entry = responder.entries.get(owned)
    const holds = entry && this.#node.holds(entry)
    const hasIgnoredReplies = entry && this.#ignoredReplies.onForeignClaim(entry, frame, at)
    const isFromDeafHost = hasIgnoredReplies && holds
    if (entry && !isFromDeafHost)
      this.#node.machines()?.handle(entry, isMac(frame, 0, responder.link.mac) ? 'claim' : 'broadcastClaim')
    if (this.#node.isShuttingDown()) this.#node.onTakenOver(owned.text)

    // After `prepareShutdown`, a claim comes from the next owner and is not a conflict.
    if (this.#node.isShuttingDown() || this.#isLateReply(responder, owned, frame)) return
    if (isFromDeafHost && this.#context.settings.defend && !this.#node.isSilent(owned.text))
      responder.announceNow(owned)
    this.conflicts.recordForeignClaim(owned, responder.link.name, () => formatMac(frame.subarray(at, at + 6)))
    if (!this.#node.machines() && !isFromDeafHost) this.#node.onForeignClaim(owned.text)
  }

  /** Handles another host's probe for one of this node's addresses. Its MAC address starts at `at`. */
  onProbe(entry: InterfaceAddress, frame: Uint8Array, at: number): void {
    // An isolated successor defers for as long as this node replies.
    if (this.#node.isShuttingDown()) this.#node.onTakenOver(entry.owned.text)
    // A host that only probes after its claim has released the address, but clients may still map it to that host.
    const mayMisleadClients = this.#ignoredReplies.onProbe(entry, frame, at)
    if (mayMisleadClients && this.#context.settings.defend && this.#node.isCurrent(entry))
      entry.responder.announce(entry.owned)
    this.#node.machines()?.onProbe(entry, frame.subarray(at, at + 6))
  }

  #reportConflict(owned: OwnedAddress, conflict: AddressConflict, isNew: boolean): void {
    const entry = this.#entryOn(conflict.interface, owned)
    const isLeft = entry !== undefined && !this.#node.holds(entry)
    const message = isLeft
      ? 'address conflict: this node is isolated and defers to another host that uses the address'
      : 'address conflict: another host uses an address that this node announces'
    if (isNew) this.#conflictLog.write(conflict, message)

    this.#node.onConflict(owned, { ...conflict, ...(isLeft && { isLeft }) })
  }

  /**
   * Looks up the entry of an address on the named interface. Returns undefined during shutdown, which
   * disables probing and defence.
   */
  #entryOn(name: string, owned: OwnedAddress): InterfaceAddress | undefined {
    if (this.#node.isShuttingDown()) return undefined
    for (const { link, entries } of this.#context.responders.values())
      if (link.name === name) return entries.get(owned)
    return undefined
  }

  /** Whether the frame is the previous owner's reply to a request that this node sent before the failover. */
  #isLateReply({ link }: InterfaceResponder, { since = 0 }: OwnedAddress, frame: Uint8Array): boolean {
    return isMac(frame, 0, link.mac) && this.#context.clock.now() - since < lateReplyMs
  }

  [Symbol.dispose](): void {
    this.#conflictLog[Symbol.dispose]()
  }
}
