import type { PeerRoute, Plan, Protocol, ServicePlan } from '@carillon/model'
import type { Announcement } from '../../announcers/announcement.ts'
import { isFailedRepeat } from '../../announcers/failed-repeat-mark.ts'
import { announced, type Outcome, severity } from './outcome.ts'

/** What this node does for an address: the worst result of any announcer. */
export interface LocalOutcome extends Outcome {
  /** The keys for which this node has acquired the address. A later failure does not end that, because the node still has the address. */
  readonly keys: readonly string[]
}

/** By outcome, the result of `withoutFailedRepeats`. Only for outcomes that include a failed repeat. */
const outcomesWithoutRepeats = new WeakMap<LocalOutcome, Outcome>()

/**
 * The outcome if each failed repeat had succeeded: the worst result of the other announcers. It
 * decides on a failover, and is neither shown nor sent to peers.
 */
export function withoutFailedRepeats(outcome: LocalOutcome | undefined): Outcome | undefined {
  return outcome && (outcomesWithoutRepeats.get(outcome) ?? outcome)
}

type WorstOutcomes = { [protocol in Protocol]?: Outcome }

export interface OutcomeSources {
  readonly plan: Plan | undefined
  /** See `Speaker.announcementFinder`. */
  readonly finderFor: (protocol: Protocol) => (address: string) => readonly Announcement[]
  /** Whether an announcer only makes this host accept traffic. */
  readonly isDelivery: (announcer: string) => boolean
  /** Whether an announcer runs in the network thread. */
  readonly isThreaded: (announcer: string) => boolean
  /** By BGP peer, why its session is down. A session that is only starting is absent. */
  readonly sessionFailures: ReadonlyMap<string, string>
}

const noKeys: readonly string[] = []

/** The result of one announcer for an address. */
export function outcomeOf(
  address: string,
  { advertisement, status, announcer }: Announcement,
  sessionFailures: OutcomeSources['sessionFailures'],
): Outcome {
  const { state, error } = status
  if (state === 'announced') return announced
  const peers = (advertisement.options.peers ?? []) as readonly PeerRoute[]
  const causes = peers.map(({ peer }) => sessionFailures.get(peer))
  // A route stays pending for as long as its sessions are retried.
  if (state === 'pending' && causes.length > 0 && !causes.includes(undefined))
    return { state: 'failed', message: causes.join('; ') }
  return { state, message: error?.message ?? `${announcer} has not announced ${address} yet` }
}

/** The announcements of this node whose prefix is advertised for an address, each with the Service that it is advertised for. */
export function* routesTo(
  address: string,
  plan: Plan | undefined,
  findRoutes: (prefix: string) => readonly Announcement[],
): Generator<{ readonly service: ServicePlan; readonly found: Announcement }> {
  for (const id of plan?.addresses.get(address)?.services ?? []) {
    const service = plan?.services.get(id) as ServicePlan
    for (const prefix of service.prefixesWith(address))
      for (const found of findRoutes(prefix))
        if (found.advertisement.services.includes(id)) yield { service, found }
  }
}

/**
 * Returns a function that reads the announcers for one address, and returns undefined if this node does not announce it. The plan would
 * not do, because a paused node is elected but silent. An address without a layer 2 owner counts on every node that announces it by BGP.
 */
export function localOutcomeReader({
  plan,
  finderFor,
  isDelivery,
  isThreaded,
  sessionFailures,
}: OutcomeSources): (address: string, before: LocalOutcome | undefined) => LocalOutcome | undefined {
  const findLayer2 = finderFor('layer2')
  const findRoutes = finderFor('bgp')

  /** A program may bind to an address, or publish its owner, as soon as it has acquired it. The network thread must have it by then. */
  function isBeingSetUp({ announcer = '', status }: Announcement): boolean {
    const isUntouched = status.state === 'pending' && !status.vip && !status.error
    return isUntouched && (isDelivery(announcer) || isThreaded(announcer))
  }

  return (address, before) => {
    const worst: WorstOutcomes = {}
    const worstWithoutRepeats: WorstOutcomes = {}
    let hasFailedRepeat = false
    const layer2 = findLayer2(address)
    const isArriving = layer2.some(isBeingSetUp)
    let keys = noKeys

    /** The announcers of local delivery come last. */
    function add(protocol: Protocol, found: Announcement, ownKeys: readonly string[]): void {
      const outcome = outcomeOf(address, found, sessionFailures)
      const isOwn = !isDelivery(found.announcer ?? '')
      // A route counts only once a router has it.
      const acquires =
        outcome.state === 'announced' || (outcome.state === 'pending' && !found.advertisement.options.peers)
      const acquired =
        acquires && !isArriving && !isDraining(found)
          ? ownKeys
          : ownKeys.filter(key => before?.keys.includes(key))
      if (isOwn && acquired.length > 0)
        keys = keys === noKeys ? acquired : [...new Set([...keys, ...acquired])]
      keepWorse(worst, protocol, outcome, isOwn)

      const isRepeat = isFailedRepeat(found.status)
      if (isRepeat) hasFailedRepeat = true
      keepWorse(worstWithoutRepeats, protocol, isRepeat ? announced : outcome, isOwn)
    }

    for (const found of layer2) {
      const { key, services } = found.advertisement
      add('layer2', found, key === undefined ? services : [key])
    }
    for (const { service, found } of routesTo(address, plan, findRoutes)) {
      if (!service.protocols.includes('layer2')) add('bgp', found, [service.entryKey ?? service.key])
      // With a layer 2 owner, only that node reports on the address.
      else if (worst.layer2 || service.owner === undefined) add('bgp', found, noKeys)
    }
    const outcome = combine(worst.layer2, worst.bgp)
    if (!outcome) return undefined
    // A leading spread would give each outcome its own hidden class in V8.
    const local: LocalOutcome = { keys, ...outcome }
    if (hasFailedRepeat)
      outcomesWithoutRepeats.set(
        local,
        combine(worstWithoutRepeats.layer2, worstWithoutRepeats.bgp) ?? announced,
      )
    return local
  }
}

/** @param isOwn false for an announcer of local delivery */
function keepWorse(worst: WorstOutcomes, protocol: Protocol, outcome: Outcome, isOwn: boolean): void {
  const known = worst[protocol]
  if (known && severity[outcome.state] <= severity[known.state]) return
  // Local delivery alone announces nothing, so only its failure counts.
  if (known || isOwn || outcome.state === 'failed') worst[protocol] = outcome
}

/** A route that is being drained keeps its keys, but gets no new one, because its node is ineligible. */
function isDraining({ advertisement }: Announcement): boolean {
  const peers = (advertisement.options.peers ?? []) as readonly PeerRoute[]
  return peers.some(({ gracefulShutdown }) => gracefulShutdown)
}

/** The worse outcome of the two protocols. */
function combine(layer2: Outcome | undefined, bgp: Outcome | undefined): Outcome | undefined {
  if (!layer2 || !bgp) return layer2 ?? bgp
  const [better, worse] = severity[bgp.state] > severity[layer2.state] ? [layer2, bgp] : [bgp, layer2]
  return better.state === 'announced' && worse.state !== 'announced' ? { ...worse, isPartial: true } : worse
}
