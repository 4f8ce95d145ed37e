import type { AddressFault, Speaker, SpeakerStatus } from '@carillon/core'
import type { Plan, Snapshot } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { GossipHealth, Reports } from '@carillon/speaker/unstable'
import type {
  AddressHolders,
  AddressRow,
  ExplanationResponse,
  FailoverOrderResponse,
  Parts,
  PartsEvent,
} from '@carillon/web'
import type { SourceFailure } from '../source-failure.ts'
import { isProblem, type ProblemGroup, problemGroups } from '../verdict-lines.ts'
import { AddressTable } from './address-table.ts'
import { findAlerts } from './alerts.ts'
import { EventLog, eventText } from './event-log.ts'
import { EventStream } from './event-stream.ts'
import { explanation, holdersOf, serviceAt } from './explanation.ts'
import { nodeRows, sessionRows } from './node-rows.ts'
import { writtenServices } from './outages.ts'
import { serviceVerdicts } from './service-verdicts.ts'
import { Subscription } from './subscription.ts'
import type { Timeline } from './timeline.ts'

export interface FeedOptions {
  readonly speaker: Speaker
  /** The status of one address, as `carillon explain` gets it. */
  readonly status: (address: string) => Promise<SpeakerStatus>
  /** The warnings of `carillon status` that the speaker does not know, such as those of DHCP leases. */
  readonly warnings?: () => readonly string[]
  readonly reports: Reports
  /** Absent without gossip. */
  readonly gossip?: GossipHealth
  readonly timeline: Timeline
  /** Why the source is out of date; undefined while it is not. */
  readonly trouble?: () => SourceFailure | undefined
  /** Whether all pools stand for the VIPs of a host. */
  readonly arePoolsGenerated?: () => boolean
  /** Absent outside Kubernetes, where a Service has no verdict of its own. */
  readonly kubernetesSnapshot?: () => Snapshot
  readonly clock: Clock
  /** Distinguishes the event ids of this process. */
  readonly epoch: string
  /**
   * Maximum number of clients.
   * @default 32
   */
  readonly readers?: number
}

/** Interval of checks for changes in milliseconds: a burst of changes makes one event. */
const tickMs = 250
/** Interval of checks for changes that have no event. */
const partsMs = 1000
const beatMs = 5000
/** Minimum interval for polling the other speakers, in milliseconds; longer with more nodes. */
const pollMs = 2000
const pollMsPerNode = 50
/** Time without clients after which the state is dropped. */
const suspendAfterMs = 30_000
/** The largest share of time that may be spent on checks. */
const maxLoad = 0.1
/** Addresses in one event. */
const rowsPerEvent = 1000
/** Maximum length of a failover order in `successions`, including the owner. */
const maxSuccession = 4

/**
 * The dashboard's event feed: a snapshot of the whole cluster, followed by changes. It runs only while there
 * are clients. It diffs the newest plan a few times per second, and polls the other speakers for their
 * reports.
 */
export class Feed implements Disposable {
  /** The individual events of this speaker, for `carillon events`. */
  readonly eventStream: EventStream
  readonly #options: FeedOptions
  readonly #log: EventLog
  readonly #table = new AddressTable()
  readonly #subscriptions = new Set<Subscription>()
  readonly #sent = new Map<keyof Parts, string>()
  #parts: Parts | undefined
  /** Version of the newest plan. It starts at the wall-clock time, so that it keeps growing across restarts. */
  #plans: number
  #plan: Plan | undefined
  #verdicts: Speaker['verdicts'] | undefined
  /** The faults of the addresses that their elected owner leaves to another host. */
  #deferrals: readonly AddressFault[] = []
  #vipProblems: readonly ProblemGroup[] = []
  #changed = true
  #cancel: (() => void) | undefined
  #next = { tick: 0, parts: 0, beat: 0, poll: 0, sleep: 0 }
  #closed = false

  constructor(options: FeedOptions) {
    this.#options = options
    this.#plans = options.clock.date().getTime()
    this.#log = new EventLog(options.epoch)
    this.eventStream = new EventStream(options)
    const { events } = options.speaker
    events.on('speaker:event', this.#onChange)
    events.on('plan:changed', this.#onPlanChanged)
    events.on('configuration:checked', this.#onChange)
  }

  readonly #onPlanChanged = (): void => {
    this.#plans++
    this.#changed = true
  }

  readonly #onChange = (): void => {
    this.#changed = true
  }

  /** Number of clients. */
  get readers(): number {
    return this.#subscriptions.size
  }

  /**
   * Adds a client; undefined if there are too many.
   *
   * @param last id of the client's last event. The client resumes after it, or gets a new snapshot if later
   * events were dropped.
   * @param notify called when there are new events
   */
  subscribe(last: string | undefined, notify: () => void): Subscription | undefined {
    const { readers = 32 } = this.#options
    if (this.#closed || this.#subscriptions.size >= readers) return undefined
    this.#resume()
    const since = last === undefined ? undefined : this.#log.sequenceOf(last)
    const beginning = since === undefined ? [...this.#snapshot()] : []
    const subscription = new Subscription(this.#log, beginning, since ?? this.#log.sequence, notify)
    this.#subscriptions.add(subscription)
    return subscription
  }

  unsubscribe(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
    this.#next.sleep = this.#options.clock.now() + suspendAfterMs
  }

  /** The holders and the failover order of these addresses. Unassigned addresses are omitted. */
  successions(addresses: readonly string[]): FailoverOrderResponse {
    const { speaker } = this.#options
    const { plan } = speaker
    const assigned = addresses.filter(address => plan?.addresses.has(address))
    const succession: Record<string, readonly string[]> = {}
    const holders: Record<string, AddressHolders> = {}
    for (const [i, status] of speaker.statusesAt(assigned).entries()) {
      const address = assigned[i] as string
      const service = plan && serviceAt(plan, address, status)
      if (!service) continue
      holders[address] = holdersOf(service)
      if (service.succession.length > 0) succession[address] = service.succession.slice(0, maxSuccession)
    }
    return { plan: this.#plans, succession, holders }
  }

  /** Explains one address; undefined if it is not assigned. */
  async explanation(address: string): Promise<ExplanationResponse | undefined> {
    const { speaker, status } = this.#options
    const { plan } = speaker
    if (!plan?.addresses.has(address)) return undefined
    // The stream reports the differences of the table, so only an idle feed may update it here.
    if (!this.#cancel) this.#updateTable()
    const row = this.#table.row(address)
    return row && explanation(plan, row, await status(address))
  }

  /** Takes the newest plan, and returns the differences. */
  #updateTable(): { readonly rows: readonly AddressRow[]; readonly gone: readonly string[] } {
    const { speaker } = this.#options
    const { plan, verdicts } = speaker
    const deferrals = speaker.faults.all().filter(fault => fault.leftTo !== undefined)
    const isSame = plan === this.#plan && verdicts === this.#verdicts && sameList(deferrals, this.#deferrals)
    if (!plan || isSame) return { rows: [], gone: [] }
    this.#deferrals = deferrals
    this.#plan = plan
    this.#verdicts = verdicts
    const snapshot = this.#options.kubernetesSnapshot?.()
    const problems = [...verdicts].filter(([, verdict]) => isProblem(verdict))
    this.#vipProblems = problemGroups([
      ...problems.map(([address, verdict]) => ({ address, ...verdict })),
      ...(snapshot ? serviceVerdicts(plan, snapshot, verdicts) : []),
    ])
    return this.#table.update(
      plan,
      (service, place) => speaker.placedSince(service, place),
      speaker.startedAt,
      speaker.links,
      verdicts,
      deferrals,
    )
  }

  #collectParts(): Parts {
    const { speaker, gossip, reports, timeline, trouble, warnings } = this.#options
    const overview = speaker.overview()
    const { node, version, startedAt, configuration, members, pools } = overview
    const standing = gossip?.standing() ?? 'confirmed'
    const { owned, totals, pending } = this.#table
    const nodes = nodeRows({ plan: speaker.plan, members, owned, reportOf: name => reports.of(name) })
    const sessions = sessionRows(nodes)
    const attention = findAlerts({
      ...overview,
      source: trouble?.(),
      warnings: warnings?.() ?? [],
      pending,
      vipProblems: this.#vipProblems,
      servicesOf: address => writtenServices(speaker.plan, address),
      nodes,
      sessions,
    })
    const { lastMove } = timeline
    const areGenerated = pools.length > 0 && this.#options.arePoolsGenerated?.()
    return {
      seen: { node, version, startedAt, configuration, standing, plan: this.#plans },
      totals: { ...totals, ...(areGenerated && { areGenerated }), ...(lastMove && { lastMove }) },
      nodes,
      sessions,
      pools,
      attention,
      timeline: timeline.list(),
    }
  }

  #resume(): void {
    if (this.#cancel) return
    const now = this.#options.clock.now()
    this.#next = { tick: now, parts: now + partsMs, beat: now + beatMs, poll: 0, sleep: now + suspendAfterMs }
    this.#poll(now)
    this.#updateTable()
    this.#parts = this.#collectParts()
    this.#changedParts(this.#parts)
    this.#changed = false
    this.#arm()
  }

  #suspend(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#log.clear()
    this.#table.clear()
    this.#options.reports.clear()
    this.#plan = undefined
    this.#parts = undefined
    this.#sent.clear()
  }

  #arm(): void {
    this.#cancel = this.#options.clock.after(tickMs, () => {
      this.#tick()
      if (this.#cancel) this.#arm()
    })
  }

  #tick(): void {
    const { clock } = this.#options
    const now = clock.now()
    if (this.#subscriptions.size === 0) {
      if (now >= this.#next.sleep) this.#suspend()
      return
    }
    const before = this.#log.sequence
    if (now >= this.#next.poll) this.#poll(now)
    if (now >= this.#next.tick && (this.#changed || now >= this.#next.parts)) {
      this.#changed = false
      this.#sendRows()
      this.#sendParts()
      const tookMs = clock.now() - now
      this.#next.tick = now + tookMs / maxLoad
      this.#next.parts = now + partsMs
    }
    if (now >= this.#next.beat) {
      this.#log.append('beat', { now: clock.date().toISOString() })
      this.#next.beat = now + beatMs
    }
    if (this.#log.sequence !== before) for (const subscription of this.#subscriptions) subscription.notify()
  }

  #poll(now: number): void {
    this.#options.reports.poll()
    const nodes = this.#parts?.nodes.length ?? 0
    this.#next.poll = now + Math.max(pollMs, nodes * pollMsPerNode)
  }

  #sendRows(): void {
    const { rows, gone } = this.#updateTable()
    for (let at = 0; at < rows.length; at += rowsPerEvent)
      this.#log.append('rows', { rows: rows.slice(at, at + rowsPerEvent), gone: [] })
    if (gone.length > 0) this.#log.append('rows', { rows: [], gone })
  }

  #sendParts(): void {
    const parts = this.#collectParts()
    this.#parts = parts
    const changed = this.#changedParts(parts)
    if (Object.keys(changed).length > 0) this.#log.append('parts', changed)
  }

  /** Returns the parts that changed since the last call. */
  #changedParts(parts: Parts): PartsEvent {
    const changed = (Object.entries(parts) as [keyof Parts, unknown][]).filter(([name, part]) => {
      const text = JSON.stringify(part)
      if (this.#sent.get(name) === text) return false
      this.#sent.set(name, text)
      return true
    })
    return Object.fromEntries(changed)
  }

  /** The whole state as events. Only the last event has an id, so a client that disconnects earlier starts over. */
  *#snapshot(): Iterable<string> {
    const now = this.#options.clock.date().toISOString()
    yield `retry: 1000\n${eventText('parts', this.#parts, '')}`
    const rows = this.#table.rows()
    yield eventText(
      'rows',
      { reset: true, total: rows.length, rows: rows.slice(0, rowsPerEvent), gone: [] },
      '',
    )
    for (let at = rowsPerEvent; at < rows.length; at += rowsPerEvent)
      yield eventText('rows', { rows: rows.slice(at, at + rowsPerEvent), gone: [] }, '')
    yield eventText('beat', { now }, this.#log.idOf(this.#log.sequence))
  }

  [Symbol.dispose](): void {
    this.#closed = true
    this.eventStream[Symbol.dispose]()
    this.#cancel?.()
    this.#cancel = undefined
    // A client that has lost events is disconnected.
    this.#log.clear()
    for (const subscription of this.#subscriptions) subscription.notify()
    const { events } = this.#options.speaker
    events.off('speaker:event', this.#onChange)
    events.off('plan:changed', this.#onPlanChanged)
    events.off('configuration:checked', this.#onChange)
  }
}
