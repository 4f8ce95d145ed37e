import type { Plan, StandbyAddress } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { type AnnouncerRunner, layer2Runner } from '../announcers/announcer-runner.ts'
import type { SpeakerEvent } from '../history.ts'
import type { SpeakerOptions } from '../options.ts'
import type { Peers } from '../peers.ts'
import { ConflictDiagnoser } from './conflict-diagnoser.ts'
import { FaultDetector } from './faults/fault-detector.ts'
import { Faults } from './faults/faults.ts'
import { createOwnerMonitor } from './owners/create-owner-monitor.ts'
import type { OwnerMonitor } from './owners/owner-monitor.ts'
import { OwnerResponder } from './owners/owner-responder.ts'

/** Dependencies of `FaultMonitor` besides the speaker's options. */
interface FaultMonitorContext {
  readonly runners: readonly AnnouncerRunner[]
  readonly links: () => readonly Link[]
  readonly peers: Peers
  /** False while this node is starting or shutting down. */
  readonly isRunning: () => boolean
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  readonly replan: () => void
  /** Called when `faults` has changed. */
  readonly changed: () => void
}

/**
 * The speaker's entry point to monitoring, which finds addresses that clients may be unable to reach.
 *
 * - `FaultDetector` derives faults from plans and announcer events.
 * - `OwnerMonitor` probes the addresses of other nodes with ARP or NDP.
 * - `OwnerResponder` reacts when other nodes probe this node.
 * - `Faults` stores the results and shares them with all speakers.
 */
export class FaultMonitor implements Disposable {
  /** The faults detected by any speaker of the cluster. */
  readonly faults: Faults
  readonly #detector: FaultDetector
  readonly #diagnoser: ConflictDiagnoser
  readonly #responder: OwnerResponder
  readonly #ownerMonitor: OwnerMonitor | undefined
  #plan: Plan | undefined

  constructor(options: SpeakerOptions, context: FaultMonitorContext) {
    const { node, clock, metrics, membership } = options
    const { runners, links, peers, isRunning, report, replan } = context
    const { isReader } = peers
    const changed = (): void => {
      this.#detector.faultsChanged()
      context.changed()
    }
    const faults = new Faults({ node, clock, metrics, membership, isReader, report, changed })
    this.faults = faults
    const diagnoser = new ConflictDiagnoser({
      node,
      membership,
      resolve: async query => layer2Runner(runners, query.address)?.resolve(query),
      neighbours: async () => options.network.neighbours?.(),
    })
    this.#diagnoser = diagnoser
    this.#detector = new FaultDetector({
      node,
      clock,
      membership,
      faults,
      isReader,
      runners,
      links,
      diagnoser,
    })
    this.#responder = new OwnerResponder({
      clock,
      runners,
      links,
      isSettled: () => isRunning() && membership?.standing() === 'confirmed',
      canFailOver: () => !peers.isCompatibilityMode,
      changed: replan,
    })
    this.#ownerMonitor = createOwnerMonitor(options, {
      runners,
      isReader,
      plan: () => this.#plan,
      links,
      responder: this.#responder,
      faults,
      diagnoser,
    })
    for (const runner of runners) {
      const { events } = runner.announcer
      events.on('announcement:changed', status => this.#detector.changed(runner, status))
      events.on('address:conflict', conflict => this.#detector.conflict(conflict))
    }
  }

  /** Address ranges that this node has given the lowest priority because peers get no replies from it. */
  get suppressed(): ReadonlySet<string> {
    return this.#responder.suppressed
  }

  /** Callback for the addresses for which this node is the standby, which it then probes. Undefined if probing is off. */
  get onStandby(): ((standbyAddresses: readonly StandbyAddress[]) => void) | undefined {
    const monitor = this.#ownerMonitor
    return monitor && (standbyAddresses => monitor.setStandbyAddresses(standbyAddresses))
  }

  /** Call with every plan, after it has been applied to the announcers. */
  update(plan: Plan): void {
    this.#plan = plan
    this.faults.follow()
    this.#detector.update(plan)
  }

  linksChanged(): void {
    this.#detector.linksChanged()
  }

  /** Stops detecting faults. Faults that are already known are still sent to peers. */
  prepareShutdown(): void {
    this.#ownerMonitor?.[Symbol.dispose]()
    this.#detector[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.prepareShutdown()
    this.#responder[Symbol.dispose]()
    this.#diagnoser[Symbol.dispose]()
    this.faults[Symbol.dispose]()
  }
}
