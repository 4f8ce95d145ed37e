import type { PeerRoute } from '@carillon/model'
import type { Announcement } from '../../announcers/announcement.ts'
import { type OutcomeSources, outcomeOf, routesTo } from './local-outcome.ts'
import type { Outcome } from './outcome.ts'
import type { SessionProblems } from './session-problems.ts'

const keyPrefix = 'route '

/** Route outcomes travel among the outcomes of addresses, under keys that are no addresses. */
export const routeKeyOf = (address: string): string => keyPrefix + address
export const isRouteKey = (key: string): boolean => key.startsWith(keyPrefix)
export const addressOfKey = (key: string): string => (isRouteKey(key) ? key.slice(keyPrefix.length) : key)

function problemsOf(
  { advertisement }: Announcement,
  { failures, withoutBfd }: SessionProblems,
): readonly string[] {
  const peers = (advertisement.options.peers ?? []) as readonly PeerRoute[]
  return peers.flatMap(({ peer }) => failures.get(peer) ?? withoutBfd.get(peer) ?? [])
}

/**
 * Returns a function that reads the state of this node's BGP routes to an address, whether or not it has a layer 2 owner. `isPartial`
 * means that a router has the route, but some session has a problem. Undefined if there is no route, or nothing to report: a sound
 * route is reported only for a VIP that is judged by its routes alone.
 */
export function routeOutcomeReader(
  { plan, finderFor, isDelivery }: Pick<OutcomeSources, 'plan' | 'finderFor' | 'isDelivery'>,
  problems: SessionProblems,
  isRoutedOnly: (address: string) => boolean,
): (address: string) => Outcome | undefined {
  const findRoutes = finderFor('bgp')
  const hasProblems = problems.failures.size + problems.withoutBfd.size > 0

  return address => {
    const isNeeded = isRoutedOnly(address)
    if (!isNeeded && !hasProblems) return undefined

    const routes = [...routesTo(address, plan, findRoutes)].filter(
      ({ found }) => !isDelivery(found.announcer ?? ''),
    )
    const outcomes = routes.map(({ found }) => outcomeOf(address, found, problems.failures))
    const messages = new Set(routes.flatMap(({ found }) => problemsOf(found, problems)))
    const announced = outcomes.find(({ state }) => state === 'announced')
    if (announced && messages.size > 0)
      return { state: 'failed', message: [...messages].join('; '), isPartial: true }
    if (!isNeeded && messages.size === 0) return undefined
    return announced ?? outcomes[0]
  }
}
