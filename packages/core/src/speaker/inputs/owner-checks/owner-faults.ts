import { type Clock, familyOf } from '@carillon/runtime'
import type { Diagnoser, FaultList } from '../../feedback.ts'
import type { Path } from './monitored-owner.ts'
import type { ProbeTarget } from './probe-schedule.ts'

interface OwnerFaultsContext {
  readonly node: string
  readonly clock: Clock
  readonly faults: FaultList
  readonly diagnoser: Diagnoser
}

/** An address for which the owner's replies do not arrive. */
interface UnansweredAddress {
  readonly owner: string
  readonly code: 'silent' | 'misdirected'
  /** The path that failed. The owner may still reply on other paths. */
  readonly path: Path
  /** When the failure was last confirmed by a full probe. */
  readonly checkedAt: number
}

/** Interval between full probes, including indirect probes, of an address that is already reported. */
const recheckMs = 60_000

type OwnedAddress = Pick<ProbeTarget, 'address' | 'owner'>

/** Tracks and words the faults that `OwnerMonitor` reports about addresses of other nodes. */
export class OwnerFaults {
  readonly #context: OwnerFaultsContext
  readonly #unanswered = new Map<string, UnansweredAddress>()
  /** By conflicting address, its owner. */
  readonly #conflicts = new Map<string, string>()
  /** By address, its owner and a third node whose indirect probe got a reply. */
  readonly #reachableFrom = new Map<string, { readonly owner: string; readonly node: string }>()

  constructor(context: OwnerFaultsContext) {
    this.#context = context
  }

  /** Whether the address is reported as silent or misdirected, and the next full probe is not due yet. */
  isRecentlyConfirmed(address: string): boolean {
    const { checkedAt = Number.NEGATIVE_INFINITY } = this.#unanswered.get(address) ?? {}
    return this.#context.clock.now() - checkedAt < recheckMs
  }

  /** Returns the path on which the address was reported as silent or misdirected. */
  pathFor(address: string): Path | undefined {
    return this.#unanswered.get(address)?.path
  }

  hasConflict(address: string): boolean {
    return this.#conflicts.has(address)
  }

  /** Returns a third node whose indirect probe of the address got a reply. */
  reachableFrom({ address }: OwnedAddress): string | undefined {
    return this.#reachableFrom.get(address)?.node
  }

  /** Records the third node whose indirect probe got a reply, or clears the record if `node` is undefined. */
  setReachableFrom({ address, owner }: OwnedAddress, node: string | undefined): void {
    if (node === undefined) this.#reachableFrom.delete(address)
    else this.#reachableFrom.set(address, { owner, node })
  }

  /** @param reachableFrom another node that does get replies */
  reportSilent({ address, owner }: OwnedAddress, path: Path, reachableFrom?: string): void {
    const { node, faults } = this.#context
    const protocol = familyOf(address) === 4 ? 'ARP' : 'NDP'
    this.#add(address, owner, 'silent', path)
    faults.report({
      address,
      code: 'silent',
      node: owner,
      message:
        reachableFrom === undefined
          ? `${owner} announces ${address}, but its replies do not arrive at ${node}`
          : `${owner} announces ${address}, but its replies arrive at ${reachableFrom} and not at ${node}`,
      advice: `check for an ${protocol} filter on ${owner}, on its switch port and between the two nodes`,
    })
  }

  reportMisdirected({ address, owner }: OwnedAddress, path: Path): void {
    const { mac } = path
    this.#add(address, owner, 'misdirected', path)
    this.#context.faults.report({
      address,
      code: 'misdirected',
      node: owner,
      message: `${owner} announces ${address} from ${mac}, but the network sends frames for ${mac} elsewhere`,
      advice: `look for ${mac} in the MAC address tables of the switches, and for another device that uses it`,
    })
  }

  #add(address: string, owner: string, code: UnansweredAddress['code'], path: Path): void {
    const { clock, faults } = this.#context
    const before = this.#unanswered.get(address)
    if (before && before.code !== code) faults.resolve(address, before.code)
    this.#unanswered.set(address, { owner, code, path, checkedAt: clock.now() })
  }

  /** Resolves the `silent` or `misdirected` fault of an address. */
  recovered({ address }: Pick<OwnedAddress, 'address'>): void {
    const entry = this.#unanswered.get(address)
    this.#unanswered.delete(address)
    if (entry) this.#context.faults.resolve(address, entry.code)
  }

  /** Returns the owner's addresses that are reported as silent or misdirected. */
  unansweredOf(owner: string): readonly string[] {
    return [...this.#unanswered].flatMap(([address, entry]) => (entry.owner === owner ? [address] : []))
  }

  /** Reports a conflict with the device `mac` on interface `via`, or resolves the conflict if `mac` is undefined. */
  async setConflict({ address, owner }: OwnedAddress, via: string, mac: string | undefined): Promise<void> {
    const { faults, diagnoser } = this.#context
    if (mac === undefined) {
      this.resolveConflict(address)
      return
    }
    this.#conflicts.set(address, owner)
    const report = await diagnoser.diagnose({ address, mac, interface: via }, owner)
    if (this.#conflicts.has(address))
      faults.report({ address, code: 'conflict', node: owner, ...report }, this)
  }

  resolveConflict(address: string): void {
    if (this.#conflicts.delete(address)) this.#context.faults.resolve(address, 'conflict', this)
  }

  /** Drops the faults and probe results of addresses that are no longer monitored or have a new owner. */
  retain(isMonitored: (owned: OwnedAddress) => boolean): void {
    for (const [address, { owner }] of this.#reachableFrom)
      if (!isMonitored({ address, owner })) this.#reachableFrom.delete(address)
    for (const [address, { owner }] of this.#unanswered)
      if (!isMonitored({ address, owner })) this.recovered({ address })
    for (const [address, owner] of this.#conflicts)
      if (!isMonitored({ address, owner })) this.resolveConflict(address)
  }
}
