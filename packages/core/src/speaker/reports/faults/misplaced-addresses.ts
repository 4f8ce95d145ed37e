import type { Plan } from '@carillon/model'
import type { Clock, Link } from '@carillon/runtime'
import { Debounce, isHostOnly } from '@carillon/runtime/unstable'
import type { Faults } from './faults.ts'

export interface MisplacedAddressesOptions {
  readonly node: string
  readonly clock: Clock
  readonly faults: Pick<Faults, 'report' | 'resolve'>
  /** See `Messages.originOf`. */
  readonly originOf: (address: string) => string
  readonly links: () => readonly Link[]
  /** Whether only the elected node may hold the address. False with VRRP, where another node may hold it by design. */
  readonly isExclusive: (address: string) => boolean
}

/** How long the address must stay on the interface before it is reported: another program may be about to move it. */
const graceMs = 3000

/** An address that is configured on a local interface although another node announces it. */
interface Misplaced {
  readonly address: string
  readonly prefixLength: number
  readonly interface: string
  readonly owner: string
}

/**
 * Reports a conflict for each address that is configured on a local interface while another node announces
 * it. The kernel answers ARP for such an address too. Only this node can name the cause: peers just see an
 * unknown MAC address.
 */
export class MisplacedAddresses implements Disposable {
  readonly #options: MisplacedAddressesOptions
  readonly #checks: Debounce
  #plan: Pick<Plan, 'addresses'> | undefined
  /** By address, when it was first seen misplaced. */
  #since: ReadonlyMap<string, number> = new Map()
  readonly #reported = new Set<string>()

  constructor(options: MisplacedAddressesOptions) {
    this.#options = options
    this.#checks = new Debounce(options.clock, () => this.update())
  }

  /** Call with every plan, and without an argument when interfaces have changed. */
  update(plan = this.#plan): void {
    this.#plan = plan
    const { clock, faults } = this.#options
    const now = clock.now()
    const since = new Map<string, number>()
    for (const misplaced of this.#find()) {
      const { address } = misplaced
      const from = this.#since.get(address) ?? now
      since.set(address, from)
      if (from + graceMs > now) this.#checks.within(from + graceMs - now)
      else this.#report(misplaced)
    }
    this.#since = since
    for (const address of this.#reported) {
      if (since.has(address)) continue
      this.#reported.delete(address)
      faults.resolve(address, 'conflict', this)
    }
  }

  #report({ address, prefixLength, interface: name, owner }: Misplaced): void {
    const { node, faults, originOf } = this.#options
    this.#reported.add(address)
    faults.report(
      {
        address,
        code: 'conflict',
        node: owner,
        on: node,
        message: `${address}, which node "${owner}" announces, is also configured on ${name} of node "${node}", whose kernel answers for it`,
        advice: `if a program on ${node} needs it, for example as a control plane VIP, remove it from ${originOf(address)}; otherwise run "ip address delete ${address}/${prefixLength} dev ${name}" on that node`,
      },
      this,
    )
  }

  *#find(): Iterable<Misplaced> {
    const { node, links, isExclusive } = this.#options
    for (const { name, up, loopback, addresses } of links()) {
      if (!up || loopback || isHostOnly(name)) continue
      for (const { address, prefixLength, usable } of addresses) {
        const owner = this.#plan?.addresses.get(address)?.node
        if (usable && owner !== undefined && owner !== node && isExclusive(address))
          yield { address, prefixLength, interface: name, owner }
      }
    }
  }

  [Symbol.dispose](): void {
    this.#checks.cancel()
  }
}
