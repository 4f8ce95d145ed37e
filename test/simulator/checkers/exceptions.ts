import type { Cluster, ClusterNode } from '../cluster.ts'
import { type Fault, nameOf } from '../scenario.ts'
import type { Situation } from './situation.ts'

/** A situation that no node can tell apart from another one. docs/failover.md explains each. */
interface Exception {
  /** The invariants that may be violated while it lasts. */
  readonly during?: readonly string[]
  /** The invariants whose violation may begin during the situation or as it ends, and may outlast it. */
  readonly after?: readonly string[]
  applies(situation: Situation, cluster: Cluster): boolean
}

const moves = ['bystander', 'preempted']
const outages = ['unowned', 'staleCache']

const isCutOff = ({ name }: ClusterNode, { node, other = node }: Fault): boolean =>
  name === nameOf(node) || name === nameOf(other)

/** A partition has ended, but the nodes that it cut off have no contact with the other side, which would make them announce. */
const healsUnnoticed = (situation: Situation, fault: Fault): boolean =>
  fault.kind === 'partition' &&
  !situation.faults.includes(fault) &&
  !situation.alive.some(
    a => isCutOff(a, fault) && situation.alive.some(b => !isCutOff(b, fault) && situation.gossips(a, b)),
  )

/** Two nodes reach the client, but neither each other nor a common peer. */
function hasHiddenNode(situation: Situation): boolean {
  const { reachable } = situation.from('lan')
  const peers = situation.alive.filter(node => reachable.includes(node) && !node.isWitness)
  const isRelayed = (a: ClusterNode, b: ClusterNode): boolean =>
    peers.some(relay => situation.gossips(a, relay) && situation.gossips(relay, b))
  return peers.some(a => peers.some(b => !situation.connects(a, b) && !isRelayed(a, b)))
}

/** A node needs this long to notice its isolation, and to verify its link. */
const verifyMs = 400

/** The clients' side of a partition is not the larger one, and has no single node that alone can verify its link. */
function isAmbiguous(situation: Situation, fault: Fault, nodes: number): boolean {
  const { reachable, isolated } = situation.from('lan')
  const side = situation.alive.filter(node => reachable.includes(node) && node.phase === 'ready')
  // A node without gossip does not count towards the size of its side.
  const near = side.filter(node => !isolated.includes(node)).length || side.length
  // A node whose last peer has left is not isolated, and verifies nothing.
  const hasLeft = situation.faults.some(
    ({ kind, node }) => kind === 'stop' && node !== fault.node && node !== fault.other,
  )
  const verifies = near <= 1 && fault.ms >= verifyMs && !hasLeft
  return (
    fault.kind === 'partition' &&
    (isolated.some(node => isCutOff(node, fault)) || (!verifies && 2 * near <= nodes))
  )
}

/** The clients' side loses its majority as a partition heals, before its nodes have met the other side. */
function losesMajority(situation: Situation, fault: Fault, nodes: number): boolean {
  const near = situation.alive.filter(node => !isCutOff(node, fault)).length
  return fault.kind === 'partition' && near > 1 && near < nodes - 2 && 2 * near <= nodes
}

/** A node receives nothing, and its announcement reaches the client but not a peer. */
const announcesUnseen = ({ faults }: Situation, { kind, node }: Fault, nodes: number): boolean =>
  kind === 'dropInbound' &&
  faults.some(
    cut => (cut.kind === 'cutOneWay' && cut.node === node) || (cut.kind === 'cutPath' && nodes === 2),
  )

/** After a `stop`, a node needs this long to drain its routes and to join again. */
const restartMs = 2000

/** Neither node of a pair receives. One cannot notice that, because its outage began while it was the last member. */
function lastMemberIsCutOff({ faults }: Situation, stop: Fault): boolean {
  const deaf = faults.filter(({ kind }) => kind === 'dropInbound' || kind === 'isolate')
  return (
    stop.kind === 'stop' &&
    deaf.some(({ node }) => node === stop.node) &&
    deaf.some(({ node, at }) => node !== stop.node && at > stop.at && at < stop.at + stop.ms + restartMs)
  )
}

/** At this loss rate, all link checks of five seconds are lost in one of 200 cases, and three probes in one of four. */
const isHeavyLoss = ({ kind, level = 0 }: Fault): boolean => kind === 'loss' && level >= 0.4

/** The only eligible node is isolated, and may receive no reply from its neighbours. */
function losesLinkChecks(situation: Situation, fault: Fault): boolean {
  const { eligible, isolated } = situation.from('lan')
  return (
    isHeavyLoss(fault) &&
    eligible.length === 1 &&
    eligible.every(last => last.name === nameOf(fault.node) && isolated.includes(last))
  )
}

export const exceptions: Readonly<Record<string, Exception>> = {
  quietSegment: {
    during: outages,
    after: moves,
    applies: (situation, { scenario }) =>
      (!scenario.gateway && situation.from('lan').isolated.length > 0) ||
      situation.faults.some(fault => losesLinkChecks(situation, fault)),
  },
  unnoticedOutage: {
    after: ['staleCache', 'neverConverges'],
    applies: (situation, { scenario }) =>
      (scenario.nodes === 2 && scenario.faults.some(fault => lastMemberIsCutOff(situation, fault))) ||
      situation.recent.some(fault => healsUnnoticed(situation, fault)) ||
      situation.faults.some(fault => announcesUnseen(situation, fault, scenario.nodes)) ||
      (situation.has('loss') &&
        situation.from('lan').isolated.some(node => situation.from('lan').reachable.includes(node))) ||
      (situation.has('stop') &&
        situation.running.length === 1 &&
        situation.from('lan').eligible.length === 0),
  },
  ambiguousPartition: {
    after: moves,
    applies: (situation, { scenario }) =>
      scenario.sticky
        ? situation.faults.some(fault => isAmbiguous(situation, fault, scenario.nodes)) ||
          situation.recent.some(fault => losesMajority(situation, fault, scenario.nodes))
        : situation.faults.some(
            fault =>
              ((scenario.holdDownMs && fault.ms < verifyMs) ||
                (scenario.profile && situation.from('lan').isolated.length === situation.running.length)) &&
              isAmbiguous(situation, fault, scenario.nodes),
          ),
  },
  hiddenOwner: {
    during: ['flapping', 'flappingUnderLoss'],
    after: ['staleCache', 'neverConverges', 'groupSplit', ...moves],
    applies: hasHiddenNode,
  },
  lostProbes: {
    during: ['flappingUnderLoss'],
    after: moves,
    applies: (situation, { scenario }) =>
      (situation.isNoisy && situation.faults.length > 1) ||
      (scenario.nodes === 2 && situation.faults.some(isHeavyLoss)) ||
      (situation.has('delay') && scenario.nodes === 2 && !scenario.gateway),
  },
  lastWriterDown: {
    during: ['lastHook', 'lastEvent', 'lastClaim'],
    applies: ({ alive }, { nodes }) => alive.length < nodes.length,
  },
  lastMember: {
    after: ['notSilent'],
    applies: (situation, cluster) =>
      situation.has('stop') &&
      (!situation.running.some(a => situation.running.some(b => a !== b && situation.gossips(a, b))) ||
        situation.faults.some(
          ({ kind, node }) =>
            kind === 'stop' &&
            situation.from('lan').isolated.some(last => situation.gossips(last, cluster.node(nameOf(node)))),
        )),
  },
  // The assumptions of the guarantees.
  blockedThread: {
    during: [...outages, 'flapping', 'flappingUnderLoss', 'heldVsWire', 'notSilent'],
    after: moves,
    // A blocked thread alone must be harmless.
    applies: situation =>
      (situation.has('blockMainThread') || situation.has('blockNetworkThread')) &&
      situation.recent.length > 1,
  },
  linkWithoutGossip: {
    after: [...outages, 'neverConverges', 'groupSplit', ...moves],
    // A hold-down outranks the loss of one link.
    applies: ({ faults }, { scenario }) =>
      faults.some(({ kind, segment }) => segment === 'wan' && (kind !== 'unplug' || scenario.holdDownMs)),
  },
}
