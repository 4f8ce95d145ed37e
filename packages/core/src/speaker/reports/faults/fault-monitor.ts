import type { Plan, StandbyAddress } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { type AnnouncerRunner, layer2Runner } from '../../announcers/announcer-runner.ts'
import { createOwnerMonitor } from '../../inputs/owner-checks/create-owner-monitor.ts'
import type { OwnerMonitor } from '../../inputs/owner-checks/owner-monitor.ts'
import { OwnerResponder } from '../../inputs/owner-checks/owner-responder.ts'
import type { Peers } from '../../inputs/peers.ts'
import type { SpeakerOptions } from '../../options.ts'
import type { SpeakerEvent } from '../history.ts'
import { AnnouncementFaults } from './announcement-faults.ts'
import { BgpSessionFaults } from './bgp-session-faults.ts'
import { ConflictDiagnoser } from './conflict-diagnoser.ts'
import { Faults } from './faults.ts'
import { MisplacedAddresses } from './misplaced-addresses.ts'
import { UnannouncedAddresses } from './unannounced-addresses.ts'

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
 * - One detector for each kind of fault reads the plans and the announcers' events.
 * - `OwnerMonitor` probes the addresses of other nodes with ARP or NDP.
 * - `OwnerResponder` reacts when other nodes probe this node.
 * - `Faults` stores the results and shares them with all speakers.
 */
export class FaultMonitor implements Disposable {
  /** The faults detected by any speaker of the cluster. */
  readonly faults: Faults
  readonly #runners: readonly AnnouncerRunner[]
  readonly #announcements: AnnouncementFaults
  readonly #unannounced: UnannouncedAddresses
  readonly #bgpSessions: BgpSessionFaults
  readonly #misplaced: MisplacedAddresses
  readonly #diagnoser: ConflictDiagnoser
  readonly #responder: OwnerResponder
  readonly #ownerMonitor: OwnerMonitor | undefined
  #plan: Plan | undefined
  #isDetecting = true

  constructor(options: SpeakerOptions, context: FaultMonitorContext) {
    const { node, clock, metrics, membership } = options
    const { runners, links, peers, isRunning, report, replan } = context
    const { isReader } = peers
    this.#runners = runners
    const changed = (): void => {
      this.#unannounced.peersChanged()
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
    const plan = (): Plan | undefined => this.#plan
    const shared = { node, clock, membership, faults, isReader, runners, links, diagnoser, plan }
    const isExclusive = (address: string): boolean => layer2Runner(runners, address) !== undefined
    this.#announcements = new AnnouncementFaults(shared)
    this.#unannounced = new UnannouncedAddresses(shared)
    this.#bgpSessions = new BgpSessionFaults(shared)
    this.#misplaced = new MisplacedAddresses({ ...shared, isExclusive })
    this.#responder = new OwnerResponder({
      clock,
      runners,
      links,
      isSettled: () => isRunning() && membership?.standing() === 'confirmed',
      canFailOver: () => !peers.isCompatibilityMode,
      changed: replan,
    })
    this.#ownerMonitor = createOwnerMonitor(options, { ...shared, responder: this.#responder })
    for (const runner of runners) {
      const { events } = runner.announcer
      events.on('announcement:changed', status => {
        if (!this.#isDetecting) return
        this.#announcements.changed(runner, status)
        this.#bgpSessions.changed(runner, status)
      })
      events.on('address:conflict', conflict => this.#isDetecting && this.#announcements.conflict(conflict))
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
    if (!this.#isDetecting) return
    this.#announcements.update(this.#runners)
    this.#bgpSessions.update()
    this.#unannounced.update(plan)
    this.#misplaced.update(plan)
  }

  linksChanged(): void {
    if (this.#isDetecting) this.#misplaced.update()
  }

  /** Stops detecting faults. Faults that are already known are still sent to peers. */
  prepareShutdown(): void {
    this.#ownerMonitor?.[Symbol.dispose]()
    this.#isDetecting = false
    for (const detector of [this.#announcements, this.#unannounced, this.#bgpSessions, this.#misplaced])
      detector[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.prepareShutdown()
    this.#responder[Symbol.dispose]()
    this.#diagnoser[Symbol.dispose]()
    this.faults[Symbol.dispose]()
  }
}
