import { changedKeys, sameList, withItems } from '@carillon/runtime/unstable'
import type { StandbyAddress } from '../../announcer.ts'
import type { NodeFacts } from '../cluster.ts'
import type { PlanState } from '../plan.ts'
import { heldBy } from '../record.ts'
import { type AddressPlan, optionsFor } from './address-plan.ts'
import { canHold, type Election, electionFor } from './elect-owner.ts'
import { layer2Interfaces } from './intent.ts'
import { type PreferredOwners, preferredWinner } from './preferred-owner.ts'

type State = Pick<PlanState, 'addresses' | 'records' | 'claimants'>

/** The election that has decided the owner of an address. */
export function decidingElection(
  { records }: State,
  { address, decidedBy = '' }: AddressPlan,
): Election | undefined {
  const record = records.get(decidedBy)
  return record && electionFor(address, record.elections, record.assignment)
}

/** Whether the address of an election fails over to `node` if `owner` fails, and no new plan is needed to know that. */
function isStandby(
  node: NodeFacts,
  owner: string,
  election: Election,
  claimants: PreferredOwners | undefined,
): boolean {
  const { group, address } = election
  if (!group.electorate.has(node.name, owner) || !canHold(election, node.name)) return false
  if (group.needsReplan(node)) return false
  const afterFailure = claimants?.without ? claimants.without(owner) : claimants
  // Spreading precomputes failovers only up to a limit.
  if (claimants && !afterFailure) return false
  const preferred = afterFailure?.get(address)
  const nextOwner = preferred && preferredWinner(preferred, group.electorate, owner)
  if (nextOwner) return nextOwner.node === node.name
  // If the owner is sticky or has a divergent config, the elected node is not the owner, and is next in line.
  if (election.node !== owner) return election.node === node.name
  return group.isNext(node.name, address, owner)
}

/** Computes the addresses that fail over to a node if their owner fails, sorted. Unchanged lists and entries keep their identity. */
export class StandbyAddresses {
  #last: { readonly state: State; readonly node: NodeFacts; readonly candidatesVersion: number } | undefined
  #list: readonly StandbyAddress[] = []

  /** @param candidatesVersion changes whenever the candidates of any election do */
  update(state: State, node: NodeFacts, candidatesVersion: number): readonly StandbyAddress[] {
    const stale = this.#staleAddresses(state, node, candidatesVersion)
    this.#last = { state, node, candidatesVersion }
    this.#list = withItems(
      this.#list,
      ({ advertisement }) => advertisement.address,
      stale,
      (address, before) => {
        const planned = state.addresses.get(address)
        return planned && standbyAddress(state, planned, node, before)
      },
    )
    return this.#list
  }

  #staleAddresses(state: State, node: NodeFacts, candidatesVersion: number): ReadonlySet<string> {
    const last = this.#last
    const stale = new Set(changedKeys(last?.state.addresses, state.addresses))
    const isComparable =
      last?.node === node &&
      last.candidatesVersion === candidatesVersion &&
      last.state.claimants === state.claimants
    if (!isComparable) {
      for (const address of state.addresses.keys()) stale.add(address)
      return stale
    }
    // A Service may get other candidates and keep its owner.
    for (const key of changedKeys(last.state.records, state.records))
      for (const address of heldBy(state.records.get(key))) stale.add(address)
    return stale
  }
}

function standbyAddress(
  state: State,
  planned: AddressPlan,
  node: NodeFacts,
  before: StandbyAddress | undefined,
): StandbyAddress | undefined {
  const { address, services, node: owner } = planned
  if (owner === undefined || owner === node.name) return undefined
  const election = decidingElection(state, planned)
  if (!election || !isStandby(node, owner, election, state.claimants)) return undefined
  const intents = services.map(key => state.records.get(key)?.layer2).filter(intent => intent !== undefined)
  const options = optionsFor(layer2Interfaces(intents, node))
  const known = before?.advertisement
  if (before?.after === owner && known?.options === options && sameList(known.services, services))
    return before
  return { after: owner, advertisement: { address, services, options } }
}
