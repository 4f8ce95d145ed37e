import type { Plan } from '@carillon/model'
import type { Unannounced } from '@carillon/model/unstable'
import { describeUnannounced } from '@carillon/model/unstable'
import type { Clock, Member, Membership } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { suspectsFor } from '../../forwarding-signs.ts'
import type { Messages } from '../../messages.ts'
import type { Faults } from './faults.ts'

export interface UnannouncedAddressesOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly faults: Faults
  readonly messages: Messages
  /** Whether a member runs Carillon, and so reports faults. MetalLB speakers do not. */
  readonly isReader: (member: Member) => boolean
  /** Whether a node reports that it announces an address. */
  readonly announces: (node: string, address: string) => boolean
  /** See `Observations.downMembers`. */
  readonly downMembers: () => readonly string[]
}

/** Delay between a change and the check, so that the check does not slow down announcing. */
const delayMs = 500

/** How long an address must be unannounced before it is reported, because related objects are created one by one. */
const graceMs = 3000

/** The longer grace period for `slowReasons`, where Pods must become ready or a node must rejoin. */
const slowGraceMs = 10_000

/** Maximum number of BGPPeers listed in a message. */
const maxPeers = 4

const slowReasons: ReadonlySet<Unannounced['because']> = new Set([
  'noEndpoints',
  'noLocalEndpoints',
  'notAlive',
  'otherManifests',
])

interface Entry {
  readonly why: Unannounced
  /** End of the grace period. */
  readonly dueAt: number
  isReported: boolean
  /** The address was already reported with an earlier reason, so a fault exists that must be resolved. */
  readonly wasReported: boolean
}

/**
 * Detects addresses that no node announces, and explains why. All speakers compute the same plan, so only one
 * reports these faults: a speaker that already does, or else the first by node name.
 */
export class UnannouncedAddresses {
  readonly #options: UnannouncedAddressesOptions
  #plan: Plan | undefined
  /** Services to check, by `namespace/name`. */
  #changed = new Set<string>()
  /** Set by a change of nodes or BGP sessions, which may affect any Service. */
  #isAnyChanged = true
  /** By Service, then by address. */
  readonly #found = new Map<string, Map<string, Entry>>()
  readonly #checks: Debounce
  #lostPeers: Faults['lostPeers'] = new Map()

  constructor(options: UnannouncedAddressesOptions) {
    this.#options = options
    this.#checks = new Debounce(options.clock, () => this.#check())
  }

  /** Call with every plan. */
  update(plan: Plan): void {
    if (this.#plan?.nodes !== plan.nodes) this.#isAnyChanged = true
    this.#plan = plan
    for (const key of plan.changed) this.#changed.add(key)
    this.peersChanged()
    if (this.#isAnyChanged || this.#changed.size + this.#found.size > 0) this.#checks.within(delayMs)
  }

  /** Call when fault reports have changed, because they say which BGP sessions are down on each node. */
  peersChanged(): void {
    const { lostPeers } = this.#options.faults
    if (!this.#plan || lostPeers === this.#lostPeers) return
    this.#lostPeers = lostPeers
    this.#isAnyChanged = true
    this.#checks.within(delayMs)
  }

  /** Call when the reports of any node have changed for these addresses. */
  outcomesChanged(addresses: readonly string[]): void {
    const plan = this.#plan
    if (!plan) return
    for (const address of addresses) {
      if (suspectsFor(address, plan).length === 0) continue
      for (const key of plan.addresses.get(address)?.services ?? []) this.#changed.add(key)
      this.#checks.within(delayMs)
    }
  }

  #check(): void {
    const { clock, membership } = this.#options
    const plan = this.#plan
    if (!plan) return
    // An isolated or paused node does not know which addresses its peers announce, so it only resolves faults.
    if (membership && membership.standing() !== 'confirmed') {
      for (const key of [...this.#found.keys()]) this.#checkService(plan, key)
      return
    }
    for (const key of this.#takeChanged(plan)) this.#checkService(plan, key)
    if (this.#found.size === 0) return
    const isReporter = this.#isReporter(plan)
    for (const entries of this.#found.values())
      for (const [address, entry] of entries) {
        const remainingMs = entry.dueAt - clock.now()
        if (remainingMs > 0) this.#checks.within(remainingMs)
        else if (isReporter && !entry.isReported) this.#report(address, entry)
      }
  }

  #takeChanged(plan: Plan): ReadonlySet<string> {
    const changed = this.#changed
    this.#changed = new Set()
    if (!this.#isAnyChanged) return changed
    this.#isAnyChanged = false
    // Most addresses have a layer 2 owner. Only the Services of the remaining addresses need a check.
    const keys = new Set(this.#found.keys())
    for (const { node, services } of plan.addresses.values())
      if (node === undefined) for (const key of services) keys.add(key)
    return keys
  }

  #report(address: string, entry: Entry): void {
    const { message, advice } = entry.why
    entry.isReported = true
    this.#options.faults.report({ address, code: 'unannounced', message, advice })
  }

  /** Updates the entries of one Service, and resolves the faults that no longer apply. */
  #checkService(plan: Plan, key: string): void {
    const { clock, faults, messages, announces, downMembers } = this.#options
    const service = plan.services.get(key)
    const before = this.#found.get(key)
    const addresses = service?.unannouncedWithout(this.#lostPeers) ?? []
    if (addresses.length === 0 && !before) return
    const after = new Map<string, Entry>()
    for (const address of addresses) {
      if (suspectsFor(address, plan).some(node => announces(node, address))) continue
      const isPlanned = this.#lostPeers.size > 0 && service?.unannounced.includes(address) === false
      const why = isPlanned
        ? this.#withoutSession(address)
        : service &&
          describeUnannounced(plan, service, address, messages.unannounced, service.protocols, downMembers())
      // A program that passes an empty `nodes` wants no node to announce the address.
      if (!why || why.isIntended) continue
      const known = before?.get(address)
      const dueAt = clock.now() + (slowReasons.has(why.because) ? slowGraceMs : graceMs) - delayMs
      const wasReported = known?.isReported === true || known?.wasReported === true
      const isSame = known?.why.message === why.message
      after.set(address, isSame ? known : { why, dueAt, isReported: false, wasReported })
    }
    if (after.size > 0) this.#found.set(key, after)
    else this.#found.delete(key)
    for (const [address, { isReported, wasReported }] of before ?? []) {
      if ((!isReported && !wasReported) || after.has(address)) continue
      const sharing = plan.addresses.get(address)?.services ?? []
      const [other] = sharing.flatMap(otherKey => this.#found.get(otherKey)?.get(address) ?? [])
      if (other) this.#report(address, other)
      else faults.resolve(address, 'unannounced')
    }
  }

  #withoutSession(address: string): Unannounced {
    const peers = [...new Set([...this.#lostPeers.values()].flatMap(names => [...names]))].sort()
    const text =
      peers.length > maxPeers ? `${peers.slice(0, maxPeers).join(', ')} and others` : peers.join(', ')
    return {
      because: 'noPeer',
      message: `no node announces ${address}: there is no BGP session with ${text}`,
      advice: this.#options.messages.advice.noBgpSession,
    }
  }

  /** Whether this node is the speaker that reports unannounced addresses. */
  #isReporter(plan: Plan): boolean {
    const { node, membership, faults, isReader } = this.#options
    const reporters = faults.all().flatMap(({ code, foundBy }) => (code === 'unannounced' ? foundBy : []))
    if (reporters.length > 0) return reporters.includes(node)
    const members = new Map(membership?.members().map(member => [member.name, member]))
    const cannotReport = (name: string): boolean => {
      const member = members.get(name)
      return membership !== undefined && (!member || !isReader(member))
    }
    for (const { name, alive } of plan.nodes.values())
      if (alive && name < node && !cannotReport(name)) return false
    return true
  }

  [Symbol.dispose](): void {
    this.#checks.cancel()
    this.#plan = undefined
  }
}
