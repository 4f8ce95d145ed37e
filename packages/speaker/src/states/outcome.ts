import type { Announcement, Speaker } from '@carillon/core'
import type { AnnouncementStatus, ServicePlan } from '@carillon/model'

/** The result of one node's announcers for an address. */
export interface Outcome {
  readonly state: AnnouncementStatus['state']
  /** Empty if the address is announced. */
  readonly message: string
}

/** By address. */
export type Outcomes = ReadonlyMap<string, Outcome>

export const announced: Outcome = { state: 'announced', message: '' }

/** Orders states from best to worst. */
export const severity: Readonly<Record<Outcome['state'], number>> = { announced: 0, pending: 1, failed: 2 }

/** What this node does for an address. */
export interface LocalOutcome {
  /** The worst result of any announcer. Undefined if this node does not announce the address. */
  readonly outcome: Outcome | undefined
  /** The keys for which an announcer of the program has the address, and has not failed to announce it. */
  readonly keys: readonly string[]
}

const noKeys: readonly string[] = []

/**
 * Returns a function that reads the announcers for one address. The plan would not do, because a paused node is elected but silent. An
 * address without a layer 2 election counts on every node that announces it by BGP.
 *
 * @param announcers the names of the program's announcers. The others only make this host accept traffic.
 */
export function localOutcomeReader(
  speaker: Speaker,
  announcers: ReadonlySet<string>,
): (address: string) => LocalOutcome {
  const { plan } = speaker
  const findLayer2 = speaker.announcementFinder('layer2')
  const findRoutes = speaker.announcementFinder('bgp')

  return address => {
    let outcome: Outcome | undefined
    let keys = noKeys

    /** The program's announcers come first. */
    function add(
      { status: { state, error }, announcer = '' }: Announcement,
      ownKeys: readonly string[],
    ): void {
      const isOwn = announcers.has(announcer)
      if (isOwn && state !== 'failed' && ownKeys.length > 0) keys = ownKeys
      if (outcome && severity[state] <= severity[outcome.state]) return
      // Local delivery alone announces nothing, so only its failure counts.
      if (!outcome && !isOwn && state !== 'failed') return
      if (state === 'announced') outcome = announced
      else outcome = { state, message: error?.message ?? `${announcer} has not announced ${address} yet` }
    }

    for (const found of findLayer2(address)) {
      const { key, services } = found.advertisement
      add(found, key === undefined ? services : [key])
    }
    for (const id of plan?.addresses.get(address)?.services ?? []) {
      const service = plan?.services.get(id) as ServicePlan
      for (const prefix of service.prefixesWith(address))
        for (const found of findRoutes(prefix)) {
          if (!found.advertisement.services.includes(id)) continue
          if (!service.protocols.includes('layer2'))
            add(found, [...new Set([...keys, service.entryKey ?? id])])
          // With a layer 2 owner, only that node reports on the address.
          else if (outcome || service.owner === undefined) add(found, noKeys)
        }
    }
    return { outcome, keys }
  }
}

export const sameOutcome = (a: Outcome | undefined, b: Outcome | undefined): boolean =>
  a?.state === b?.state && a?.message === b?.message
