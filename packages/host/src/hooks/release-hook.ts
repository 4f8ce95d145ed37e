import type { Plan } from '@carillon/model'
import { HookCalls, type HookCallsOptions } from './hook-calls.ts'

/** The release of a VIP by this host. */
export interface Release {
  readonly address: string
  /** With `--hooks-per-group`: all VIPs of the sync group, of which `address` is the first. */
  readonly addresses?: readonly string[]
  /** `namespace/name` of the first Service on the VIP. */
  readonly service: string
  /** This host. */
  readonly from: string
  /** The new holder, or null if none is known. */
  readonly to: string | null
}

/** Notifies an external system of a release. A rejection causes a retry. */
export type ReleaseNotifier = (release: Release, signal: AbortSignal) => Promise<void>

interface ReleaseHookOptions extends HookCallsOptions<Release> {
  readonly node: string
  /** The first Service on each VIP that an earlier process has held, and has not released. */
  readonly held?: ReadonlyMap<string, string>
}

/**
 * Calls a notifier for each VIP that this host releases, and retries until the call succeeds or the VIP returns. A
 * running call is not interrupted by the return, because that would leave its cleanup half done.
 */
export class ReleaseHook implements Disposable {
  readonly #node: string
  readonly #calls: HookCalls<Release>
  /** Interrupts the running calls. */
  readonly #running = new Set<AbortController>()
  readonly #pending = new Set<Promise<void>>()
  /** The first Service on each VIP that this host holds. */
  #held: Map<string, string>

  constructor({ node, tell, held = new Map(), ...options }: ReleaseHookOptions) {
    this.#held = new Map(held)
    this.#node = node
    this.#calls = new HookCalls('release', {
      ...options,
      tell: async release => {
        const controller = new AbortController()
        this.#running.add(controller)
        await tell(release, controller.signal).finally(() => this.#running.delete(controller))
      },
    })
  }

  /** @param isWithheld see `Speaker.withholds` */
  update(
    { addresses }: Pick<Plan, 'addresses'>,
    isWithheld: (address: string) => boolean = () => false,
  ): void {
    const held = new Map<string, string>()
    for (const { address, node, services } of addresses.values())
      if (node === this.#node && !isWithheld(address)) held.set(address, services[0] ?? '')
    this.#calls.cancel(address => held.has(address))
    for (const [address, service] of this.#held) {
      if (held.has(address)) continue
      const to = isWithheld(address) ? null : (addresses.get(address)?.node ?? null)
      const release = { address, service, from: this.#node, to }
      const done: Promise<void> = this.#calls.start(release).then(() => void this.#pending.delete(done))
      this.#pending.add(done)
    }
    this.#held = held
  }

  /** Another VIP now stands for the sync group of `from`. */
  rename(from: string, to: string): void {
    const service = this.#held.get(from)
    this.#held.delete(from)
    if (service !== undefined) this.#held.set(to, service)
  }

  /** Forgets the VIPs that match, without a call. */
  forget(matches: (address: string) => boolean): void {
    for (const address of this.#held.keys()) if (matches(address)) this.#held.delete(address)
  }

  isPending(address: string): boolean {
    return this.#calls.pendingFor(address) !== undefined
  }

  /** Resolves when the present notifications have ended. */
  async finished(): Promise<void> {
    await Promise.all(this.#pending)
  }

  /** Releases all VIPs. Resolves when no notification is pending. */
  async releaseAll(): Promise<void> {
    this.update({ addresses: new Map() })
    await this.finished()
  }

  [Symbol.dispose](): void {
    this.#calls[Symbol.dispose]()
    for (const controller of this.#running) controller.abort()
  }
}
