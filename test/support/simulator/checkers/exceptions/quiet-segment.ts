import { type Fault, nameOf, type Scenario, segmentOf } from '../../scenario.ts'
import type { Situation } from '../situation.ts'
import {
  type Case,
  challengesHealthyOwner,
  failuresOf,
  isHeavyLoss,
  knowsGateway,
  moves,
  outages,
  sendsTo,
  untilNextRequest,
  type VipState,
  verifyMs,
} from './case.ts'

/** The only eligible node is isolated, and may receive no reply from its neighbours. */
function losesLinkChecks(situation: Situation, fault: Fault): boolean {
  const { eligible, isolated } = situation.from('lan')
  return (
    isHeavyLoss(fault) &&
    eligible.length === 1 &&
    eligible.every(last => last.name === nameOf(fault.node) && isolated.includes(last))
  )
}

/** The faults during which a node's frames are lost although it has a carrier. */
const mutingFaults: readonly Fault['kind'][] = ['dropOutbound', 'isolate', 'blockedPort']

/**
 * The owner in a pair has failed while the standby could not send, so the standby's single announcement was
 * lost. The standby can send again, but receives no frame that would show it.
 */
function hasLostItsAnnouncement(situation: Situation, scenario: Scenario): boolean {
  const hasRequests = scenario.busy || scenario.resolveMs
  if (scenario.nodes !== 2 || knowsGateway(scenario) || hasRequests) return false

  const { eligible, isolated } = situation.from('lan')
  const [standby, other] = eligible
  if (!standby || other || !isolated.includes(standby)) return false

  const ownerFaults = situation.faults.filter(({ node }) => nameOf(node) !== standby.name)
  const mutePeriods = scenario.faults.filter(
    ({ kind, node }) => nameOf(node) === standby.name && mutingFaults.includes(kind),
  )
  return ownerFaults.some(failure =>
    mutePeriods.some(({ at, ms }) => at < failure.at + verifyMs && failure.at < at + ms),
  )
}

/** A healthy owner corrects an isolated node, unless a second fault or a partition prevents that. */
const mayStayUncorrected = ({ situation, scenario }: VipState): boolean =>
  !knowsGateway(scenario) && (failuresOf(situation).length > 1 || situation.has('partition'))

/** Only isolated nodes can serve the VIP, and the client has received no claim from them. */
function awaitsIsolatedNode({ situation, address, isolated, holders, cached }: VipState): boolean {
  const { eligible } = situation.from(segmentOf(address))
  const candidates = eligible.filter(node => isolated.includes(node) || holders.includes(node))
  return (
    candidates.length > 0 &&
    candidates.every(node => isolated.includes(node)) &&
    !candidates.some(node => node === cached && holders.includes(node))
  )
}

/** The client follows an isolated node that can send, but cannot receive the claims of the owner. */
function followsDeafNode(vip: VipState): boolean {
  const { cached, isolated, reachable, holders } = vip
  if (!cached || !isolated.includes(cached) || reachable.includes(cached)) return false
  return sendsTo(vip, cached.name, 'client') && holders.some(node => reachable.includes(node))
}

const name = 'quietSegment'

export const quietSegment: readonly Case[] = [
  {
    name,
    during: outages,
    limitMs: untilNextRequest,
    applies: vip => mayStayUncorrected(vip) && (awaitsIsolatedNode(vip) || followsDeafNode(vip)),
  },
  {
    name,
    after: moves,
    applies: vip => mayStayUncorrected(vip) && followsDeafNode(vip) && challengesHealthyOwner(vip),
  },
  {
    name,
    atEnd: moves,
    // The owner could not verify its link, so it may yield when it meets the other holder.
    applies: vip =>
      mayStayUncorrected(vip) &&
      vip.holders.length > 1 &&
      vip.holders.some(node => vip.isolated.includes(node) && !vip.situation.affects(node)),
  },
  {
    name,
    atEnd: moves,
    // The fault ends before the owner has received a frame, while the standby receives the owner's frames.
    applies: ({ situation, scenario }) =>
      !knowsGateway(scenario) &&
      scenario.nodes === 2 &&
      situation.faults.some(({ kind, ms }) => kind === 'dropOutbound' && ms < verifyMs),
  },
  {
    name,
    during: outages,
    applies: vip =>
      vip.situation.faults.some(fault => losesLinkChecks(vip.situation, fault)) && awaitsIsolatedNode(vip),
  },
  {
    name,
    // Clients wait until they send a request. The standby must still hold the VIP.
    during: ['staleCache'],
    applies: vip => hasLostItsAnnouncement(vip.situation, vip.scenario) && awaitsIsolatedNode(vip),
  },
]
