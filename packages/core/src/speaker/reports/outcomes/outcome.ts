import type { AnnouncementStatus } from '@carillon/model'

/** The result of one node's announcers for an address. */
export interface Outcome {
  readonly state: AnnouncementStatus['state']
  /** Empty if the address is announced. */
  readonly message: string
  /** The state is that of layer 2 or of BGP, while the other protocol announces the address. */
  readonly isPartial?: true
}

/** By address. */
export type Outcomes = ReadonlyMap<string, Outcome>

export const announced: Outcome = { state: 'announced', message: '' }

/** Orders states from best to worst. */
export const severity: Readonly<Record<Outcome['state'], number>> = { announced: 0, pending: 1, failed: 2 }

export const sameOutcome = (a: Outcome | undefined, b: Outcome | undefined): boolean =>
  a?.state === b?.state && a?.message === b?.message && a?.isPartial === b?.isPartial
