import type { Speaker } from '@carillon/core'
import type { AnnouncementStatus } from '@carillon/model'
import { familyOf } from '@carillon/runtime'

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

/** What this node does for its addresses. */
export interface LocalOutcomes {
  /** The worst result of any announcer. */
  readonly outcomes: Outcomes
  /** The Services of each address that an announcer of the program has, and has not failed to announce. */
  readonly held: ReadonlyMap<string, readonly string[]>
}

/**
 * Reads the announcers rather than the plan, because a paused node is elected but silent. An address without a layer 2
 * election counts on every node that announces it by BGP.
 *
 * @param announcers the names of the program's announcers. The others only make this host accept traffic.
 */
export function localOutcomes(speaker: Speaker, announcers: ReadonlySet<string>): LocalOutcomes {
  const outcomes = new Map<string, Outcome>()
  const held = new Map<string, readonly string[]>()

  /** The program's announcers come first. */
  function add(
    address: string,
    services: readonly string[],
    announcer: string,
    { state, error }: AnnouncementStatus,
  ): void {
    const before = outcomes.get(address)
    const isOwn = announcers.has(announcer)
    if (isOwn && state !== 'failed' && services.length > 0) held.set(address, services)
    if (before ? severity[state] <= severity[before.state] : !isOwn && state !== 'failed') return
    outcomes.set(
      address,
      state === 'announced'
        ? announced
        : { state, message: error?.message ?? `${announcer} has not announced ${address} yet` },
    )
  }

  for (const { advertisement, status, announcer = '' } of speaker.announcements('layer2'))
    add(advertisement.address, advertisement.services, announcer, status)
  for (const { advertisement, status, announcer = '' } of speaker.announcements('bgp'))
    for (const name of advertisement.services) {
      const service = speaker.plan?.services.get(name)
      for (const address of service?.addresses ?? []) {
        if (familyOf(address) !== familyOf(advertisement.address)) continue
        if (!service?.protocols.includes('layer2'))
          add(address, [...new Set([...(held.get(address) ?? []), name])], announcer, status)
        else if (outcomes.has(address) || service.owner === undefined) add(address, [], announcer, status)
      }
    }
  return { outcomes, held }
}
