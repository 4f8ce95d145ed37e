import type { AddressFault, Speaker, VipVerdict } from '@carillon/core'
import { type Outcome, severity, worstVerdict } from '@carillon/core/unstable'
import type { Plan } from '@carillon/model'
import { changedKeys, sameList } from '@carillon/runtime/unstable'
import type { AddressList } from '../addresses/address-list.ts'
import type { AddressSource } from '../addresses/address-source.ts'
import {
  type AddressState,
  type Condition,
  conditionOf,
  electing,
  failed,
  type Observations,
} from './address-state.ts'
import type { EntryEdits } from './entry-edits.ts'

interface AddressStatesContext extends Pick<Observations, 'outcomeOf' | 'messages'> {
  readonly speaker: Speaker
  /** Absent if the keys are the Services of the program's `source`. */
  readonly plain: { readonly list: AddressList; readonly source: AddressSource } | undefined
  readonly edits: EntryEdits
  readonly changed: (state: AddressState) => void
}

/** What the states were derived from, besides the outcomes. */
interface Inputs {
  readonly plan: Plan | undefined
  readonly entries: AddressList['entries'] | undefined
  readonly errors: AddressList['errors'] | undefined
  readonly faults: Observations['faults']
  readonly verdicts: Speaker['verdicts']
}

const unconfirmed: Outcome = { state: 'pending', message: 'may not have applied the edited entry yet' }

const probedFaults: readonly AddressFault['code'][] = ['conflict', 'silent', 'misdirected']

/** The verdict of a key whose addresses are in no plan. Returns `before` if that is equal. */
function withoutPlan(
  state: AddressState['state'],
  message: string,
  before: VipVerdict | undefined,
): VipVerdict {
  if (before?.message === message) return before
  if (state === 'failed')
    return { state: 'down', cause: 'noEligibleNode', message, advice: 'correct the entry', nodes: [] }
  return {
    state: 'unknown',
    cause: 'notReported',
    message,
    advice: 'ask another node if this lasts',
    nodes: [],
  }
}

/** The state of each key. A state keeps its identity until it changes, and is derived again only if one of its inputs has changed. */
export class AddressStates {
  readonly byKey: Map<string, AddressState> = new Map()
  readonly #context: AddressStatesContext
  #inputs: Inputs | undefined
  /** The addresses for which the outcome of some node has changed. */
  readonly #reported = new Set<string>()

  constructor(context: AddressStatesContext) {
    this.#context = context
  }

  /** Call when the outcomes of these addresses have changed, on any node. */
  invalidate(addresses: Iterable<string>): void {
    for (const address of addresses) this.#reported.add(address)
  }

  update(): void {
    const { speaker, plain, outcomeOf, messages } = this.#context
    const { plan } = speaker
    const probed = speaker.faults
      .all()
      .filter(
        ({ code, node }) => probedFaults.includes(code) || (code === 'outdated' && node === speaker.node),
      )
    const faults = new Map(probed.map(fault => [fault.address, fault]))
    const inputs = {
      plan,
      faults,
      verdicts: speaker.verdicts,
      entries: plain?.list.entries,
      errors: plain?.list.errors,
    }
    const keys = this.#staleKeys(this.#inputs, inputs)
    this.#inputs = inputs
    this.#reported.clear()
    const observations = plan && { plan, outcomeOf, faults, messages }
    for (const key of keys) this.#update(key, observations)
  }

  #staleKeys(
    before: Inputs | undefined,
    { plan, entries, errors, faults, verdicts }: Inputs,
  ): ReadonlySet<string> {
    const { plain, edits } = this.#context
    const keys = new Set(plain && edits.update(plain.list))
    for (const key of errors ? changedKeys(before?.errors, errors) : []) keys.add(key)
    if (!plan) return keys
    for (const id of changedKeys(before?.plan?.services, plan.services))
      keys.add((plan.services.get(id) ?? before?.plan?.services.get(id))?.entryKey ?? id)
    // The owner of a shared address may change with another Service.
    const replanned = entries ? [] : changedKeys(before?.plan?.addresses, plan.addresses)
    const judged = changedKeys(before?.verdicts, verdicts)
    for (const addresses of [this.#reported, changedKeys(before?.faults, faults), judged, replanned])
      for (const address of addresses) for (const key of this.#keysOf(address, plan)) keys.add(key)
    // The reason for a missing owner depends on all nodes.
    if (before?.plan?.nodes !== plan.nodes)
      for (const { key, owner, state } of this.byKey.values())
        if (owner === undefined || state === 'failed') keys.add(key)
    return keys
  }

  #keysOf(address: string, plan: Plan): readonly string[] {
    const { plain } = this.#context
    if (!plain) return plan.addresses.get(address)?.services ?? []
    const key = plain.list.keyOf(address)
    return key === undefined ? [] : [key]
  }

  #update(key: string, observations: Observations | undefined): void {
    const { plain } = this.#context
    const service = plain ? undefined : observations?.plan.services.get(key)
    const { addresses } =
      plain?.list.entries.get(key) ?? (service?.state === 'ignored' ? undefined : service) ?? {}
    const error = plain?.list.errors.get(key)
    if (error)
      this.#set(
        key,
        addresses ?? [],
        failed('Invalid', error.field ? `${error.field}: ${error.message}` : error.message),
      )
    else if (addresses)
      this.#set(key, addresses, observations ? this.#worstOf(key, addresses, observations) : electing)
    else this.byKey.delete(key)
  }

  #worstOf(key: string, addresses: readonly string[], observations: Observations): Condition {
    let worst: Condition | undefined
    for (const address of addresses) {
      const condition = this.#conditionOf(key, address, observations)
      if (!worst || severity[condition.state] > severity[worst.state]) worst = condition
    }
    return (
      worst ?? {
        ...electing,
        message: observations.plan.services.get(key)?.reason?.message ?? electing.message,
      }
    )
  }

  #conditionOf(key: string, address: string, observations: Observations): Condition {
    const { speaker, plain, edits } = this.#context
    if (plain && edits.isUnplanned(key, address, observations.plan)) return electing
    const id = plain?.source.idOf(address) ?? key
    if (!edits.isRollingOut(key)) return conditionOf(address, id, observations)
    const outcomeOf: Observations['outcomeOf'] = node => {
      const outcome = observations.outcomeOf(node, address)
      return node === speaker.node || outcome?.state !== 'announced' ? outcome : unconfirmed
    }
    return conditionOf(address, id, { ...observations, outcomeOf })
  }

  #set(key: string, addresses: readonly string[], { state, reason, message }: Condition): void {
    const { speaker, changed } = this.#context
    const before = this.byKey.get(key)
    let owner: string | undefined
    for (const address of addresses) owner ??= speaker.plan?.addresses.get(address)?.node
    const verdict =
      worstVerdict(addresses.map(address => this.#inputs?.verdicts.get(address))) ??
      withoutPlan(state, message, before?.verdict)
    if (
      before?.verdict === verdict &&
      before.reason === reason &&
      before.message === message &&
      before.owner === owner &&
      sameList(before.addresses, addresses)
    )
      return
    const next = { key, addresses, state, owner, reason, message, verdict }
    this.byKey.set(key, next)
    changed(next)
  }
}
