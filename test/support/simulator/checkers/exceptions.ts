import type { Cluster, ClusterNode } from '../cluster.ts'
import { type Fault, nameOf, type Scenario } from '../scenario.ts'
import type { Situation } from './situation.ts'

/** A situation that is ambiguous for every node. An exception of docs/reference/guarantees.md consists of one or more cases. */
export interface Case {
  /** The exception. */
  readonly name: string
  /** The invariants that may be violated while it lasts. */
  readonly during?: readonly string[]
  /** The invariants whose violation may begin during the situation or as it ends, and may outlast it. */
  readonly after?: readonly string[]
  /** How long a violation may last after the last start or end of a fault. */
  readonly limitMs?: number
  applies(situation: Situation, cluster: Cluster): boolean
}

const moves = ['bystander', 'preempted', 'holdDown']
const outages = ['unowned', 'staleCache']

const isCutOff = ({ name }: ClusterNode, { node, other = node }: Fault): boolean =>
  name === nameOf(node) || name === nameOf(other)

/** A partition has ended, but the nodes that it cut off have no contact with the other side, which would make them announce. */
const healsUnnoticed = (situation: Situation, fault: Fault): boolean =>
  !situation.faults.includes(fault) &&
  (fault.kind === 'cutClients' ||
    (fault.kind === 'partition' &&
      !situation.alive.some(
        a => isCutOff(a, fault) && situation.alive.some(b => !isCutOff(b, fault) && situation.gossips(a, b)),
      )))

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

const knowsGateway = ({ gateway, defaultRoute }: Scenario): boolean =>
  gateway === true || defaultRoute === true

/** The faults during which a node's frames are lost although it has a carrier. */
const mutingFaults: readonly Fault['kind'][] = ['dropOutbound', 'isolate', 'blockedPort']

/**
 * The owner in a pair has failed while the standby could not send, so the standby's single announcement was lost.
 * The standby can send again, but receives no frame that would show it.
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

/** The faults that the nodes must react to. */
const failuresOf = ({ recent }: Situation): readonly Fault[] =>
  recent.filter(({ kind }) => kind !== 'edit' && kind !== 'overload')

/** The nodes on the other side need this long to notice a partition, and that their gateway is silent. */
const gatewayCheckMs = 1500

const gatewayDecides = ({ defaultRoute, profile }: Scenario, { ms }: Fault): boolean =>
  defaultRoute === true && profile === undefined && ms >= gatewayCheckMs

const plainFailures: readonly Fault['kind'][] = ['crash', 'kill', 'freeze', 'unplug', 'isolate']

/** A single node has failed, and the network thread of a standby takes over without its main thread. */
function needsNoMainThread(situation: Situation, { syncGroup, silent }: Scenario): boolean {
  const [first, second, third] = failuresOf(situation)
  const [blocked, failure] = first?.kind === 'blockMainThread' ? [first, second] : [second, first]
  if (syncGroup || silent || third || !failure) return false
  return (
    blocked?.kind === 'blockMainThread' &&
    blocked.node !== failure.node &&
    plainFailures.includes(failure.kind) &&
    failure.segment === undefined &&
    situation.faults.includes(failure)
  )
}

const isThreadBlocked = (situation: Situation): boolean =>
  (situation.has('blockMainThread') || situation.has('blockNetworkThread')) && situation.recent.length > 1

const dropsFramesWithoutGossip = ({ faults }: Situation): boolean =>
  faults.some(({ kind, segment }) => segment === 'wan' && kind !== 'unplug')

/** Until a node has noticed the outage, the verdicts cannot show it either. */
const linkOutages = [...outages, 'neverConverges', 'groupSplit', 'deadButServing']

export const cases: readonly Case[] = [
  {
    name: 'quietSegment',
    during: outages,
    after: moves,
    // A healthy owner corrects the announcement of an isolated node, unless another fault or a partition prevents that.
    applies: (situation, { scenario }) =>
      !knowsGateway(scenario) &&
      situation.from('lan').isolated.length > 0 &&
      (failuresOf(situation).length > 1 || situation.has('partition')),
  },
  {
    name: 'quietSegment',
    after: moves,
    // The fault ends before the owner has received a frame, while the standby receives the owner's frames.
    applies: ({ faults }, { scenario }) =>
      !knowsGateway(scenario) &&
      scenario.nodes === 2 &&
      faults.some(({ kind, ms }) => kind === 'dropOutbound' && ms < verifyMs),
  },
  {
    name: 'quietSegment',
    during: outages,
    after: moves,
    applies: situation => situation.faults.some(fault => losesLinkChecks(situation, fault)),
  },
  {
    name: 'quietSegment',
    // Clients wait until they send a request. The standby must still hold the VIP.
    during: ['staleCache'],
    applies: (situation, { scenario }) => hasLostItsAnnouncement(situation, scenario),
  },
  {
    name: 'unnoticedOutage',
    after: ['staleCache', 'neverConverges'],
    applies: (situation, { scenario }) =>
      !knowsGateway(scenario) &&
      ((scenario.nodes === 2 && scenario.faults.some(fault => lastMemberIsCutOff(situation, fault))) ||
        situation.recent.some(fault => healsUnnoticed(situation, fault)) ||
        situation.faults.some(fault => announcesUnseen(situation, fault, scenario.nodes)) ||
        (situation.has('stop') &&
          situation.running.length === 1 &&
          situation.from('lan').eligible.length === 0)),
  },
  {
    name: 'unnoticedOutage',
    after: ['staleCache', 'neverConverges'],
    // The gateway replies, although the announcement of an isolated node may have been lost on its way to the owner.
    applies: situation =>
      situation.has('loss') &&
      situation.from('lan').isolated.some(node => situation.from('lan').reachable.includes(node)),
  },
  {
    name: 'ambiguousPartition',
    after: moves,
    applies(situation, { scenario }) {
      const isUndecided = (fault: Fault): boolean => !gatewayDecides(scenario, fault)
      return (
        scenario.sticky === true &&
        (situation.faults.some(
          fault => isUndecided(fault) && isAmbiguous(situation, fault, scenario.nodes),
        ) ||
          situation.recent.some(
            fault => isUndecided(fault) && losesMajority(situation, fault, scenario.nodes),
          ))
      )
    },
  },
  {
    name: 'ambiguousPartition',
    after: moves,
    applies: (situation, { scenario }) =>
      !scenario.sticky &&
      situation.faults.some(
        fault =>
          ((scenario.holdDownMs && fault.ms < verifyMs) ||
            (scenario.profile && situation.from('lan').isolated.length === situation.running.length)) &&
          isAmbiguous(situation, fault, scenario.nodes),
      ),
  },
  {
    name: 'ambiguousPartition',
    after: ['holdDown'],
    // Nodes that are cut off together learn only from their gateway that they were replaced.
    applies: ({ faults }, { scenario }) =>
      Boolean(scenario.holdDownMs) &&
      faults.some(fault => fault.kind === 'partition' && !gatewayDecides(scenario, fault)),
  },
  {
    name: 'hiddenOwner',
    during: ['flapping', 'flappingUnderLoss'],
    after: ['staleCache', 'neverConverges', 'groupSplit', ...moves],
    applies: hasHiddenNode,
  },
  {
    name: 'lostProbes',
    during: ['flappingUnderLoss'],
    after: moves,
    applies: (situation, { scenario }) =>
      (situation.isNoisy && situation.faults.length > 1) ||
      (scenario.nodes === 2 && situation.faults.some(isHeavyLoss)) ||
      (situation.has('delay') && scenario.nodes === 2 && !knowsGateway(scenario)),
  },
  {
    name: 'lastWriterDown',
    during: ['lastHook', 'lastEvent', 'lastClaim'],
    applies: ({ alive }, cluster) =>
      cluster.external.overwriters.some(name => !alive.includes(cluster.node(name))),
  },
  {
    name: 'lastMember',
    after: ['notSilent'],
    applies(situation, cluster) {
      const { silent, defaultRoute } = cluster.scenario
      const { reachable, isolated } = situation.from('lan')
      // A last member whose default gateway is silent knows that it is cut off.
      const unaware = isolated.filter(
        node => !defaultRoute || (reachable.includes(node) && situation.affects(node)),
      )
      if (!silent || unaware.length === 0 || !situation.has('stop')) return false
      return (
        isolated.length === situation.running.length ||
        situation.faults.some(
          ({ kind, node }) =>
            kind === 'stop' && unaware.some(last => situation.gossips(last, cluster.node(nameOf(node)))),
        )
      )
    },
  },
  // The assumptions of the guarantees. A blocked thread alone must be harmless.
  {
    name: 'blockedThread',
    during: ['flapping', 'flappingUnderLoss', 'heldVsWire', 'notSilent'],
    after: moves,
    applies: isThreadBlocked,
  },
  {
    name: 'blockedThread',
    during: outages,
    applies: (situation, { scenario }) =>
      isThreadBlocked(situation) && !needsNoMainThread(situation, scenario),
  },
  { name: 'linkWithoutGossip', after: moves, applies: dropsFramesWithoutGossip },
  { name: 'linkWithoutGossip', after: linkOutages, limitMs: 12_000, applies: dropsFramesWithoutGossip },
  {
    name: 'linkWithoutGossip',
    after: linkOutages,
    applies: (situation, { scenario }) => dropsFramesWithoutGossip(situation) && !knowsGateway(scenario),
  },
  {
    name: 'linkWithoutGossip',
    after: [...linkOutages, ...moves],
    limitMs: 12_000,
    // A hold-down outranks the loss of one link.
    applies: ({ faults }, { scenario }) =>
      Boolean(scenario.holdDownMs) && faults.some(({ segment }) => segment === 'wan'),
  },
]

export const exceptionNames: readonly string[] = [...new Set(cases.map(({ name }) => name))]
