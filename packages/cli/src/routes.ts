import type { SpeakerStatus } from '@carillon/core'
import type { PlannedAnnouncement } from '@carillon/model'
import { compareText } from '@carillon/runtime/unstable'
import { serviceName } from './service-name.ts'

/** A route of a node to one peer. */
export interface RouteDocument {
  readonly prefix: string
  readonly peer: string
  /** `announced`: sent to the peer. `pending`: not yet sent. `failed`: cannot be sent, see `error`. */
  readonly state: 'pending' | 'announced' | 'failed'
  readonly error: { readonly code: string; readonly message: string } | null
  /** 0: unset. */
  readonly localPref: number
  readonly communities: readonly string[]
  /** `namespace/name`, sorted. */
  readonly services: readonly string[]
  /** Other nodes that announce the prefix, sorted; absent in the status of a large cluster. */
  readonly also: readonly string[]
}

/** The routes of a node to its peers, sorted by prefix and peer. Pure. */
export function routesOf({ node, services, announcers }: SpeakerStatus): readonly RouteDocument[] {
  const statuses = new Map(
    announcers
      .filter(({ name }) => name === 'bgp')
      .flatMap(({ status }) => status.map(entry => [entry.address, entry])),
  )
  const routes = new Map<string, RouteDocument>()
  const also = new Map<string, Set<string>>()
  const of = (entry: PlannedAnnouncement, service: string): void => {
    if (entry.protocol !== 'bgp') return
    const { prefix, peer, localPref, communities } = entry
    if (entry.node !== node) {
      const nodes = also.get(prefix) ?? new Set()
      also.set(prefix, nodes.add(entry.node))
      return
    }
    const key = `${prefix} ${peer}`
    const known = routes.get(key)
    const found = statuses.get(prefix)
    const failure = found?.failures?.find(({ via }) => via === peer)?.error
    const failed = failure !== undefined || found?.state === 'failed'
    const announced = found?.via.includes(peer)
    routes.set(key, {
      prefix,
      peer,
      state: announced ? 'announced' : failed ? 'failed' : 'pending',
      error: failure ?? (failed ? (found?.error ?? null) : null),
      localPref,
      communities,
      services: [...(known?.services ?? []), service].sort(compareText),
      also: [],
    })
  }
  for (const { namespace, name, announcements } of services)
    for (const entry of announcements) of(entry, serviceName({ namespace, name }))
  return [...routes.values()]
    .map(route => ({ ...route, also: [...(also.get(route.prefix) ?? [])].sort(compareText) }))
    .sort((a, b) => compareText(a.prefix, b.prefix) || compareText(a.peer, b.peer))
}
