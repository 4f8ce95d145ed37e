import type { ServiceStatus, SilentStatus, Speaker, SpeakerStatus } from '@carillon/core'
import { encodeMessage, SpeakerMessages } from '@carillon/core/unstable'
import type { Clock } from '@carillon/runtime'
import { isRecord, sleep, type UnknownRecord } from '@carillon/runtime/unstable'
import { isText, messageVersion, truncateText } from './message-format.ts'
import type { ReportChannel } from './reports.ts'

/** A route or address that a node announces only partly, or not at all. */
export interface RouteFailure {
  readonly prefix: string
  readonly message: string
  /** The peers or interfaces to which it is announced; absent if there are none. */
  readonly via?: readonly string[]
}

/**
 * Messages between speakers: `failing` requests the failures of some routes, and `failures` is the response.
 * Speakers ignore messages that they do not know.
 */
type Message =
  | { readonly says: 'failing'; readonly node: string; readonly prefixes: readonly string[] }
  | {
      readonly says: 'failures'
      readonly node: string
      readonly failures: readonly RouteFailure[]
      readonly partial?: readonly RouteFailure[]
    }

/** Timeout for the responses of other speakers, in milliseconds. */
const timeoutMs = 300

/** Maximum number of nodes to query, and of routes per message. */
const [maxNodes, maxRoutes] = [64, 16]

const listOf = <Item>(value: unknown, read: (item: unknown) => Item | undefined): readonly Item[] =>
  (Array.isArray(value) ? value.slice(0, maxRoutes) : []).flatMap(item => read(item) ?? [])

const readText = (value: unknown): string | undefined => (isText(value) ? value : undefined)

const encode = (message: Message): Uint8Array => encodeMessage({ carillon: messageVersion, ...message })

const readFailure = (value: unknown): RouteFailure | undefined =>
  isRecord(value) && isText(value.prefix) && isText(value.message)
    ? {
        prefix: value.prefix,
        message: value.message,
        ...(Array.isArray(value.via) && { via: listOf(value.via, readText) }),
      }
    : undefined

/** Returns undefined for a malformed message. */
function read(value: UnknownRecord): Message | undefined {
  if (value.carillon !== messageVersion || !isText(value.node)) return undefined
  const { says, node } = value
  if (says === 'failing') return { says, node, prefixes: listOf(value.prefixes, readText) }
  if (says !== 'failures') return undefined
  const partial = listOf(value.partial, readFailure)
  return { says, node, failures: listOf(value.failures, readFailure), partial }
}

type Statuses = SpeakerStatus['announcers'][number]['status']
type Planned = ServiceStatus['announcements'][number]

/** Reports unannounced prefixes without `via`, and announced prefixes with it. An unreported prefix counts as announced. */
const failuresOf = (statuses: Statuses, prefixes: ReadonlySet<string>): readonly RouteFailure[] =>
  statuses.flatMap(({ address: prefix, state, via, error }) => {
    if (!prefixes.has(prefix)) return []
    if (state === 'announced') return { prefix, message: error?.message ?? 'there is no session yet', via }
    const message = state === 'failed' ? 'it cannot be announced' : waitingText(prefix)
    return { prefix, message: error?.message ?? message }
  })

const waitingText = (prefix: string): string =>
  prefix.includes('/')
    ? 'no peer has it yet; "carillon bgp sessions" shows why'
    : 'its announcer has not announced it yet'

const shortened = ({ message, ...failure }: RouteFailure): RouteFailure => ({
  ...failure,
  message: truncateText(message),
})

/** Narrows a planned announcement to what its node really announces; undefined if nothing is left. */
function corrected(announcement: Planned, failure: RouteFailure | undefined): Planned | undefined {
  if (!failure) return announcement
  const { via } = failure
  if (!via) return undefined
  if (announcement.protocol === 'bgp') return via.includes(announcement.peer) ? announcement : undefined
  if (announcement.interfaces === 'all') return announcement
  const interfaces = announcement.interfaces.filter(name => via.includes(name))
  // Other kinds of announcers may list something other than interfaces in `via`.
  return interfaces.length === 0 || interfaces.length === announcement.interfaces.length
    ? announcement
    : { ...announcement, interfaces }
}

const prefixOf = (announcement: Planned): string =>
  announcement.protocol === 'bgp' ? announcement.prefix : announcement.address

/** Returns a function that reads the state of a speaker's routes. */
export function routesOf(speaker: Speaker): () => Statuses {
  // Only announcers that make addresses reachable list peers or interfaces. From other announcers, only failures count.
  const protocols = new Set(
    speaker.announcers.filter(({ ability, sessions }) => ability ?? sessions).map(({ name }) => name),
  )
  const noService = '-'
  return () =>
    speaker
      .status(noService)
      .announcers.flatMap(({ name, status }) =>
        protocols.has(name) ? status : status.filter(({ state }) => state === 'failed'),
      )
}

/** Options of `RouteFailures`. */
export interface RouteFailuresOptions {
  readonly node: string
  /** The state of the routes of this node. */
  readonly routes: () => Statuses
  /** Absent without gossip. */
  readonly channel: ReportChannel | undefined
  readonly clock: Clock
}

/**
 * Corrects the planned announcements by querying the announcing nodes. Only a node itself knows what it
 * really announces: it may lack a session, or an IPv6 address to use as the next hop.
 */
export class RouteFailures {
  readonly #options: RouteFailuresOptions
  readonly #waiting = new Set<(node: string, failures: readonly RouteFailure[]) => void>()

  constructor(options: RouteFailuresOptions) {
    this.#options = options
    const { node, channel, routes } = options
    if (!channel) return
    const receive = (received: UnknownRecord): void => {
      const message = read(received)
      if (!message || message.node === node) return
      if (message.says === 'failures') {
        const { failures, partial = [] } = message
        for (const onResponse of this.#waiting) onResponse(message.node, [...failures, ...partial])
        return
      }
      const all = failuresOf(routes(), new Set(message.prefixes)).slice(0, maxRoutes).map(shortened)
      const failures = all.filter(({ via }) => !via)
      const partial = all.filter(({ via }) => via)
      void channel.sendTo(message.node, encode({ says: 'failures', node, failures, partial }))
    }
    SpeakerMessages.of(channel).on('failing', receive)
    SpeakerMessages.of(channel).on('failures', receive)
  }

  /** Returns the Services with failed announcements moved from `announcements` to `silent`. */
  async correct(services: readonly ServiceStatus[]): Promise<readonly ServiceStatus[]> {
    const planned = services.flatMap(({ announcements }) => announcements)
    if (planned.length === 0) return services
    const found = await this.#query(new Set(planned.map(({ node }) => node)), new Set(planned.map(prefixOf)))
    return services.map(service => {
      const announcements: Planned[] = []
      const silent = new Map<string, SilentStatus & { readonly details: Set<string> }>()
      for (const announcement of service.announcements) {
        const { protocol, node } = announcement
        const failure = found.get(node)?.get(prefixOf(announcement))
        const left = corrected(announcement, failure)
        if (left) announcements.push(left)
        if (left || !failure) continue
        const to = failure.via && announcement.protocol === 'bgp' ? ` to ${announcement.peer}` : ''
        const entry = silent.get(`${protocol} ${node}`) ?? {
          ...({ protocol, node, because: 'cannotAnnounce' } as const),
          details: new Set(),
        }
        entry.details.add(`${failure.prefix}${to}: ${failure.message}`)
        silent.set(`${protocol} ${node}`, entry)
      }
      const added = [...silent.values()].map(({ details, ...announcement }) => ({
        ...announcement,
        detail: [...details].join('; '),
      }))
      const unconfirmed = [...new Set(announcements.map(({ node }) => node))].filter(node => !found.has(node))
      return {
        ...service,
        announcements,
        silent: [...service.silent, ...added],
        ...(unconfirmed.length > 0 && { unconfirmed }),
      }
    })
  }

  /** The reports by node and prefix. Nodes that do not answer are missing. */
  async #query(
    nodes: ReadonlySet<string>,
    prefixes: ReadonlySet<string>,
  ): Promise<ReadonlyMap<string, ReadonlyMap<string, RouteFailure>>> {
    const { node, routes, channel, clock } = this.#options
    const found = new Map<string, ReadonlyMap<string, RouteFailure>>()
    const add = (from: string, failures: readonly RouteFailure[]): void => {
      // If several announcers report an address, a failure takes precedence.
      const inOrder = failures.toSorted((a, b) => Number(!a.via) - Number(!b.via))
      found.set(from, new Map(inOrder.map(failure => [failure.prefix, failure])))
    }
    add(node, failuresOf(routes(), prefixes))
    const others = new Set([...nodes].filter(other => other !== node).slice(0, maxNodes))
    if (!channel || others.size === 0) return found
    const responses = sleep(clock, timeoutMs)
    const onResponse = (from: string, failures: readonly RouteFailure[]): void => {
      if (!others.delete(from)) return
      add(from, failures)
      if (others.size === 0) responses.wake()
    }
    this.#waiting.add(onResponse)
    const request = encode({ says: 'failing', node, prefixes: [...prefixes].slice(0, maxRoutes) })
    for (const other of others) void channel.sendTo(other, request)
    await responses
    this.#waiting.delete(onResponse)
    return found
  }
}
