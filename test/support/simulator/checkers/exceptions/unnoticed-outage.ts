import { type Fault, nameOf } from '../../scenario.ts'
import type { Situation } from '../situation.ts'
import { type Case, isCutOff, knowsGateway, type VipState } from './case.ts'

/**
 * A partition has ended, but the nodes that it cut off have no contact with the other side, which would make
 * them announce.
 */
const healsUnnoticed = (situation: Situation, fault: Fault): boolean =>
  !situation.faults.includes(fault) &&
  (fault.kind === 'cutClients' ||
    (fault.kind === 'partition' &&
      !situation.alive.some(
        a => isCutOff(a, fault) && situation.alive.some(b => !isCutOff(b, fault) && situation.gossips(a, b)),
      )))

/** A node receives nothing, and its announcement reaches the client but not a peer. */
const announcesUnseen = ({ faults }: Situation, { kind, node }: Fault, nodes: number): boolean =>
  kind === 'dropInbound' &&
  faults.some(
    cut => (cut.kind === 'cutOneWay' && cut.node === node) || (cut.kind === 'cutPath' && nodes === 2),
  )

/** After a `stop`, a node needs this long to drain its routes and to join again. */
const restartMs = 2000

/**
 * Neither node of a pair receives. One cannot notice that, because its outage began while it was the last
 * member.
 */
function lastMemberIsCutOff({ faults }: Situation, stop: Fault): boolean {
  const deaf = faults.filter(({ kind }) => kind === 'dropInbound' || kind === 'isolate')
  return (
    stop.kind === 'stop' &&
    deaf.some(({ node }) => node === stop.node) &&
    deaf.some(({ node, at }) => node !== stop.node && at > stop.at && at < stop.at + stop.ms + restartMs)
  )
}

/** Without a gateway, no frame shows the owner that it has missed a claim, or that its own was lost. */
function hidesOutage({ situation, scenario }: VipState): boolean {
  const { faults, recent, running } = situation
  if (knowsGateway(scenario)) return false
  if (scenario.nodes === 2 && scenario.faults.some(fault => lastMemberIsCutOff(situation, fault))) return true
  if (recent.some(fault => healsUnnoticed(situation, fault))) return true
  if (faults.some(fault => announcesUnseen(situation, fault, scenario.nodes))) return true
  return situation.has('stop') && running.length === 1 && situation.from('lan').eligible.length === 0
}

/** The gateway replies, although the announcement of an isolated node may not have reached the owner. */
const losesAnnouncement = ({ situation, claimants, isolated }: VipState): boolean =>
  claimants.some(node => isolated.includes(node) && situation.from('lan').reachable.includes(node)) &&
  claimants.some(({ name }) =>
    situation.faults.some(({ kind, node }) => kind === 'loss' && nameOf(node) === name),
  )

export const unnoticedOutage: readonly Case[] = [
  {
    name: 'unnoticedOutage',
    after: ['staleCache', 'neverConverges'],
    // Some node holds the VIP, although the client has last heard from another.
    applies: vip => vip.claimants.length > 1 && (hidesOutage(vip) || losesAnnouncement(vip)),
  },
]
