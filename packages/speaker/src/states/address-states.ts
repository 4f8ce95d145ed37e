import type { Speaker } from '@carillon/core'
import { sameList } from '@carillon/runtime/unstable'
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
import { severity } from './outcome.ts'

interface AddressStatesContext extends Pick<Observations, 'outcomesOf'> {
  readonly speaker: Speaker
  /** Absent if the keys are the Services of the program's `source`. */
  readonly plain: { readonly list: AddressList; readonly source: AddressSource } | undefined
  readonly reword: (text: string) => string
  readonly changed: (state: AddressState) => void
}

const probedFaults: readonly string[] = ['conflict', 'silent', 'misdirected']

/** The state of each key. A state keeps its identity until it changes. */
export class AddressStates {
  readonly byKey: Map<string, AddressState> = new Map()
  readonly #context: AddressStatesContext

  constructor(context: AddressStatesContext) {
    this.#context = context
  }

  update(): void {
    const { speaker, plain, outcomesOf } = this.#context
    const { plan } = speaker
    const probed = speaker.faults.all().filter(({ code }) => probedFaults.includes(code))
    const observations = plan && {
      plan,
      outcomesOf,
      faults: new Map(probed.map(fault => [fault.address, fault])),
    }
    const keys: ReadonlyMap<string, Pick<AddressState, 'key' | 'addresses'>> = plain?.list.entries ??
    new Map([...(plan?.services ?? [])].filter(([, { state }]) => state !== 'ignored'))
    const errors = plain?.list.errors
    for (const { key, addresses } of keys.values())
      if (!errors?.has(key))
        this.#set(key, addresses, observations ? this.#worstOf(key, addresses, observations) : electing)
    for (const [key, { field, message }] of errors ?? [])
      this.#set(
        key,
        keys.get(key)?.addresses ?? [],
        failed('Invalid', field ? `${field}: ${message}` : message),
      )
    if (this.byKey.size > keys.size)
      for (const key of this.byKey.keys()) if (!keys.has(key) && !errors?.has(key)) this.byKey.delete(key)
  }

  #worstOf(key: string, addresses: readonly string[], observations: Observations): Condition {
    const { plain, reword } = this.#context
    let worst: Condition | undefined
    for (const address of addresses) {
      const condition = conditionOf(address, plain?.source.serviceOf(address) ?? key, observations)
      if (!worst || severity[condition.state] > severity[worst.state]) worst = condition
    }
    if (worst?.state === 'failed') return { ...worst, message: reword(worst.message) }
    return (
      worst ?? {
        ...electing,
        message: observations.plan.services.get(key)?.reason?.message ?? electing.message,
      }
    )
  }

  #set(key: string, addresses: readonly string[], { state, reason, message }: Condition): void {
    const { speaker, changed } = this.#context
    const before = this.byKey.get(key)
    let owner: string | undefined
    for (const address of addresses) owner ??= speaker.plan?.addresses.get(address)?.node
    if (
      before?.reason === reason &&
      before.message === message &&
      before.owner === owner &&
      sameList(before.addresses, addresses)
    )
      return
    const next = { key, addresses, state, owner, reason, message }
    this.byKey.set(key, next)
    changed(next)
  }
}
