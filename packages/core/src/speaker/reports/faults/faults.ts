import type { Clock, Gauge, Member, Membership, Metrics } from '@carillon/runtime'
import { compareText, Debounce, sameList, type UnknownRecord } from '@carillon/runtime/unstable'
import { type Delivered, type Outgoing, PeerDelivery } from '../../../peer-delivery.ts'
import { SpeakerMessages } from '../../../speaker-messages.ts'
import {
  type AddressFault,
  encodeFaults,
  type FaultReport,
  faultCodes,
  faultKey,
  faultReport,
  readFaults,
  truncateFaultText,
} from '../../fault-message.ts'
import type { DetectedFault } from '../../feedback.ts'
import type { SpeakerEvent } from '../../speaker-event.ts'

/** Options of `Faults`. */
export interface FaultsOptions {
  readonly node: string
  readonly clock: Clock
  readonly metrics: Metrics
  readonly membership: Membership | undefined
  /** Whether a member runs Carillon, and so reads speaker messages. MetalLB speakers do not. */
  readonly isReader: (member: Member) => boolean
  /** Adds an event to the history. */
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Called when the result of `all` may have changed. */
  readonly changed: () => void
}

/**
 * Changes within this time are batched into one message. A message costs a TCP connection to each member, so a large
 * cluster waits longer, and never learns of the short faults that are common while many nodes rejoin.
 */
const batchMs = (members: number): number => 200 + 50 * Math.max(0, members - 16)

/** A non-empty report is resent every `repeatMs`. A peer's report expires after `expiryMs` without a refresh. */
const repeatMs = 60_000
const expiryMs = 150_000

const retryMs = 5000

/** This node's report, as peers get it. */
interface EncodedReport {
  readonly message: Uint8Array
  readonly isEmpty: boolean
}

/** Maximum number of history events per batch. */
const maxEvents = 10

/** The history event for each fault code. Local announcers record their own failures and conflicts. */
const eventTypes = {
  unannounced: 'addressUnannounced',
  failed: 'announcementFailed',
  conflict: 'addressConflict',
  silent: 'addressSilent',
  misdirected: 'addressMisdirected',
  kernel: 'kernelRefused',
  dsrPath: 'dsrPathFailed',
  hook: 'hookFailed',
  outdated: 'configurationRefused',
  unmatched: 'configurationRefused',
} as const

const compareFaults = (a: AddressFault, b: AddressFault): number =>
  compareText(a.address, b.address) ||
  faultCodes.indexOf(a.code) - faultCodes.indexOf(b.code) ||
  compareText(a.node ?? '', b.node ?? '')

/** Of two nodes' reports of the same fault, whether `a` is shown instead of `b`. */
function precedes(a: AddressFault, b: AddressFault): boolean {
  if ((a.on === undefined) !== (b.on === undefined)) return a.on !== undefined
  return (compareText(a.since, b.since) || compareText(a.foundBy, b.foundBy)) < 0
}

/** Selects among the local reports of a fault. A report that names the conflicting node wins, and otherwise the latest. */
function preferredReport(reports: ReadonlyMap<object, DetectedFault> | undefined): DetectedFault | undefined {
  const all = [...(reports?.values() ?? [])]
  return all.findLast(({ on }) => on !== undefined) ?? all.at(-1)
}

/**
 * The cluster-wide list of addresses that clients may be unable to reach.
 *
 * Each node is authoritative for the faults that it detected, and pushes its complete list to every peer on
 * each change. A received report replaces the sender's previous report. It is soft state: it is dropped when
 * the sender leaves or stops refreshing it.
 */
export class Faults {
  readonly #options: FaultsOptions
  readonly #gauge: Gauge
  readonly #delivery: PeerDelivery<EncodedReport>
  #published: EncodedReport | undefined
  /** Faults detected by this node, by address and code. */
  readonly #own = new Map<string, AddressFault>()
  /** For faults that several detectors may report, each detector's report. Keyed like `#own`. */
  readonly #byDetector = new Map<string, Map<object, DetectedFault>>()
  /** The latest report of each peer, with its expiry time. */
  readonly #peerReports = new Map<string, FaultReport & { readonly until: number }>()
  /**
   * The `since` of each fault in the most recently dropped reports. If this node detects the same fault
   * before `#inheritUntil`, the fault keeps its original start time.
   */
  readonly #inheritedSince = new Map<string, string>()
  #inheritUntil = 0
  readonly #counts = new Map<AddressFault['code'], number>()
  #all: readonly AddressFault[] | undefined
  #lostPeers: readonly string[] = []
  #allLostPeers: ReadonlyMap<string, ReadonlySet<string>> = new Map()
  #isClosed = false
  /** Number of history events in the current batch. */
  #events = 0
  readonly #sending: Debounce
  readonly #expiry: Debounce

  constructor(options: FaultsOptions) {
    this.#options = options
    const { clock, metrics, membership } = options
    this.#sending = new Debounce(clock, this.#send)
    this.#expiry = new Debounce(clock, this.#expire)
    const help = 'Addresses that clients may be unable to reach, as detected by this node'
    this.#gauge = metrics.gauge('carillon_address_faults', help, ['code'])
    this.#delivery = new PeerDelivery({
      clock,
      retryMs,
      membership,
      next: (_, delivered) => this.#messageAfter(delivered),
    })
    if (membership) SpeakerMessages.of(membership).on('faults', message => this.#receive(message))
  }

  /**
   * Adds or updates a fault that this node has detected.
   *
   * @param detector the caller, if several detectors report this code. The fault then lasts until all of them
   * have resolved it.
   */
  report(fault: DetectedFault, detector?: object): void {
    const key = `${fault.address} ${fault.code}`
    const reports = detector && (this.#byDetector.get(key) ?? new Map<object, DetectedFault>())
    if (reports) this.#byDetector.set(key, reports.set(detector, fault))
    this.#set(preferredReport(reports) ?? fault)
  }

  #set(fault: DetectedFault): void {
    const { node, clock } = this.#options
    const { address, code } = fault
    const key = `${address} ${code}`
    const before = this.#own.get(key)
    const inherited = clock.now() < this.#inheritUntil ? this.#inheritedSince.get(faultKey(fault)) : undefined
    const since = before?.since ?? inherited ?? clock.date().toISOString()
    const message = truncateFaultText(fault.message)
    const advice = truncateFaultText(fault.advice)
    if (
      before &&
      before.node === fault.node &&
      before.message === message &&
      before.advice === advice &&
      before.leftTo === fault.leftTo
    )
      return
    // A leading spread would give each fault its own hidden class in V8.
    this.#own.set(key, Object.assign({}, fault, { message, advice, foundBy: node, since }))
    const isRecordedByAnnouncer = fault.node === node && (code === 'failed' || code === 'conflict')
    if (!before) this.#count(code, 1)
    if (!before && !isRecordedByAnnouncer) this.#record({ type: eventTypes[code], address, message })
    this.#ownChanged()
  }

  /** Removes a fault that this node has detected. Does nothing for an unknown fault. */
  resolve(address: string, code: AddressFault['code'], detector?: object): void {
    const key = `${address} ${code}`
    const reports = this.#byDetector.get(key)
    if (detector) reports?.delete(detector)
    const remaining = preferredReport(reports)
    if (remaining) {
      this.#set(remaining)
      return
    }
    this.#byDetector.delete(key)
    const fault = this.#own.get(key)
    if (!fault) return
    this.#own.delete(key)
    this.#inheritedSince.delete(faultKey(fault))
    this.#count(code, -1)
    this.#record({ type: 'faultResolved', address, message: `resolved: ${fault.message}` })
    this.#ownChanged()
  }

  /**
   * Returns the faults of all nodes, sorted by address. If several nodes report the same fault, a report that
   * names the conflicting node wins, and otherwise the earliest.
   */
  all(): readonly AddressFault[] {
    if (this.#all) return this.#all
    const found = new Map<string, AddressFault>()
    for (const { faults } of [{ faults: [...this.#own.values()] }, ...this.#peerReports.values()]) {
      for (const fault of faults) {
        const key = faultKey(fault)
        const other = found.get(key)
        if (!other || precedes(fault, other)) found.set(key, fault)
      }
    }
    this.#all = [...found.values()].sort(compareFaults)
    return this.#all
  }

  /** Number of faults that peers detected but omitted from their reports. */
  get more(): number {
    let sum = 0
    for (const { more } of this.#peerReports.values()) sum += more
    return sum
  }

  /** Sets this node's BGPPeers whose session is down, for routes that no peer has received. */
  setLostPeers(names: readonly string[]): void {
    if (sameList(names, this.#lostPeers)) return
    this.#lostPeers = names
    this.#collectLostPeers()
    this.#ownChanged()
  }

  /** By node, the BGPPeers whose session is down. A new map after each change. */
  get lostPeers(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#allLostPeers
  }

  #collectLostPeers(): void {
    const lists = new Map([[this.#options.node, this.#lostPeers]])
    for (const [name, { lostPeers = [] }] of this.#peerReports) lists.set(name, lostPeers)
    const found = new Map(
      [...lists].flatMap(([name, list]) => (list.length === 0 ? [] : [[name, new Set(list)] as const])),
    )
    if (found.size + this.#allLostPeers.size > 0) this.#allLostPeers = found
  }

  /** Applies membership changes: sends this node's report to new members, and drops the reports of departed members. */
  follow(): void {
    if (this.#own.size + this.#lostPeers.length > 0) this.#flush()
    if (this.#peerReports.size === 0) return
    const names = new Set(this.#readers())
    this.#drop(name => !names.has(name))
  }

  /** Names of the alive peers that run Carillon. */
  #readers(): readonly string[] {
    const { node, membership, isReader } = this.#options
    const alive = membership?.alive()
    return (membership?.members() ?? []).flatMap(member =>
      member.name !== node && alive?.has(member.name) && isReader(member) ? [member.name] : [],
    )
  }

  #ownChanged(): void {
    this.#changed()
    if (!this.#isClosed) this.#sending.within(batchMs(this.#options.membership?.members().length ?? 1))
  }

  /** Rate-limits history events, because one misconfigured pool can affect thousands of addresses. */
  #record(event: Omit<SpeakerEvent, 'at'>): void {
    if (++this.#events <= maxEvents) this.#options.report(event)
  }

  readonly #send = (): void => {
    this.#events = 0
    const faults = [...this.#own.values()].sort(compareFaults)
    const lostPeers = this.#lostPeers
    const isEmpty = faults.length + lostPeers.length === 0
    if (!isEmpty) this.#sending.within(repeatMs)
    const report = { ...faultReport(faults), ...(lostPeers.length > 0 && { lostPeers }) }
    // A fault that ended before it was reported changes nothing for the peers.
    if (isEmpty && this.#published?.isEmpty !== false) return
    this.#published = { message: encodeFaults(this.#options.node, report), isEmpty }
    this.#flush()
  }

  #flush(): void {
    this.#delivery.setPeers(new Set(this.#readers()))
    this.#delivery.flush()
  }

  #messageAfter({ state, hasFailed }: Delivered<EncodedReport>): Outgoing<EncodedReport> | undefined {
    const report = this.#published
    if (!report || report === state) return undefined
    // An empty report only withdraws an earlier one.
    if (report.isEmpty && !state && !hasFailed) return undefined
    return { message: report.message, state: report }
  }

  #receive(received: UnknownRecord): void {
    const message = readFaults(received)
    if (this.#isClosed || !message || !this.#readers().includes(message.from)) return
    const { from, ...report } = message
    const { until: _, ...before } = this.#peerReports.get(from) ?? { faults: [], more: 0, until: 0 }
    const until = this.#options.clock.now() + expiryMs
    if (report.faults.length + report.more > 0 || report.lostPeers)
      this.#peerReports.set(from, { ...report, until })
    else this.#peerReports.delete(from)
    this.#expiry.within(expiryMs)
    if (!sameList(report.lostPeers ?? [], before.lostPeers ?? [])) this.#collectLostPeers()
    if (JSON.stringify(report) !== JSON.stringify(before)) this.#changed()
  }

  readonly #expire = (): void => {
    const { clock } = this.#options
    const now = clock.now()
    this.#drop((_, { until }) => until <= now)
    for (const { until } of this.#peerReports.values()) this.#expiry.within(until - now)
  }

  #drop(shouldDrop: (name: string, report: { readonly until: number }) => boolean): void {
    const { size } = this.#peerReports
    const dropped: AddressFault[] = []
    for (const [name, report] of this.#peerReports) {
      if (!shouldDrop(name, report)) continue
      this.#peerReports.delete(name)
      dropped.push(...report.faults)
    }
    if (this.#peerReports.size === size) return
    this.#inheritedSince.clear()
    this.#inheritUntil = this.#options.clock.now() + expiryMs
    for (const fault of dropped) this.#inheritedSince.set(faultKey(fault), fault.since)
    this.#collectLostPeers()
    this.#changed()
  }

  /** Updates the gauge. A code has no series until its first fault. */
  #count(code: AddressFault['code'], change: number): void {
    const count = (this.#counts.get(code) ?? 0) + change
    this.#counts.set(code, count)
    this.#gauge.set(count, { code })
  }

  #changed(): void {
    this.#all = undefined
    this.#options.changed()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#sending.cancel()
    this.#expiry.cancel()
    this.#delivery[Symbol.dispose]()
  }
}
