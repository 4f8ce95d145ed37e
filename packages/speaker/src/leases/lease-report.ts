import { isDeepStrictEqual } from 'node:util'
import { type LeasedVips, missingVotersAdvice } from '@carillon/core/unstable'
import type { Gauge, Metrics } from '@carillon/runtime'
import type { LeasedVip, QuorumLeaseParts } from './leased-vip.ts'
import { taskOf } from './quorum-group.ts'

/** A lease that the previous holder has to give up first takes this long at most, beyond its own duration. */
const graceMs = 1000

/** Reports the holders and the voters of the leases, and a fault for each lease that this node does not get. */
export class LeaseReport {
  readonly #voterGauge: Gauge
  #state: LeasedVips | undefined

  constructor(metrics: Metrics) {
    this.#voterGauge = metrics.gauge(
      'carillon_quorum_voters',
      'The voters of the leases that answer this node, that do not, and that a lease needs',
      ['state'],
    )
  }

  /** See `SpeakerOptions.leasedVips`. */
  get state(): LeasedVips | undefined {
    return this.#state
  }

  /** Reads the holders of these VIPs and the voters from the group. Returns whether `state` has changed. */
  update({ group, voters }: QuorumLeaseParts, addresses: ReadonlySet<string>): boolean {
    const { needed = 0, missingVoters: missing = [] } = group.quorum ?? {}
    const present = voters.filter(voter => !missing.includes(voter))
    const holders = new Map<string, string>()
    for (const address of addresses) {
      const holder = group.leader(taskOf(address))
      if (holder !== undefined) holders.set(address, holder)
    }
    const state = { addresses, holders, needed, present, missing }
    if (isDeepStrictEqual(state, this.#state)) return false

    this.#state = state
    this.#voterGauge.set(present.length, { state: 'present' })
    this.#voterGauge.set(missing.length, { state: 'missing' })
    this.#voterGauge.set(needed, { state: 'needed' })
    return true
  }

  /** Reports a fault for each VIP whose bid is overdue, and resolves the faults of the other VIPs. */
  updateFaults(parts: QuorumLeaseParts, vips: Iterable<LeasedVip>): void {
    const { faults, node: name } = parts.node.speaker
    const { ready = false, needed, missingVoters = [] } = parts.group.quorum ?? {}
    const lacksQuorum = !ready && missingVoters.length > 0
    const cause = lacksQuorum
      ? `no quorum of ${needed} voters; missing voters: ${missingVoters.join(', ')}`
      : 'the voters have not granted the lease'
    const advice = lacksQuorum ? missingVotersAdvice : `see the log of ${name}`
    for (const { address, biddingMs } of vips) {
      const isOverdue = biddingMs !== undefined && (lacksQuorum || biddingMs > parts.leaseMs + graceMs)
      const message = `node "${name}" has no lease for ${address}: ${cause}`
      if (isOverdue) faults.report({ address, code: 'failed', node: name, message, advice }, this)
      else this.resolveFault(parts, address)
    }
  }

  resolveFault({ node }: QuorumLeaseParts, address: string): void {
    node.speaker.faults.resolve(address, 'failed', this)
  }
}
