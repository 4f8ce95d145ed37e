import type { Speaker, SpeakerEvent } from '@carillon/core'
import { describeFailure, repeatsHealthEvent } from '@carillon/core/unstable'
import { reasonText } from '@carillon/model'
import type { TimelineEntry } from '@carillon/web'
import { groupName } from '../service-name.ts'

type MutableEntry = { -readonly [Key in keyof TimelineEntry]: TimelineEntry[Key] } & {
  readonly counts: Map<string, number>
}

/** Failovers from one node for one reason are merged within this window, in milliseconds. */
const groupMs = 2000

/** Number of recent entries that an event may be merged into. */
const lookBack = 8

/** Maximum number of addresses that an entry lists. */
const maxAddresses = 12

/** Adds an address to an entry, up to `maxAddresses`. */
function withAddress(
  addresses: readonly string[] | undefined,
  address: string | undefined,
): readonly string[] {
  if (addresses === undefined) return address === undefined ? [] : [address]
  if (address === undefined || addresses.length >= maxAddresses || addresses.includes(address))
    return addresses
  return [...addresses, address]
}

/** Key for addresses without a new owner. */
const noNode = ''

/** Why addresses moved, in words. */
function cause(event: SpeakerEvent): string {
  const { from, to, because, gapMs, detail } = event
  if (from === undefined) return 'announced'
  if (because === undefined)
    return to === undefined ? `${from} withdrew removed addresses` : `${from} handed over`
  if (because === 'notAlive') return gapMs === 0 ? `${from} left and handed over` : `${from} is down`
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
  #next = 1

  /** @param capacity maximum number of entries */
  constructor(capacity = 120) {
    this.#capacity = capacity
  }

  /** Subscribes to the events of a speaker for its lifetime. */
  static of({ events }: Speaker): Timeline {
    const timeline = new Timeline()
    events.on('speaker:event', event => timeline.add(event))
    return timeline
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
    const { at, from, to = noNode, because, address, gapMs } = event
    const message =
      cause(event) + (event.syncGroup === undefined ? '' : ` (sync group ${groupName(event.syncGroup)})`)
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
    entry.addresses = withAddress(entry.addresses, address)
  }

  #addOther({ at, type, message, address }: SpeakerEvent): void {
    // Events of one type for many addresses are merged, and keep the first message.
    const alike = (candidate: MutableEntry): boolean =>
      candidate.message === message || (address !== undefined && candidate.addresses !== undefined)
    const same = this.#recent(at, candidate => candidate.type === type && alike(candidate))
    if (same) {
      same.count = (same.count ?? 1) + 1
      if (address !== undefined) same.addresses = withAddress(same.addresses, address)
      return
    }
    this.#entries.push({
      id: this.#next++,
      at,
      type,
      message,
      counts: new Map(),
      ...(address === undefined ? {} : { addresses: [address] }),
    })
  }
}
