import { InterfaceResponder, type InterfaceResponderContext } from '../interface-responder.ts'
import type { OwnedAddress } from '../owned.ts'
import { LinkMonitor, type LinkMonitorContext, type Reception } from './link-monitor.ts'
import { timeouts } from './timeouts.ts'

/** The part of a VIP's series of probes that is already done. */
export interface ProbeProgress {
  readonly probes: number
  /** The rest of the last probe's timeout. */
  readonly remainingMs: number
}

/** The dependencies of `EarlyProbes`. */
export type EarlyProbesContext = InterfaceResponderContext &
  LinkMonitorContext & {
    readonly roundTripMs: () => number
  }

/**
 * Probes on one interface for the VIPs of a pair's other node, while gossip still waits for that node. If gossip then declares it
 * dead, `VipMachines` continues this series, and does not start its own.
 *
 * The probes have their own sockets and never reply, so a false alarm changes nothing about the VIPs of this node.
 */
export class EarlyProbes {
  readonly #context: EarlyProbesContext
  readonly #prober: InterfaceResponder
  /** The VIPs that no other host has claimed or probed for. */
  readonly #unanswered: Set<string>
  readonly #startedAt: number
  readonly #link: LinkMonitor
  #isLinkTaken = false
  #receptionAtEnd: Reception | undefined
  #sent = 0
  /** The probes that count towards the series. */
  #counted = 0
  #dueAt = 0
  #cancel: (() => void) | undefined

  constructor(
    context: EarlyProbesContext,
    responder: InterfaceResponder,
    addresses: readonly OwnedAddress[],
  ) {
    this.#context = context
    this.#startedAt = context.clock.now()
    this.#unanswered = new Set(addresses.map(({ text }) => text))
    this.#link = new LinkMonitor(context, responder, () => {
      // As in `vipStep`: earlier probes may have been lost, so at least two more follow.
      this.#counted = Math.min(this.#counted, 1)
    })
    this.#prober = new InterfaceResponder(
      {
        ...context,
        maySend: () => false,
        foreignClaim: (_, { text }) => this.#unanswered.delete(text),
        probed: ({ owned }) => this.#unanswered.delete(owned.text),
        changed: () => this.#prober.ready && this.#sent === 0 && !this.#isLinkTaken && this.#probe(),
      },
      responder.link,
    )
    for (const owned of addresses) this.#prober.add(owned)
    void this.#prober.open()
  }

  #probe(): void {
    const { clock, roundTripMs } = this.#context
    const timeoutMs = timeouts.earlyProbesMs[this.#sent]
    if (timeoutMs === undefined) return
    for (const owned of this.#prober.entries.keys())
      if (this.#unanswered.has(owned.text)) this.#prober.probe(owned)
    this.#sent++
    this.#counted++
    const waitMs = Math.max(timeoutMs, (2 * roundTripMs()) / timeouts.probesMs.length)
    this.#dueAt = clock.now() + waitMs
    this.#cancel = clock.after(waitMs, () => this.#probe())
  }

  /** Older results belong to an earlier silence. */
  get #isFresh(): boolean {
    return this.#context.clock.now() - this.#startedAt <= timeouts.earlyResultMs
  }

  /** Ends the series, and passes the ownership of its link check to the caller. Undefined if the results are outdated. */
  takeLink(): LinkMonitor | undefined {
    if (!this.#isFresh || this.#isLinkTaken) return undefined
    this.#cancel?.()
    this.#isLinkTaken = true
    this.#receptionAtEnd = this.#link.reception
    return this.#link
  }

  /** Undefined if the VIP needs a whole series. */
  takeProgress(address: string): ProbeProgress | undefined {
    const isUnanswered = this.#unanswered.has(address)
    this.#unanswered.delete(address)
    if (!isUnanswered || !this.#isLinkTaken || !this.#isFresh || this.#counted === 0) return undefined
    // An overdue reply of a neighbour means that the replies to the probes may be late too.
    const isInDoubt = this.#link.isReplyOverdue || this.#link.reception !== this.#receptionAtEnd
    return { probes: isInDoubt ? 1 : this.#counted, remainingMs: this.#dueAt - this.#context.clock.now() }
  }

  close(): void {
    this.#cancel?.()
    this.#context.counters.forget([...this.#prober.entries.keys()])
    this.#prober.close()
    if (!this.#isLinkTaken) this.#link.close()
  }
}
