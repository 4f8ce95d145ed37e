import type { Clock } from '../../clock.ts'
import { CarillonError } from '../../errors.ts'
import { countDown, type Fence, fencedMs } from '../../fence.ts'
import type { ArpSettings, ArpSettingsFile, Loopback, LoopbackChange, MarkedAddress } from '../../loopback.ts'
import { sleep } from '../../sleep.ts'
import { MemoryInterfaceVips } from './interface-vips.ts'
import { MemoryLocalRoutes } from './local-routes.ts'

/** The time for the reset of one connection on a busy host. */
const resetMs = 0.5

/** A TCP connection of a server on a simulated kernel. */
export interface MemoryConnection {
  readonly address: string
  /** @param isSent false if the reset had no source address, so that the client still waits */
  onReset(isSent: boolean): void
}

/** The loopback interface, the ARP sysctls and the nftables rules of a simulated kernel. */
export class MemoryLoopback implements Loopback {
  readonly #clock: Clock
  readonly #addresses = new Map<string, { readonly metric: number; readonly expiresAt: number }>()
  /** By address and mark. */
  readonly #fences = new Map<string, { readonly addresses: readonly string[]; drops(): boolean }>()
  readonly #routes = new Map<string, MemoryLocalRoutes>()
  readonly interfaceVips: MemoryInterfaceVips
  readonly connections: Set<MemoryConnection> = new Set()
  /** The last nftables script. Packets are not filtered by it. */
  rules = ''
  #settings: ArpSettings = { ignore: 0, announce: 0 }
  readonly arp: ArpSettingsFile = {
    read: () => this.#settings,
    write: async settings => {
      const before = this.#settings
      this.#settings = settings
      return before.ignore !== settings.ignore || before.announce !== settings.announce
    },
  }

  constructor(clock: Clock) {
    this.#clock = clock
    this.interfaceVips = new MemoryInterfaceVips(clock)
  }

  has(address: string): boolean {
    const entry = this.#addresses.get(address)
    return entry !== undefined && entry.expiresAt > this.#clock.now()
  }

  /** Whether the address is on lo or another interface, and no fence drops its traffic. */
  accepts(address: string): boolean {
    for (const { addresses, drops } of this.#fences.values())
      if (addresses.includes(address) && drops()) return false
    return this.#isLocal(address)
  }

  #isLocal(address: string): boolean {
    if (this.has(address) || this.interfaceVips.has(address)) return true
    return [...this.#routes.values()].some(routes => routes.has(address))
  }

  routes(mark: number, isRouted = false): MemoryLocalRoutes {
    const anchor = `${mark} ${isRouted}`
    const routes = this.#routes.get(anchor) ?? new MemoryLocalRoutes(this.#clock)
    this.#routes.set(anchor, routes)
    return routes
  }

  fence(addresses: readonly string[], mark: number): Fence {
    const name = `${addresses[0]} ${mark}`
    return {
      set: async deadline => {
        const remainingMs = countDown(deadline, this.#clock)
        const end = this.#clock.now() + deadline.timeoutMs + fencedMs
        this.#fences.set(name, { addresses, drops: () => remainingMs() <= 0 && this.#clock.now() < end })
      },
      remove: async () => void this.#fences.delete(name),
    }
  }

  async hasConnections(addresses: readonly string[]): Promise<boolean> {
    return [...this.connections].some(({ address }) => addresses.includes(address))
  }

  async resetConnections(addresses: readonly string[]): Promise<void> {
    for (const connection of [...this.connections]) {
      if (!addresses.includes(connection.address)) continue
      await sleep(this.#clock, resetMs)
      const wasOpen = this.connections.delete(connection)
      if (wasOpen) connection.onReset(this.#isLocal(connection.address))
    }
  }

  async list(): Promise<readonly MarkedAddress[]> {
    return [...this.#addresses].flatMap(([address, { metric, expiresAt }]) => {
      if (metric === 0 || !this.has(address)) return []
      const remainingSeconds = Math.ceil((expiresAt - this.#clock.now()) / 1000)
      return { address, metric, ...(Number.isFinite(remainingSeconds) && { remainingSeconds }) }
    })
  }

  async change(changes: readonly LoopbackChange[]): Promise<readonly (CarillonError | undefined)[]> {
    return changes.map(
      ({ add, address, metric = 0, lifetimeSeconds = Number.POSITIVE_INFINITY, replace }) => {
        if (add && !replace && this.has(address))
          return new CarillonError('EEXIST', `${address} is on lo already`)
        if (!add && !this.has(address)) return new CarillonError('EADDRNOTAVAIL', `${address} is not on lo`)
        if (add)
          this.#addresses.set(address, { metric, expiresAt: this.#clock.now() + 1000 * lifetimeSeconds })
        else this.#addresses.delete(address)
        return undefined
      },
    )
  }
}
