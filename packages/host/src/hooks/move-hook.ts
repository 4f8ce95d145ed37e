import type { Plan } from '@carillon/model'
import type { Clock, Logger } from '@carillon/runtime'
import { HookCalls, type HookCallsOptions } from './hook-calls.ts'
import type { HookOrder } from './hook-order.ts'

/** The move of a VIP to this host. */
export interface Move {
  readonly address: string
  /** With `--hooks-per-group`: all VIPs of the sync group, of which `address` is the first. */
  readonly addresses?: readonly string[]
  /** `namespace/name` of the first Service on the VIP. */
  readonly service: string
  /** The previous holder, or null if none is known. */
  readonly from: string | null
  /** This host. */
  readonly to: string
  /** This host has held the VIP since the previous call, but a peer may have called its own hook meanwhile. */
  readonly again?: true
}

/** The holder of a VIP, and the first Service on it. */
interface Owned {
  readonly owner: string
  readonly service: string
}

/** Notifies an external system of a move. A rejection causes a retry. */
export type MoveNotifier = (move: Move, signal: AbortSignal) => Promise<void>

interface MoveHookOptions {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly tell: MoveNotifier
  /** Shared with the release hooks, if there are any. */
  readonly order?: HookOrder
  readonly onResult?: HookCallsOptions<Move>['onResult']
  readonly maxRetries?: () => number | undefined
  /** Whether the previous owner has given up its VIPs in contact with this host. @default false */
  readonly isHandover?: ((from: string) => boolean) | undefined
}

/** Delay before a notification, except in a handover: a host that has no contact with the previous owner may hold the VIP only briefly. */
const settleMs = 1000

/**
 * Calls a notifier for each VIP that this host acquires, and retries until the call succeeds or the VIP moves
 * away. Only the current holder notifies, so the last notification comes from the newest holder.
 */
export class MoveHook implements Disposable {
  readonly #options: MoveHookOptions
  /** The owners of the last plan. */
  #owners = new Map<string, Owned>()
  readonly #calls: HookCalls<Move>

  constructor(options: MoveHookOptions) {
    this.#options = options
    this.#calls = new HookCalls('move', options)
  }

  /**
   * @param isWithheld see `Speaker.withholds`
   * @param isKnown the hook is new, and is not called for the VIPs that this host holds already
   */
  update(
    { addresses }: Pick<Plan, 'addresses'>,
    isWithheld: (address: string) => boolean = () => false,
    isKnown = false,
  ): void {
    const { node } = this.#options
    const owners = new Map<string, Owned>()
    for (const { address, node: elected, services } of addresses.values()) {
      const from = this.#owners.get(address)?.owner
      // Until this host holds the VIP, the previous holder counts as its owner.
      const owner = !isWithheld(address) ? elected : from === node ? undefined : from
      if (owner === undefined) continue
      const [service = ''] = services
      owners.set(address, { owner, service })
      if (owner !== node || from === node || isKnown) continue
      const isHandover = from !== undefined && this.#options.isHandover?.(from) === true
      void this.#calls.start({ address, service, from: from ?? null, to: node }, isHandover ? 0 : settleMs)
    }
    this.#calls.cancel(address => owners.get(address)?.owner !== node)
    this.#owners = owners
  }

  /** Another VIP now stands for the sync group of `from`. A pending call starts again for that VIP. */
  rename(from: string, to: string): void {
    const owned = this.#owners.get(from)
    this.#owners.delete(from)
    if (!owned || this.#owners.has(to)) return
    this.#owners.set(to, owned)
    const pending = this.#calls.pendingFor(from)
    this.#calls.cancel(address => address === from)
    if (pending) void this.#calls.start({ ...pending, address: to }, settleMs)
  }

  /** Notifies again for all VIPs of this host, because another host may have claimed them meanwhile. */
  affirm(addresses?: ReadonlySet<string>): void {
    const { node } = this.#options
    for (const [address, { owner, service }] of this.#owners) {
      if (owner !== node || addresses?.has(address) === false) continue
      // A script may skip a repeat, so a first call that is still pending must not become one.
      const move = this.#calls.pendingFor(address) ?? { address, service, from: null, to: node, again: true }
      void this.#calls.start(move, settleMs)
    }
  }

  [Symbol.dispose](): void {
    this.#calls[Symbol.dispose]()
  }
}
