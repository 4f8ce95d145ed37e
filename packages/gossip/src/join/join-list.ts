import { type Endpoint, formatEndpoint } from '@carillon/runtime'
import { addressText, type NodeAddress } from '../swim/node-address.ts'

/**
 * Time without a response before a warning, in milliseconds. `warnAgainAfterMs` applies to targets that have
 * responded before.
 */
export const warnAfterMs = 5000
const warnAgainAfterMs = 300_000

/** An entry of the join list. */
interface Target {
  readonly at: Endpoint
  readonly named: boolean
  /** The last known addresses. */
  addresses: readonly NodeAddress[]
  /** Time since which the target has not responded. */
  since: number | undefined
  hasResponded: boolean
  warned: boolean
}

/** Tracks which join targets do not respond, and when to warn about them. */
export class JoinList {
  readonly #responds: (at: NodeAddress) => boolean
  readonly #targets = new Map<string, Target>()

  /** @param responds whether an address responds; true for this node's own address */
  constructor(responds: (at: NodeAddress) => boolean) {
    this.#responds = responds
  }

  /** Sets the addresses of a target. An empty list means that its name cannot be resolved. */
  resolved(at: Endpoint, named: boolean, addresses: readonly NodeAddress[]): void {
    const key = formatEndpoint(at)
    const known = this.#targets.get(key)
    if (known) known.addresses = addresses
    else
      this.#targets.set(key, { at, named, addresses, since: undefined, hasResponded: false, warned: false })
  }

  /** Targets that have not responded for `warnAfterMs`, as `address:port` or `name:port`. */
  unanswered(now: number): readonly string[] {
    this.#update(now)
    return [...this.#targets]
      .filter(([, { since }]) => since !== undefined && now - since >= warnAfterMs)
      .map(([key]) => key)
  }

  /** Returns the warnings that are due, at most one per target and outage. */
  warnings(now: number): readonly string[] {
    this.#update(now)
    const warnings: string[] = []
    for (const [key, target] of this.#targets) {
      const { since, hasResponded, warned } = target
      if (warned || since === undefined || now - since < (hasResponded ? warnAgainAfterMs : warnAfterMs))
        continue
      target.warned = true
      warnings.push(warningFor(key, target))
    }
    return warnings
  }

  #update(now: number): void {
    for (const target of this.#targets.values()) {
      if (target.addresses.some(this.#responds)) {
        target.since = undefined
        target.hasResponded = true
        target.warned = false
      } else target.since ??= now
    }
  }
}

function warningFor(key: string, { at, named, addresses }: Target): string {
  if (addresses.length === 0) return `cannot join ${key}: the name ${at.address} does not resolve`
  const where = named ? `${key} (${addresses.map(({ addr }) => addressText(addr)).join(', ')})` : key
  return `cannot join ${where}: no response; check that the peer is running and that UDP and TCP port ${at.port} is open`
}
