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

export const exceptions: Readonly<Record<string, Exception>> = {
  quietSegment: {
    during: outages,
    after: moves,
    applies: (situation, { scenario }) => !scenario.gateway && situation.from('lan').isolated.length > 0,
  },
  unnoticedOutage: {
    after: ['staleCache', 'neverConverges'],
    // The nodes that remain have lost the client, but no peer.
    applies: situation =>
      situation.recent.some(
        fault =>
          fault.kind === 'partition' &&
          !situation.faults.includes(fault) &&
          !situation.alive.some(
            a =>
              isCutOff(a, fault) && situation.alive.some(b => !isCutOff(b, fault) && situation.gossips(a, b)),
          ),
      ) ||
      (situation.has('stop') &&
        situation.running.length === 1 &&
        situation.from('lan').eligible.length === 0),
  },
  hiddenOwner: {
    during: ['flapping', 'flappingUnderLoss'],
    after: ['staleCache', 'neverConverges', 'groupSplit', ...moves],
    applies(situation) {
      const { reachable } = situation.from('lan')
      const peers = situation.alive.filter(node => reachable.includes(node) && !node.isWitness)
      const isRelayed = (a: ClusterNode, b: ClusterNode): boolean =>
        peers.some(relay => situation.gossips(a, relay) && situation.gossips(relay, b))
      return peers.some(a => peers.some(b => !situation.connects(a, b) && !isRelayed(a, b)))
    },
  },
  ambiguousPartition: {
    after: moves,
    applies(situation, { scenario }) {
      const { reachable } = situation.from('lan')
      const near = situation.alive.filter(node => reachable.includes(node)).length
      return situation.faults.some(fault => {
        const far = situation.alive.filter(node => isCutOff(node, fault)).length
        // A single node takes the other host on its side for a sign that it reaches the clients.
        return (
          scenario.sticky &&
          fault.kind === 'partition' &&
          (far === 1 || (near > 1 && 2 * near <= scenario.nodes))
        )
      })
    },
  },
  blockedThread: {
    during: [...outages, 'flapping', 'flappingUnderLoss', 'heldVsWire'],
    after: moves,
    // A blocked thread alone must be harmless.
    applies: (situation, { scenario }) =>
      (situation.has('blockMainThread') || situation.has('blockNetworkThread')) && scenario.faults.length > 1,
  },
  linkWithoutGossip: {
    after: [...outages, 'neverConverges', 'groupSplit', ...moves],
    // A hold-down outranks the loss of one link.
    applies: ({ faults }, { scenario }) =>
      faults.some(({ kind, segment }) => segment === 'wan' && (kind !== 'unplug' || scenario.holdDownMs)),
  },
  lostProbes: {
    during: ['flappingUnderLoss'],
    after: moves,
    applies: ({ isNoisy, faults }) => isNoisy && faults.length > 1,
  },
  lastWriterDown: {
    during: ['lastHook', 'lastEvent', 'lastClaim'],
    applies: ({ alive }, { nodes }) => alive.length < nodes.length,
  },
}
