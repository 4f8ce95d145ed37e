import type { AddressBytes, Clock, Logger } from '@carillon/runtime'
import { CarillonError, compareAddresses, formatAddress } from '@carillon/runtime'
import type { Machine } from '@carillon/runtime/unstable'
import { drive } from '@carillon/runtime/unstable'
import type { VrrpOptions } from './options.ts'
import { type RouterEvent, type RouterOutput, step, type VirtualRouter } from './virtual-router.ts'
import { linkLocalAddress, virtualRouterId } from './virtual-router-id.ts'
import type { ReceivedAdvertisement } from './wire/packet.ts'

/** This node's result in the cluster's election for an address. */
export type Election = Pick<VirtualRouter, 'priority' | 'elected' | 'standsBy'>

export interface AddressRouterContext {
  readonly clock: Clock
  readonly log: Logger
  readonly settings: Required<VrrpOptions>
  /** The source IP for advertisements. */
  readonly source: AddressBytes
  /** Sends an advertisement with this priority. */
  readonly send: (router: AddressRouter, priority: number) => void
  /** `isActive` or `error` has changed. */
  readonly changed: (router: AddressRouter) => void
}

/**
 * How long this router stays silent after the last advertisement of a conflicting router: long enough for
 * that router to restart, and at least four of its intervals.
 */
const conflictHoldMs = (intervalMs: number): number => Math.max(10_000, 4 * intervalMs)

/** The virtual router of one address on one interface. */
export class AddressRouter {
  readonly text: string
  readonly id: number
  /** The advertised addresses: the VIP, for IPv6 preceded by a link-local address. */
  readonly addresses: readonly AddressBytes[]
  readonly #address: AddressBytes
  readonly #context: AddressRouterContext
  #election: Election
  #machine: Machine<VirtualRouter, RouterEvent>
  #error: CarillonError | undefined
  #cancelRestart: (() => void) | undefined

  constructor(text: string, address: AddressBytes, election: Election, context: AddressRouterContext) {
    this.text = text
    this.id = virtualRouterId(address, context.settings.virtualRouterIds)
    this.addresses = address.length === 4 ? [address] : [linkLocalAddress(this.id), address]
    this.#address = address
    this.#context = context
    this.#election = election
    this.#machine = this.#start()
  }

  /** Whether this node is the active router for the address. */
  get isActive(): boolean {
    return this.#error === undefined && this.#machine.state.state === 'active'
  }

  /** The VRRP version in use. */
  get version(): 2 | 3 {
    return this.#machine.state.version
  }

  /** The conflict that keeps this router silent, if any. */
  get error(): CarillonError | undefined {
    return this.#error
  }

  #start(): Machine<VirtualRouter, RouterEvent> {
    const { clock, settings, source } = this.#context
    const { version, intervalMs, preempt } = settings
    const machine = drive<VirtualRouter, RouterEvent, RouterOutput>({
      initial: {
        state: 'initialize',
        version: source.length === 4 ? version : 3,
        ...this.#election,
        isFree: false,
        preempt,
        intervalMs,
        activeIntervalMs: undefined,
        activePriority: 0,
        source,
      },
      step,
      clock,
      output: output => {
        if (output.type === 'advertise') this.#context.send(this, output.priority)
        else this.#context.changed(this)
      },
    })
    // Assign before `startup`, whose outputs read `#machine`.
    this.#machine = machine
    machine.handle({ type: 'startup' })
    return machine
  }

  elect(election: Election): void {
    const { priority, elected, standsBy } = this.#election
    if (priority === election.priority && elected === election.elected && standsBy === election.standsBy)
      return
    this.#election = election
    this.#machine.handle({ type: 'election', ...election })
  }

  /**
   * Handles an advertisement with this router's ID.
   *
   * @param incompatibility why the sender ignores this router's advertisements, and so keeps the address
   * regardless; undefined for a compatible sender
   */
  receive(advertisement: ReceivedAdvertisement, incompatibility: string | undefined): void {
    const { addresses, isUnicast } = advertisement
    const last = addresses.at(-1) as AddressBytes
    if (addresses.some(listed => compareAddresses(listed, this.#address) === 0)) {
      if (incompatibility === undefined) this.#machine.handle({ type: 'advertisement', heard: advertisement })
      else this.#yieldToConflict(advertisement, 'ROUTERS_DIFFER', incompatibility)
    } else if (!isUnicast && virtualRouterId(last, this.#context.settings.virtualRouterIds) !== this.id) {
      // Carillon's own addresses may share an ID. A unicast router is no conflict, because it ignores this
      // router.
      const why = `uses virtual router ID ${this.id} for ${formatAddress(last)}: choose IDs that no other router on the segment uses`
      this.#yieldToConflict(advertisement, 'VIRTUAL_ROUTER_TAKEN', why)
    }
  }

  /**
   * Stays silent while a conflicting router is present. A router that does not compare addresses would
   * mistake these advertisements for its own virtual router's, and might give up its address.
   */
  #yieldToConflict({ source, intervalMs }: ReceivedAdvertisement, code: string, why: string): void {
    const { clock, log, changed } = this.#context
    const router = formatAddress(source)
    const message = `${router} ${why}`
    // Report one conflict at a time.
    if (this.#error && this.#error.message !== message) return
    this.#cancelRestart?.()
    this.#cancelRestart = clock.after(conflictHoldMs(intervalMs), () => {
      this.#cancelRestart = undefined
      this.#error = undefined
      this.#start()
    })
    if (this.#error) return
    this.#machine.stop()
    this.#error = new CarillonError(code, message, { address: this.text, router, virtualRouterId: this.id })
    log.warn(
      { address: this.text, err: this.#error },
      'another router uses the same virtual router ID; not announcing the address',
    )
    changed(this)
  }

  /** Shuts down, so that another router takes over immediately. */
  close(): void {
    this.#cancelRestart?.()
    this.#machine.handle({ type: 'shutdown' })
    this.#machine.stop()
  }
}
