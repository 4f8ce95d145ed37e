import type { Plan, StandbyAddress } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import type { AnnouncerView, Diagnoser, FaultList, ReleaseNotices } from '../../feedback.ts'
import type { SpeakerOptions } from '../../options.ts'
import type { Peers } from '../peers.ts'
import { createOwnerMonitor } from './create-owner-monitor.ts'
import type { OwnerMonitor } from './owner-monitor.ts'
import { OwnerResponder } from './owner-responder.ts'

interface OwnerChecksContext {
  readonly runners: readonly AnnouncerView[]
  readonly links: () => readonly Link[]
  readonly peers: Peers
  readonly plan: () => Plan | undefined
  readonly faults: FaultList
  readonly diagnoser: Diagnoser
  readonly releases: ReleaseNotices
  /** False while this node is starting or shutting down. */
  readonly isRunning: () => boolean
  /** Called when `suppressed` has changed. */
  readonly changed: () => void
}

/**
 * Fails over from an owner that gossips, but whose ARP or NDP replies do not arrive. `OwnerMonitor` probes the addresses of other
 * nodes, and `OwnerResponder` lowers the priority of this node if its peers get no replies.
 */
export class OwnerChecks implements Disposable {
  readonly #responder: OwnerResponder
  readonly #monitor: OwnerMonitor | undefined

  constructor(options: SpeakerOptions, context: OwnerChecksContext) {
    const { clock, membership } = options
    const { runners, links, peers, isRunning, changed } = context
    this.#responder = new OwnerResponder({
      clock,
      runners,
      links,
      isSettled: () => isRunning() && membership?.standing() === 'confirmed',
      canFailOver: () => !peers.isCompatibilityMode,
      changed,
    })
    this.#monitor = createOwnerMonitor(options, {
      ...context,
      isReader: peers.isReader,
      responder: this.#responder,
    })
    context.releases.events.on('released', addresses => this.#monitor?.peerReleased(addresses))
  }

  /** Address ranges that this node has given the lowest priority because peers get no replies from it. */
  get suppressed(): ReadonlySet<string> {
    return this.#responder.suppressed
  }

  /** Callback for the addresses for which this node is the standby, which it then probes. Undefined if probing is off. */
  get onStandby(): ((standbyAddresses: readonly StandbyAddress[]) => void) | undefined {
    const monitor = this.#monitor
    return monitor && (standbyAddresses => monitor.setStandbyAddresses(standbyAddresses))
  }

  /** Stops probing. */
  prepareShutdown(): void {
    this.#monitor?.[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.prepareShutdown()
    this.#responder[Symbol.dispose]()
  }
}
