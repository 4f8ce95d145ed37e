import type { Clock } from '@carillon/runtime'
import type { NodeAddress } from '../swim/node-address.ts'
import type { Prober } from '../swim/prober.ts'
import type { PushPull } from '../swim/push-pull.ts'
import type { Swim } from '../swim/swim.ts'
import { type Ack, encodeMessage } from '../wire/index.ts'
import { NameConflict, type NameResponse } from './name-conflict.ts'

interface DuplicateNameHandlerOptions {
  readonly swim: Swim
  readonly prober: Prober
  readonly pushPull: PushPull
  readonly clock: Clock
  /** Called when this node loses or regains its name. */
  readonly changed: () => void
}

/** Timeout of a query, in milliseconds. */
const queryTimeoutMs = 1000
/** Delay between losing the name and sending the leave message, in milliseconds. */
const leaveDelayMs = 500
/** Delay from a leave message to the following alive message, and from there to the next push/pull, in milliseconds. */
const aliveDelayMs = 200
const syncDelayMs = 1000

/** Handles a duplicate node name by carrying out the decisions of `NameConflict`: keep, take over or yield the name. */
export class DuplicateNameHandler {
  readonly #options: DuplicateNameHandlerOptions
  readonly #conflict: NameConflict
  #cancel: (() => void) | undefined
  #yielded: Promise<void> = Promise.resolve()

  constructor(options: DuplicateNameHandlerOptions) {
    const { swim, clock, changed } = options
    this.#options = options
    this.#conflict = new NameConflict({
      own: () => swim.own.address,
      clock,
      id: Math.floor(swim.options.random() * 2 ** 32),
      incarnation: () => swim.own.record.incarnation,
      sendQuery: (at, allPaths, onResponse) => this.#sendQuery(at, allPaths, onResponse),
      keep: incarnation => this.#keep(incarnation),
      claim: incarnation => this.#claim(incarnation),
      yield: () => this.#yield(),
      changed,
    })
  }

  stop(): void {
    this.#conflict.stop()
    this.#cancel?.()
  }

  /** The address of the host that won the name. Undefined while this node owns the name. */
  get at(): NodeAddress | undefined {
    return this.#conflict.winner
  }

  /** Resolves when no decision is pending. */
  settled(): Promise<void> {
    return this.#conflict.settled()
  }

  /** Resolves once this node's leave message can no longer be mistaken for the winner's. */
  yielded(): Promise<void> {
    return this.#yielded
  }

  /** Called when peers know this node's name at another address. */
  seenAt(at: NodeAddress, incarnation: number): void {
    this.#conflict.seenAt(at, incarnation)
  }

  /** The ack payload for a ping from a host with the same name. */
  ackPayload(at: NodeAddress): Uint8Array {
    return this.#conflict.ackPayload(at)
  }

  #sendQuery(at: NodeAddress, allPaths: boolean, onResponse: (response: NameResponse) => void): void {
    const { swim, prober } = this.#options
    const { transport, settings } = swim.options
    const ping = (acked: (ack: Ack) => void) =>
      prober.ping(swim.name, prober.expectAck(queryTimeoutMs, acked))
    swim.dissemination.sendRaw(at, [encodeMessage(ping(({ payload }) => onResponse({ payload })))])
    if (!allPaths) return
    const seqNo = prober.expectAck(queryTimeoutMs, () => onResponse('reachable'))
    const target = { ...swim.own.record, addr: at.addr, port: at.port }
    for (const relay of prober.relays(target, settings.indirectChecks))
      prober.sendIndirectPing(relay, target, seqNo)
    if (settings.disableTcpPings) return
    void transport
      .streamPing(at, prober.ping(swim.name, swim.nextSequence()), queryTimeoutMs)
      .then(answered => {
        if (answered) onResponse('reachable')
      })
  }

  /**
   * Moves this node's name to a new address. The leave and alive messages share one packet, so peers see no
   * interruption. memberlist processes the alive message first and rejects it, so that message is repeated.
   */
  move(address: NodeAddress): void {
    const { swim } = this.#options
    swim.move(address)
    this.#schedule(aliveDelayMs, () => {
      swim.own.announce()
      // Peers that have declared this node dead accept the new address only after a delay.
      this.#schedule(syncDelayMs, () => swim.own.announceMove())
    })
  }

  #keep(incarnation: number): void {
    const { swim } = this.#options
    swim.own.reclaimName(incarnation)
    swim.own.announce()
    // Peers that knew the other host accept this node only after that host has left.
    this.#schedule(2 * leaveDelayMs, () => swim.own.announce())
  }

  /** memberlist lets a name change its address only after a leave, so this node sends a leave message for the old address. */
  #claim(incarnation: number): void {
    const { swim, pushPull } = this.#options
    const { name: node, dissemination } = swim
    swim.own.reclaimName(incarnation)
    swim.own.announce()
    dissemination.broadcastNow({ type: 'dead', incarnation, node, from: node })
    this.#schedule(aliveDelayMs, () => {
      swim.own.announce()
      // Peers that have the old address as dead keep it for a while. Retry by push/pull until a peer accepts
      // this node.
      this.#schedule(syncDelayMs, () => void pushPull.syncWithRandom())
    })
  }

  #yield(): void {
    const { swim, pushPull } = this.#options
    // The delay lets the winner raise its incarnation first, so that this leave message does not apply to the
    // winner.
    this.#yielded = new Promise(resolve =>
      this.#schedule(leaveDelayMs, () => {
        const leave = swim.own.yieldName()
        if (leave) swim.dissemination.broadcastNow(leave)
        pushPull.pollWhileObserving()
        resolve()
      }),
    )
  }

  #schedule(ms: number, run: () => void): void {
    this.#cancel?.()
    this.#cancel = this.#options.clock.after(ms, run)
  }
}
