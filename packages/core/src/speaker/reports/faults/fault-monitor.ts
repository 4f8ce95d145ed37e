import type { Plan } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import type { AnnouncerRunner } from '../../announcers/announcer-runner.ts'
import { layer2Runner } from '../../feedback.ts'
import type { Peers } from '../../inputs/peers.ts'
import type { Messages } from '../../messages.ts'
import type { SpeakerOptions } from '../../options.ts'
import type { SpeakerEvent } from '../../speaker-event.ts'
import { AnnouncementFaults } from './announcement-faults.ts'
import { BgpSessionFaults } from './bgp-session-faults.ts'
import { ConflictDiagnoser } from './conflict-diagnoser.ts'
import { Faults } from './faults.ts'
import { MisplacedAddresses } from './misplaced-addresses.ts'
import { PeerReleases } from './peer-releases.ts'
import { UnannouncedAddresses } from './unannounced-addresses.ts'

/** Dependencies of `FaultMonitor` besides the speaker's options. */
interface FaultMonitorContext {
  readonly runners: readonly AnnouncerRunner[]
  readonly links: () => readonly Link[]
  readonly peers: Peers
  readonly messages: Messages
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Whether a node reports that it announces an address. */
  readonly announces: (node: string, address: string) => boolean
  /** See `Observations.downMembers`. */
  readonly downMembers: () => readonly string[]
  /** Called when `faults` has changed. */
  readonly changed: () => void
}

/**
 * Finds addresses that clients may be unable to reach. One detector for each kind of fault reads the plans and the announcers' events,
 * and `Faults` stores the results and shares them with all speakers.
 */
export class FaultMonitor implements Disposable {
  /** The faults detected by any speaker of the cluster. */
  readonly faults: Faults
  readonly diagnoser: ConflictDiagnoser
  readonly releases: PeerReleases
  readonly #runners: readonly AnnouncerRunner[]
  readonly #announcements: AnnouncementFaults
  readonly #unannounced: UnannouncedAddresses
  readonly #bgpSessions: BgpSessionFaults
  readonly #misplaced: MisplacedAddresses
  #plan: Plan | undefined
  #isDetecting = true

  constructor(options: SpeakerOptions, context: FaultMonitorContext) {
    const { node, clock, metrics, membership } = options
    const { runners, links, peers, messages, report } = context
    const { isReader } = peers
    this.#runners = runners
    const changed = (): void => {
      this.#unannounced.peersChanged()
      context.changed()
    }
    const faults = new Faults({ node, clock, metrics, membership, isReader, report, changed })
    this.faults = faults
    const originOf = (address: string): string => {
      const [service = ''] = this.#plan?.addresses.get(address)?.services ?? []
      return messages.originOf(this.#plan?.services.get(service))
    }
    const diagnoser = new ConflictDiagnoser({
      node,
      messages,
      originOf,
      membership,
      resolve: async query => layer2Runner(runners, query.address)?.resolve(query),
      neighbours: async () => options.network.neighbours?.(),
    })
    this.diagnoser = diagnoser
    const plan = (): Plan | undefined => this.#plan
    const shared = {
      node,
      clock,
      membership,
      faults,
      isReader,
      runners,
      links,
      diagnoser,
      plan,
      messages,
      originOf,
    }
    const isExclusive = (address: string): boolean => layer2Runner(runners, address) !== undefined
    this.#announcements = new AnnouncementFaults(shared)
    this.#unannounced = new UnannouncedAddresses({
      ...shared,
      announces: context.announces,
      downMembers: context.downMembers,
    })
    this.#bgpSessions = new BgpSessionFaults(shared)
    this.#misplaced = new MisplacedAddresses({ ...shared, isExclusive })
    this.releases = new PeerReleases(membership, faults)
    this.releases.events.on('released', addresses => this.#peerReleased(addresses))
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

  #peerReleased(addresses: readonly string[]): void {
    if (!this.#isDetecting) return
    this.#announcements.peerReleased(addresses)
    for (const runner of this.#runners) runner.recheckConflicts(addresses)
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

  outcomesChanged(addresses: readonly string[]): void {
    this.#unannounced.outcomesChanged(addresses)
  }

  linksChanged(): void {
    if (this.#isDetecting) this.#misplaced.update()
  }

  /** Stops detecting faults. Faults that are already known are still sent to peers. */
  prepareShutdown(): void {
    this.#isDetecting = false
    for (const detector of [this.#announcements, this.#unannounced, this.#bgpSessions, this.#misplaced])
      detector[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.prepareShutdown()
    this.releases[Symbol.dispose]()
    this.diagnoser[Symbol.dispose]()
    this.faults[Symbol.dispose]()
  }
}
