import { handoversBySpeaker, type LocalOutcome, type Messages } from '@carillon/core/unstable'
import type { Clock } from '@carillon/runtime'
import { changedKeys, coalesce, cooldownFactor, Debounce } from '@carillon/runtime/unstable'
import type { AddressHealth } from '../address-health.ts'
import type { AddressList } from '../addresses/address-list.ts'
import type { AddressSource } from '../addresses/address-source.ts'
import type { SpeakerNode } from '../node/open-node.ts'
import { type AddressEvent, Ownership } from '../ownership.ts'
import type { VipSpeakerEvents } from '../vip-speaker.ts'
import type { AddressState } from './address-state.ts'
import { AddressStates } from './address-states.ts'
import { EntryEdits } from './entry-edits.ts'
import { FailedAnnouncements } from './failed-announcements.ts'

export interface ObserverParts {
  readonly node: SpeakerNode
  readonly clock: Clock
  /** Absent if the program has its own `source`. */
  readonly plain: { readonly list: AddressList; readonly source: AddressSource } | undefined
  readonly health: AddressHealth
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
  readonly #edits: EntryEdits
  readonly #failures: FailedAnnouncements | undefined
  readonly #updates: Debounce
  /** The outcomes of this node, as last read. */
  #outcomes: ReadonlyMap<string, LocalOutcome> | undefined
  #delayMs = collectMs
  #isStale = false
  #isStopped = false

  constructor(parts: ObserverParts, { emit, adopt }: ObserverCallbacks) {
    const { clock, plain, health, failOverAfterMs, messages } = parts
    const { speaker } = parts.node
    this.#parts = parts
    this.#adopt = adopt
    this.#updates = new Debounce(clock, () => this.#update())
    const handovers = handoversBySpeaker.get(speaker)
    const isHandedOver = (address: string): boolean => handovers?.areSlow === true && handovers.has(address)
    this.#ownership = new Ownership((name, event) => {
      // The listeners may write the owner into an external system. That claim ends at once, as far as this node can know.
      if (name === 'acquired') speaker.claims.begin(event.address)()
      emit(name, event)
    }, isHandedOver)
    this.#failures =
      failOverAfterMs === undefined
        ? undefined
        : new FailedAnnouncements(clock, failOverAfterMs, causes => health.setFailed(causes))
    this.#edits = new EntryEdits(clock, health, this.invalidate)
    this.#states = new AddressStates({
      edits: this.#edits,
      speaker,
      plain,
      messages,
      outcomeOf: (node, address) => speaker.outcomes.of(node, address),
      changed: state => emit('stateChanged', state),
    })
    speaker.events.on('plan:changed', plan => {
      this.#ownership.setPlan(plan)
      this.#readAnnouncers()
      this.invalidate()
    })
    // `acquired` waits for the network thread, but not for the states.
    speaker.events.on(
      'announcements:changed',
      coalesce(() => {
        if (!this.#isStopped) this.#readAnnouncers()
      }),
    )
    speaker.events.on('outcomes:changed', addresses => {
      this.#states.invalidate(addresses)
      this.invalidate()
    })
    handovers?.events.on('updated', ended => this.#ownership.endHandovers(ended, handovers.returned(ended)))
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

  #readAnnouncers(): void {
    const { own } = this.#parts.node.speaker.outcomes
    const changed = changedKeys(this.#outcomes, own)
    this.#outcomes = own
    if (changed.size === 0) return
    this.#ownership.updateHeld(
      new Map(Array.from(changed, address => [address, own.get(address)?.keys ?? []])),
    )
    if (!this.#isStopped) this.#failures?.update(own)
  }

  #update(): void {
    const { clock, plain } = this.#parts
    const startedAt = clock.now()
    const { outcomes } = this.#parts.node.speaker
    this.#adopt(outcomes.userOf)
    this.#isStale = false
    this.#readAnnouncers()
    if (plain) outcomes.setContested(plain.list.contested)
    this.#states.update()
    this.#delayMs = Math.max(collectMs, cooldownFactor * (clock.now() - startedAt))
  }

  /** Forgets all states, because a node that leaves no longer follows the cluster. */
  stop(): void {
    this.#isStopped = true
    this.#isStale = false
    this.#updates.cancel()
    this.#edits[Symbol.dispose]()
    this.#failures?.[Symbol.dispose]()
    this.#states.byKey.clear()
  }

  /** Reports every address as released, after the speaker has closed. */
  releaseAll(): void {
    this.#ownership.releaseAll()
  }
}
