import type { Speaker } from '@carillon/core'
import type { Plan, ServicePlan } from '@carillon/model'
import { HealthCheckFailures } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { candidatesFor, serviceFor, usesLayer2 } from './advice.ts'
import type { PeerAdvice } from './peer-advice.ts'

type SpeakerView = Pick<Speaker, 'node' | 'plan' | 'outcomes'>

/** The time for a peer that has just joined to send its first report. */
const firstReportMs = 5000

/** One VIP of a plan, with the live peers. */
interface Vip {
  readonly address: string
  readonly service: ServicePlan
  readonly plan: Plan
  readonly peers: readonly string[]
}

/**
 * Corrects the election of a node that suspects that it cannot forward. The election only predicts that a
 * peer takes each VIP, so this node keeps a VIP until a peer reports it.
 *
 * A stale node, which has lost the API server, cannot even predict. It releases each VIP that a healthy peer
 * announces, and follows a peer's `Advice` on the others. A gap in the reports is no reason to take a VIP:
 * it may be moving between two peers, or its Service may be gone.
 *
 * An instance lasts for one period of suspicion.
 */
export class ReportedOwners {
  readonly #speaker: SpeakerView
  readonly #clock: Clock
  readonly #advice: Pick<PeerAdvice, 'on' | 'request'>
  /** When this node last had a report from every peer. */
  #informedAt = Number.NEGATIVE_INFINITY

  constructor(speaker: SpeakerView, clock: Clock, advice: Pick<PeerAdvice, 'on' | 'request'>) {
    this.#advice = advice
    this.#speaker = speaker
    this.#clock = clock
  }

  /** Returns `SpeakerOptions.knownOwners`. Call after each plan and report, and at least once a second. */
  read(isStale: boolean): ReadonlyMap<string, string> {
    const { node, plan, outcomes } = this.#speaker
    const owners = new Map<string, string>()
    if (!plan) return owners

    const now = this.#clock.now()
    const peers = [...plan.nodes.keys()].filter(name => name !== node && plan.nodes.get(name)?.alive)
    if (peers.every(peer => outcomes.hasReported(peer))) this.#informedAt = now
    // A peer that sends no reports may announce any VIP, so the election then decides.
    const mayKeep = now - this.#informedAt < firstReportMs && !plan.nodes.get(node)?.inability?.stopping

    const vacant: Vip[] = []
    const inQuestion: string[] = []
    const takenGroups = new Set<string>()
    for (const { address, decidedBy } of plan.addresses.values()) {
      const service = serviceFor(address, plan) as ServicePlan
      const vip = { address, service, plan, peers }
      const successors = this.#successorsFor(vip)
      const healthy = successors.filter(peer => isHealthy(peer, vip))
      if (isStale && healthy.length === 0) inQuestion.push(address)
      if (successors.length === 0) {
        vacant.push(vip)
        continue
      }
      // Several nodes may announce a route, so only a layer 2 VIP needs one owner.
      if (decidedBy === undefined) continue
      if (service.syncGroup !== undefined) takenGroups.add(service.syncGroup)

      let owner = isStale ? healthy.find(peer => this.#announces(peer, address)) : undefined
      if (healthy.length === 0 && mayKeep) owner = this.#ownerAmongFailing(successors, vip)
      if (owner !== undefined) owners.set(address, owner)
    }

    this.#advice.request(inQuestion)
    if (!mayKeep) return owners

    for (const { address, service } of vacant) {
      if (service.syncGroup !== undefined && takenGroups.has(service.syncGroup)) continue
      const advice = this.#advice.on(address) ?? 'keep'
      if (advice === 'release') continue
      if (advice === 'keep' && !outcomes.own.has(address)) continue
      // The plan itself checks whether this node is eligible for a route.
      if (!usesLayer2(service) || candidatesFor(address, service).includes(node)) owners.set(address, node)
    }
    return owners
  }

  #announces(peer: string, address: string): boolean {
    const outcome = this.#speaker.outcomes.of(peer, address)
    return outcome?.state === 'announced' || outcome?.isPartial === true
  }

  /** The peers whose reports relieve this node of a VIP. */
  #successorsFor(vip: Vip): readonly string[] {
    const { address, peers } = vip
    // The route of a failing peer is only a last resort, like that of this node.
    if (!usesLayer2(vip.service))
      return peers.filter(peer => this.#announces(peer, address) && isHealthy(peer, vip))

    // A peer that probes before it announces stays pending for as long as this node answers.
    const { outcomes } = this.#speaker
    return peers.filter(
      peer => this.#announces(peer, address) || outcomes.of(peer, address)?.state === 'pending',
    )
  }

  /** Two failing nodes must neither yield to each other nor both keep a VIP, so their ranks decide. */
  #ownerAmongFailing(successors: readonly string[], vip: Vip): string | undefined {
    const { node, outcomes } = this.#speaker
    if (this.#advice.on(vip.address) === 'release') return successors[0]

    const candidates = candidatesFor(vip.address, vip.service)
    // A peer with other endpoints or another configuration has no rank here.
    if (!successors.every(peer => candidates.includes(peer))) return undefined

    const best = candidates.find(name => name === node || successors.includes(name))
    if (best === node && !outcomes.own.has(vip.address)) return undefined
    return best
  }
}

function isHealthy(peer: string, { plan, address }: Vip): boolean {
  const failures = HealthCheckFailures.in(plan.nodes).of(address)
  return !failures.some(({ node }) => node === peer)
}
