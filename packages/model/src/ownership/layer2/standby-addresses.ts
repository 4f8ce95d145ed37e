import { changedKeys, sameList, withItems } from '@carillon/runtime/unstable'
import type { StandbyAddress } from '../../announcer.ts'
import type { NodeFacts } from '../cluster.ts'
import type { PlanState } from '../plan.ts'
import { heldBy } from '../record.ts'
import { type AddressPlan, optionsFor } from './address-plan.ts'
import { type Election, electionFor, electSuccessor } from './elect-owner.ts'
import { isWinner } from './hash-winner.ts'
import { layer2Interfaces } from './intent.ts'

type State = Pick<PlanState, 'addresses' | 'records' | 'claimants' | 'rivals'>

/** The election that has decided the owner of an address. */
export function decidingElection(
  { records }: State,
  { address, decidedBy = '' }: AddressPlan,
): Election | undefined {
  const record = records.get(decidedBy)
  return record && electionFor(address, record.elections, record.assignment)
}

/** Whether an address fails over to `node` if `owner` fails, and no new plan is needed to know that. */
function isStandby(state: State, planned: AddressPlan, node: NodeFacts, owner: string): boolean {
  const election = decidingElection(state, planned)
  if (!election?.group.electorate.has(node.name, owner) || election.group.needsReplan(node)) return false
  // Spreading precomputes failovers only up to a limit, and a standby must not act on an estimate.
  if (state.claimants?.without && !state.claimants.without(owner)) return false

  const successor = electSuccessor(planned.address, election, owner, state)
  return successor !== undefined && isWinner(node.name, successor)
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
      last.state.claimants === state.claimants &&
      last.state.rivals === state.rivals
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
  if (!isStandby(state, planned, node, owner)) return undefined
  const intents = services.map(key => state.records.get(key)?.layer2).filter(intent => intent !== undefined)
  const options = optionsFor(layer2Interfaces(intents, node))
  const known = before?.advertisement
  if (before?.after === owner && known?.options === options && sameList(known.services, services))
    return before
  return { after: owner, advertisement: { address, services, options } }
}
