import type { Messages } from '@carillon/core/unstable'
import type { Plan } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { changedKeys, cooldownFactor, Debounce, VersionedMap } from '@carillon/runtime/unstable'
import type { AddressHealth } from '../address-health.ts'
import type { AddressList } from '../addresses/address-list.ts'
import type { AddressSource } from '../addresses/address-source.ts'
import type { SpeakerNode } from '../node/open-node.ts'
import { type AddressEvent, Ownership } from '../ownership.ts'
import type { VipSpeakerEvents } from '../vip-speaker.ts'
import type { AddressState } from './address-state.ts'
import { AddressStates } from './address-states.ts'
import { FailedAnnouncements } from './failed-announcements.ts'
import { localOutcomeReader, type Outcome, sameOutcome } from './outcome.ts'
import { OutcomeExchange } from './outcome-exchange.ts'

export interface ObserverParts {
  readonly node: SpeakerNode
  readonly clock: Clock
  /** Absent if the program has its own `source`. */
  readonly plain: { readonly list: AddressList; readonly source: AddressSource } | undefined
  readonly health: AddressHealth
  /** The names of the program's announcers. */
  readonly announcers: ReadonlySet<string>
  readonly failOverAfterMs: number | undefined
  readonly messages: Messages
}

interface ObserverCallbacks {
  readonly emit: (name: keyof VipSpeakerEvents, event: object) => void
  /** See `AddressList.adopt`. */
  readonly adopt: (userOf: (address: string) => string | undefined) => void
}

/** Announcers report one address at a time, so their reports are collected for at least this long. */
const collectMs = 10

/** Turns the plans, the announcers and the peers' reports into the events and states that the program sees. */
export class Observer {
  readonly #parts: ObserverParts
  readonly #adopt: ObserverCallbacks['adopt']
  readonly #ownership: Ownership
  readonly #states: AddressStates
  readonly #exchange: OutcomeExchange | undefined
  readonly #failures: FailedAnnouncements | undefined
  readonly #updates: Debounce
  #plan: Plan | undefined
  /** The outcomes of this node. */
  #outcomes = VersionedMap.empty<Outcome>()
  /** The addresses for which the announcers must be read again. */
  readonly #unread = new Set<string>()
  #delayMs = collectMs
  #isStale = false
  #isStopped = false

  constructor(parts: ObserverParts, { emit, adopt }: ObserverCallbacks) {
    const { clock, plain, health, failOverAfterMs, messages } = parts
    const { speaker, cluster } = parts.node
    this.#parts = parts
    this.#adopt = adopt
    this.#updates = new Debounce(clock, () => this.#update())
    this.#ownership = new Ownership(emit)
    this.#exchange =
      cluster &&
      new OutcomeExchange(speaker.node, cluster, clock, addresses => {
        this.#states.invalidate(addresses)
        this.invalidate()
      })
    this.#failures =
      failOverAfterMs === undefined
        ? undefined
        : new FailedAnnouncements(clock, failOverAfterMs, causes => health.setFailed(causes))
    this.#states = new AddressStates({
      speaker,
      plain,
      messages,
      outcomesOf: node => this.#exchange?.outcomesOf(node),
      changed: state => emit('stateChanged', state),
    })
    speaker.events.on('plan:changed', plan => {
      this.#setPlan(plan)
      this.invalidate()
    })
    speaker.events.on('announcements:changed', addresses => {
      for (const address of addresses ?? this.#plan?.addresses.keys() ?? []) this.#unread.add(address)
      this.invalidate()
    })
    speaker.events.on('faults:changed', this.invalidate)
    speaker.events.on('addresses:contested', addresses => this.#ownership.repeat(addresses))
  }

  get held(): readonly AddressEvent[] {
    return this.#ownership.held
  }

  get states(): ReadonlyMap<string, AddressState> {
    if (this.#isStale) this.#updates.now()
    return this.#states.byKey
  }

  /** Call when a state may have changed. */
  readonly invalidate = (): void => {
    if (this.#isStale || this.#isStopped) return
    this.#isStale = true
    this.#updates.within(this.#delayMs)
  }

  #setPlan(plan: Plan): void {
    const before = this.#plan
    this.#plan = plan
    this.#ownership.setPlan(plan)
    // Which routes count for an address, and under which key, follows from the plan.
    const mayBeAnnounced = (address: string): boolean =>
      this.#outcomes.has(address) || plan.addresses.get(address)?.node === undefined
    for (const address of changedKeys(before?.addresses, plan.addresses))
      if (mayBeAnnounced(address)) this.#unread.add(address)
    this.#readAnnouncers()
  }

  #readAnnouncers(): void {
    if (this.#unread.size === 0) return
    const read = localOutcomeReader(this.#parts.node.speaker, this.#parts.announcers)
    const held = new Map<string, readonly string[]>()
    const changes = new Map<string, Outcome | undefined>()
    for (const address of this.#unread) {
      const { outcome, keys } = read(address)
      held.set(address, keys)
      if (!sameOutcome(outcome, this.#outcomes.get(address))) changes.set(address, outcome)
    }
    this.#unread.clear()
    this.#outcomes = this.#outcomes.with(changes)
    this.#states.invalidate(changes.keys())
    this.#ownership.updateHeld(held)
    if (!this.#isStopped) this.#failures?.update(this.#outcomes)
  }

  #update(): void {
    const { clock, plain } = this.#parts
    const startedAt = clock.now()
    if (this.#exchange) this.#adopt(this.#exchange.userOf)
    this.#isStale = false
    this.#readAnnouncers()
    this.#exchange?.publish(this.#outcomes, plain?.list.contested)
    this.#states.update()
    this.#delayMs = Math.max(collectMs, cooldownFactor * (clock.now() - startedAt))
  }

  /** Forgets all states, because a node that leaves no longer follows the cluster. */
  stop(): void {
    this.#isStopped = true
    this.#isStale = false
    this.#updates.cancel()
    this.#exchange?.[Symbol.dispose]()
    this.#failures?.[Symbol.dispose]()
    this.#states.byKey.clear()
  }

  /** Reports every address as released, after the speaker has closed. */
  releaseAll(): void {
    this.#ownership.releaseAll()
  }
}
