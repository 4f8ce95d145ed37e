import type { Speaker, SpeakerEvent } from '@carillon/core'
import { describeFailure, repeatsHealthEvent } from '@carillon/core/unstable'
import { type Plan, reasonText } from '@carillon/model'
import { isHostVip } from '@carillon/model/unstable'
import type { LastMove, TimelineEntry } from '@carillon/web'
import { groupName } from '../service-name.ts'

type MutableEntry = { -readonly [Key in keyof TimelineEntry]: TimelineEntry[Key] } & {
  readonly counts: Map<string, number>
}

/** Failovers from one node for one reason are merged within this window, in milliseconds. */
const groupMs = 2000

const defaultCapacity = 120

/** Number of recent entries that an event may be merged into. */
const lookBack = 8

/** Maximum number of addresses that an entry lists. */
const maxAddresses = 12

/** Adds the VIP and the Services of an event to an entry, until that has `maxAddresses`. */
function addSubjects(
  entry: MutableEntry,
  { address }: SpeakerEvent,
  subjects: () => readonly string[],
): void {
  const { addresses = [], searchTerms = [] } = entry
  if (address !== undefined && addresses.includes(address)) return
  if (addresses.length >= maxAddresses) {
    entry.isSample = true
    return
  }
  if (address !== undefined) entry.addresses = [...addresses, address]
  const terms = new Set([...searchTerms, ...subjects()])
  if (terms.size > 0) entry.searchTerms = [...terms]
}

/** The names and all IPs of the Services of an event. The generated name of a host's VIP means nothing to the user. */
function subjectsOf(
  { address, services = [] }: SpeakerEvent,
  plans: readonly (Plan | undefined)[],
): readonly string[] {
  const sharing = plans.flatMap(plan => plan?.addresses.get(address ?? '')?.services ?? [])
  return [...new Set([...services, ...sharing])].flatMap(key => {
    const service = plans.map(plan => plan?.services.get(key)).find(Boolean)
    return [...(isHostVip(service) ? [] : [key]), ...(service?.addresses ?? [])]
  })
}

/** Key for addresses without a new owner. */
const noNode = ''

/** Why addresses moved, in words. */
function cause(event: SpeakerEvent, plan: Plan | undefined): string {
  const { from, to, because, gapMs, detail } = event
  if (from === undefined) return 'announced'
  if (because === undefined)
    return to === undefined ? `removed, and released by ${from}` : `${from} handed over`
  if (because === 'notAlive') return gapMs === 0 ? `${from} left and handed over` : `${from} is down`
  if (plan?.nodes.get(from)?.inability?.drained) return `${from} is drained`
  const failure = describeFailure(event)
  if (failure !== undefined && (detail !== undefined || because === 'notOwner')) return failure
  if (because === 'notOwner') return `another node has priority over ${from}`
  return `${from} is ineligible: ${reasonText(because, 'layer2').sentence}`
}

/** Whether clients may have been without service before the move. Endpoints can fail as well as nodes. */
const isUnplanned = ({ failure, because }: SpeakerEvent): boolean =>
  failure !== undefined || because === 'noEndpoints' || because === 'noLocalEndpoints'

/**
 * The dashboard's timeline of recent events. Addresses that move together are merged into one entry, and so
 * are repeated events.
 */
export class Timeline {
  readonly #entries: MutableEntry[] = []
  readonly #capacity: number
  readonly #plans: () => readonly (Plan | undefined)[]
  #next = 1
  #lastMove: { readonly at: string; readonly services: Set<string>; readonly from: Set<string> } | undefined

  /**
   * @param capacity maximum number of entries
   * @param plans the plans in which to look up the Services of an event, newest first
   */
  constructor(capacity: number = defaultCapacity, plans: () => readonly (Plan | undefined)[] = () => []) {
    this.#capacity = capacity
    this.#plans = plans
  }

  /** Subscribes to the events of a speaker for its lifetime. */
  static of(speaker: Speaker): Timeline {
    // The events of a plan precede `plan:changed`, so the previous plan still has a Service that was just removed.
    let previous = speaker.plan
    const timeline = new Timeline(defaultCapacity, () => [speaker.plan, previous])
    speaker.events.on('speaker:event', event => timeline.add(event))
    speaker.events.on('plan:changed', () => {
      previous = speaker.plan
    })
    return timeline
  }

  /** The latest Services that moved from one node to another together, whatever their previous owners were. */
  get lastMove(): LastMove | undefined {
    if (!this.#lastMove) return undefined
    const { at, services, from } = this.#lastMove
    return { at, count: services.size, from: [...from].sort() }
  }

  add(event: SpeakerEvent): void {
    if (event.type === 'ownerChanged') this.#addMove(event)
    else if (!repeatsHealthEvent(event)) this.#addOther(event)
    if (this.#entries.length > this.#capacity) this.#entries.shift()
  }

  /** Newest first. */
  list(): readonly TimelineEntry[] {
    return this.#entries
      .map(({ counts, ...entry }) => ({
        ...entry,
        ...(counts.size === 0
          ? {}
          : {
              to: [...counts]
                .map(([node, count]) => ({ ...(node === noNode ? {} : { node }), count }))
                .sort((a, b) => b.count - a.count),
            }),
      }))
      .reverse()
  }

  #recent(at: string, matches: (entry: MutableEntry) => boolean): MutableEntry | undefined {
    const from = Date.parse(at) - groupMs
    return this.#entries.slice(-lookBack).findLast(entry => Date.parse(entry.at) >= from && matches(entry))
  }

  #addMove(event: SpeakerEvent): void {
    const { at, from, to = noNode, because, gapMs } = event
    if (from !== undefined && to !== noNode) this.#countMove(event, from)
    const message =
      cause(event, this.#plans()[0]) +
      (event.syncGroup === undefined ? '' : ` (sync group ${groupName(event.syncGroup)})`)
    let entry = this.#recent(
      at,
      candidate => candidate.type === 'moved' && candidate.from === from && candidate.message === message,
    )
    if (!entry) {
      entry = {
        id: this.#next++,
        at,
        type: 'moved',
        message,
        count: 0,
        addresses: [],
        counts: new Map(),
        ...(from === undefined ? {} : { from }),
        ...(because === undefined ? {} : { because }),
      }
      this.#entries.push(entry)
    }
    if (isUnplanned(event)) entry.unplanned = true
    entry.count = (entry.count ?? 0) + 1
    entry.counts.set(to, (entry.counts.get(to) ?? 0) + 1)
    // Clients notice the longest downtime.
    if (gapMs !== undefined) entry.gapMs = Math.max(entry.gapMs ?? 0, gapMs)
    addSubjects(entry, event, () => subjectsOf(event, this.#plans()))
  }

  #countMove({ at, services, address = '' }: SpeakerEvent, from: string): void {
    if (!this.#lastMove || Date.parse(at) - Date.parse(this.#lastMove.at) > groupMs)
      this.#lastMove = { at, services: new Set(), from: new Set() }
    this.#lastMove.services.add(services?.[0] ?? address)
    this.#lastMove.from.add(from)
  }

  #addOther(event: SpeakerEvent): void {
    const { at, type, message, address } = event
    // Events of one type for many addresses are merged, and keep the first message.
    const alike = (candidate: MutableEntry): boolean => {
      if (candidate.message === message) return true
      const [first] = candidate.addresses ?? []
      if (address === undefined || first === undefined) return false
      // The message of an outage is its cause, which must hold for all addresses of the entry.
      return type !== 'addressUnannounced' || candidate.message.replaceAll(first, address) === message
    }
    let entry = this.#recent(at, candidate => candidate.type === type && alike(candidate))
    if (entry) entry.count = (entry.count ?? 1) + 1
    else {
      entry = { id: this.#next++, at, type, message, counts: new Map() }
      this.#entries.push(entry)
    }
    addSubjects(entry, event, () => subjectsOf(event, this.#plans()))
  }
}
