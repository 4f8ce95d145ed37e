import type { Speaker, SpeakerEvent } from '@carillon/core'
import type { Interfaces, Plan, Service } from '@carillon/model'
import { prefixAnnotation } from '@carillon/model/unstable'
import type { Clock, Logger, Metrics, Network } from '@carillon/runtime'
import { msUntilAligned, sameList } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import type { OwnerReference } from '../client/object.ts'
import { aboutService } from '../events/event-draft.ts'
import { EventRecorder } from '../events/event-recorder.ts'
import { eventReasons } from '../events/reasons.ts'
import { waitForFirstReports } from '../source/first-reports.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { type BgpSession, BgpSessionStateWriter } from '../writers/bgp-session-state-writer.ts'
import { ConfigurationStateWriter } from '../writers/configuration-state-writer.ts'
import { ServiceBgpStatusWriter } from '../writers/service-bgp-status-writer.ts'
import { type ServiceL2Announcement, ServiceL2StatusWriter } from '../writers/service-l2-status-writer.ts'
import type { WriterStatus } from '../writers/write-queue.ts'

import { AddressesInUse } from './addresses-in-use.ts'
import { AnnouncedLists } from './announced-lists.ts'
import { AnnouncedServices } from './announced-services.ts'
import { AssignmentReporter } from './assignment-reporter.ts'
import { type AddressWarning, FaultEvents } from './fault-events.ts'
import { MistakeEvents } from './mistake-events.ts'
import { sessionState } from './session-state.ts'

/** Options of a `SpeakerReporter`. */
export interface SpeakerReporterOptions {
  readonly speaker: Speaker
  readonly client: Client
  /** The namespace of Carillon, where the status objects are. */
  readonly namespace: string
  readonly source: KubernetesSource
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
  /** Reads the node's default gateways. @default none are reported */
  readonly network?: Pick<Network, 'gateways'>
  /** Owner of the status objects, usually the speaker's Pod. */
  readonly owner?: OwnerReference
}

/** Changes are batched for this long, in milliseconds: announcing has priority, and only the latest plan needs to be reported. */
const batchMs = 50

/** Poll interval for BGP sessions and default gateways in milliseconds: not every change has an event. */
const pollMs = 5000

const unionOf = (a: Interfaces, b: Interfaces): Interfaces =>
  a === 'all' || b === 'all' ? 'all' : [...new Set([...a, ...b])].sort()

function defaultGateways({ network }: SpeakerReporterOptions): readonly string[] {
  const gateways = ([4, 6] as const).flatMap(family => network?.gateways?.(family) ?? [])
  return [...new Set(gateways.map(({ address }) => address))].sort()
}

/**
 * Publishes a speaker's state to Kubernetes: a ServiceL2Status or ServiceBGPStatus per announced Service, a
 * BGPSessionState per session, its ConfigurationState, and Service events. Never delays the speaker.
 */
export class SpeakerReporter implements AsyncDisposable {
  readonly #options: SpeakerReporterOptions
  readonly #layer2: ServiceL2StatusWriter
  readonly #bgp: ServiceBgpStatusWriter
  readonly #sessions: BgpSessionStateWriter
  readonly #state: ConfigurationStateWriter
  readonly #recorder: EventRecorder
  /** The failed node that previously announced each Service (`namespace/name`). Its status object must be deleted. */
  readonly #predecessors = new Map<string, string>()
  readonly #faults: FaultEvents
  readonly #mistakes: MistakeEvents
  readonly #assigned: Readonly<Record<'layer2' | 'bgp', AssignmentReporter>>
  readonly #used: AddressesInUse
  #gateways: readonly string[]
  #announcementsChanged = true
  #leases: readonly string[] = []
  readonly #lists = new AnnouncedLists()
  readonly #announced = {
    layer2: new AnnouncedServices(),
    routes: new AnnouncedServices(),
    sent: new AnnouncedServices(),
  }
  /** The states published last. */
  #published: ReadonlyMap<string, BgpSession> = new Map()
  #cancelPoll: (() => void) | undefined
  #cancelReport: (() => void) | undefined
  #closed = false

  constructor(options: SpeakerReporterOptions) {
    this.#options = options
    const { speaker, client, namespace, clock, random, log, metrics, owner } = options
    const { node } = speaker
    const common = { client, clock, random, ...(log && { log }), ...(metrics && { metrics }) }
    const objects = { ...common, namespace, node, ...(owner && { owner }) }
    this.#layer2 = new ServiceL2StatusWriter(objects)
    this.#bgp = new ServiceBgpStatusWriter(objects)
    this.#sessions = new BgpSessionStateWriter(objects)
    this.#state = new ConfigurationStateWriter({ ...objects, component: { type: 'speaker', node } })
    this.#recorder = new EventRecorder({ ...common, component: 'metallb-speaker', host: node })
    this.#mistakes = new MistakeEvents(node, this.#recorder)
    this.#used = new AddressesInUse(clock)
    this.#gateways = defaultGateways(options)
    this.#assigned = { layer2: this.#assignments('layer2'), bgp: this.#assignments('bgp') }
    this.#faults = new FaultEvents({
      node,
      clock,
      faults: () => speaker.faults.all(),
      warn: warnings => this.#warn(warnings),
      recovered: address =>
        this.#assigned.layer2.repeat(speaker.plan?.addresses.get(address)?.services ?? []),
    })
  }

  /** Subscribes to the speaker. Call it before the speaker is started. */
  start(): void {
    const { events } = this.#options.speaker
    events.on('plan:changed', this.#scheduleReport)
    events.on('announcements:changed', this.#onAnnouncementsChanged)
    events.on('faults:changed', this.#scheduleReport)
    events.on('speaker:event', this.#onSpeakerEvent)
    events.on('configuration:checked', this.#onConfigurationChecked)
    this.#schedulePoll()
  }

  /**
   * Publishes this node's IPs and default gateways, and waits for the reports of the other speakers. Call it before
   * the speaker announces any IP.
   */
  introduce(): Promise<void> {
    this.#reportState()
    return waitForFirstReports(this.#options.source, this.#options.clock)
  }

  /** Publishes this node's DHCP leases for Services, in the format of `leaseText`. */
  reportLeases(leases: readonly string[]): void {
    if (sameList(leases, this.#leases)) return
    this.#leases = leases
    this.#reportState()
  }

  /** Records a warning for a Service. */
  warn(service: Service, reason: string, message: string): void {
    this.#recorder.record({ about: aboutService(service), type: 'Warning', reason, message })
  }

  status(): readonly WriterStatus[] {
    return [this.#layer2, this.#bgp, this.#sessions, this.#state, this.#recorder].map(writer =>
      writer.status(),
    )
  }

  /** Resolves when nothing is left to be written. */
  async idle(): Promise<void> {
    const all = [this.#layer2, this.#bgp, this.#sessions, this.#state, this.#recorder]
    await Promise.all(all.map(writer => writer.idle()))
  }

  /** Stops writing. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Stops writing. The status objects stay until their owner is deleted. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#cancelPoll?.()
    this.#cancelReport?.()
    this.#faults[Symbol.dispose]()
    for (const reporter of Object.values(this.#assigned)) reporter[Symbol.dispose]()
    const { events } = this.#options.speaker
    events.off('plan:changed', this.#scheduleReport)
    events.off('announcements:changed', this.#onAnnouncementsChanged)
    events.off('faults:changed', this.#scheduleReport)
    events.off('speaker:event', this.#onSpeakerEvent)
    events.off('configuration:checked', this.#onConfigurationChecked)
    const all = [this.#layer2, this.#bgp, this.#sessions, this.#state, this.#recorder]
    await Promise.allSettled(all.map(writer => writer[Symbol.asyncDispose]()))
  }

  readonly #onAnnouncementsChanged = (): void => {
    this.#announcementsChanged = true
    this.#scheduleReport()
  }

  readonly #scheduleReport = (): void => {
    this.#cancelReport ??= this.#options.clock.after(batchMs, () => {
      this.#cancelReport = undefined
      const { plan } = this.#options.speaker
      if (plan) this.#report(plan)
    })
  }

  #report(plan: Plan): void {
    if (this.#announcementsChanged) {
      this.#reportLayer2(plan)
      this.#reportBgp()
    }
    this.#announcementsChanged = false
    this.#faults.update()
    this.#reportState()
  }

  #reportLayer2(plan: Plan): void {
    const list = this.#lists.layer2(this.#options.speaker.announcements('layer2'))
    const changes = this.#announced.layer2.update(list)
    const announced = new Map<string, ServiceL2Announcement | undefined>()
    for (const [key, { advertisements }] of changes) {
      let interfaces: Interfaces | undefined
      for (const { options } of advertisements) {
        const current = options.interfaces as Interfaces
        interfaces = interfaces ? unionOf(interfaces, current) : current
      }
      const predecessor = this.#predecessors.get(key)
      const after = predecessor === undefined ? {} : { after: [predecessor] }
      this.#predecessors.delete(key)
      announced.set(key, interfaces && { interfaces, ...after })
    }
    for (const key of this.#predecessors.keys()) if (!plan.services.has(key)) this.#predecessors.delete(key)
    this.#layer2.change(announced)
    this.#assigned.layer2.update(changes)
  }

  #reportBgp(): void {
    const { routes, sent } = this.#lists.bgp(this.#options.speaker.announcements('bgp'))
    const changes = this.#announced.routes.update(routes)
    const announced = new Map<string, readonly string[]>()
    for (const [key, { advertisements }] of changes) {
      const peers = advertisements.flatMap(
        ({ options }) => options.peers as readonly { readonly peer: string }[],
      )
      announced.set(
        key,
        peers.map(({ peer }) => peer),
      )
    }
    this.#bgp.change(announced)
    this.#assigned.bgp.update(this.#announced.sent.update(sent))
  }

  #assignments(protocol: 'layer2' | 'bgp'): AssignmentReporter {
    const { clock, source, speaker } = this.#options
    // MetalLB's wording: scripts match on the quoted node name.
    const message = `announcing from node "${speaker.node}" with protocol "${protocol}"`
    const [type, reason] = ['Normal', eventReasons.nodeAssigned] as const
    return new AssignmentReporter({
      clock,
      services: () => source.current().services,
      report: service => this.#recorder.record({ about: aboutService(service), type, reason, message }),
    })
  }

  readonly #onSpeakerEvent = (event: SpeakerEvent): void => {
    const { speaker } = this.#options
    const { type, services = [], from, to, because } = event
    // A healthy previous owner deletes its own status object, and may still announce another IP of the
    // Service.
    if (type === 'ownerChanged' && to === speaker.node && from !== undefined && because === 'notAlive')
      for (const key of services) this.#predecessors.set(key, from)
    if (type === 'peerUp' || type === 'peerDown') this.#reportSessions()
  }

  readonly #onConfigurationChecked = (): void => this.#reportState()

  #reportState(): void {
    const { speaker, source } = this.#options
    const { services, pools } = source.current()
    const named = new Set(pools.map(({ metadata }) => metadata.annotations[prefixAnnotation]?.trim()))
    this.#state.reportNetwork({
      usedAddresses: this.#used.update(speaker.links, services),
      defaultGateways: this.#gateways,
      prefixes: new Map([...speaker.prefixes].filter(([name]) => named.has(name))),
      prefixStates: speaker.prefixStates,
      leases: this.#leases,
    })
    this.#state.reconcile(speaker.problems)
  }

  /** Records a warning for each Service with one of the addresses. */
  #warn(warnings: readonly AddressWarning[]): void {
    const { source, speaker } = this.#options
    const byService = new Map<string, AddressWarning[]>()
    for (const warning of warnings)
      for (const key of speaker.plan?.addresses.get(warning.address)?.services ?? [])
        byService.set(key, [...(byService.get(key) ?? []), warning])
    for (const service of source.current().services) {
      const { namespace, name } = service.metadata
      for (const { reason, message } of byService.get(`${namespace}/${name}`) ?? [])
        this.warn(service, reason, message)
    }
  }

  #schedulePoll(): void {
    if (this.#closed) return
    const { clock, speaker, source } = this.#options
    this.#cancelPoll = clock.after(msUntilAligned(pollMs, clock.now()), () => {
      this.#reportSessions()
      this.#gateways = defaultGateways(this.#options)
      if (speaker.plan) {
        this.#reportState()
        this.#mistakes.update(speaker.plan, source.current())
      }
      this.#schedulePoll()
    })
  }

  #reportSessions(): void {
    const { speaker } = this.#options
    const states = speaker.sessions().map(session => {
      const key = JSON.stringify([session.peer, session.vrf, session.address ?? session.interface])
      return [key, sessionState(session, this.#published.get(key))] as const
    })
    this.#published = new Map(states)
    this.#sessions.reconcile([...this.#published.values()])
  }
}
