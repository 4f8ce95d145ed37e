/** The probe results that a monitoring node sends to the owner of the addresses. */
export interface FailureReport {
  readonly from: string
  /** Addresses for which the owner replied. */
  readonly heard: readonly string[]
  /** Addresses for which the owner did not reply. */
  readonly silent: readonly string[]
}

/** Addresses that a quorum of nodes has reported as silent. */
export interface ConfirmedFailures {
  readonly addresses: readonly string[]
  /** Several addresses are silent and none is answered, so the owner's whole subnet is probably affected. */
  readonly isSubnetWide: boolean
}

/** Reports count towards the quorum for this long. */
const quorumWindowMs = 15_000

/** Number of nodes that must agree, so that one node with a broken link cannot move addresses. */
const quorum = 2

/** Collects the failure reports of peers about the addresses that this node owns. A peer probes several addresses at once. */
export class FailureReports {
  #recent: readonly (FailureReport & { readonly at: number })[] = []

  /** Adds a report, and returns its silent addresses that have reached the quorum and for which no peer got a reply. */
  add(report: FailureReport, now: number): ConfirmedFailures {
    const probed = [...report.heard, ...report.silent]
    const earlier = this.#recent
      .filter(({ at }) => now - at < quorumWindowMs)
      .map(recent =>
        recent.from === report.from
          ? { ...recent, heard: [], silent: recent.silent.filter(address => !probed.includes(address)) }
          : recent,
      )
    this.#recent = [...earlier, { ...report, at: now }]
    const heard = new Set(this.#recent.flatMap(recent => recent.heard))
    const addresses = report.silent.filter(
      address =>
        !heard.has(address) &&
        this.#recent.filter(recent => recent.silent.includes(address)).length >= quorum,
    )
    return { addresses, isSubnetWide: addresses.length > 1 && heard.size === 0 }
  }
}
