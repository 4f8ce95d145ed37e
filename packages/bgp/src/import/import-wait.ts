import type { Clock } from '@carillon/runtime'
import { Timers } from '@carillon/runtime/unstable'
import type { RouteFamily } from '../wire/message.ts'

/** Many routers send End-of-RIB only with graceful restart, so a router that has no route to import may never say so. */
const maxWaitMs = 4000

interface WaitingSession {
  readonly families: readonly RouteFamily[]
  readonly release: () => void
}

/**
 * Makes new sessions hold their announcements back until this host can reply to the clients that those attract. A session waits
 * until the kernel has an imported route for each of its families, the peer has sent End-of-RIB, or `maxWaitMs` has passed.
 */
export class ImportWait {
  readonly #timers: Timers
  /** The families of the import filter. */
  readonly #imported: ReadonlySet<RouteFamily>
  #installed: ReadonlySet<RouteFamily> = new Set()
  /** The families for which a wait has timed out. This host works without them, so a reconnect does not wait again. */
  readonly #absent = new Set<RouteFamily>()
  /** By peer. */
  readonly #waiting = new Map<string, WaitingSession>()

  constructor(clock: Clock, imported: ReadonlySet<RouteFamily>) {
    this.#timers = new Timers(clock)
    this.#imported = imported
  }

  /** Returns whether the session must wait. `release` is then called when the wait ends. */
  begin(peer: string, families: readonly RouteFamily[], release: () => void): boolean {
    if (this.#missing(families).length === 0) return false

    this.#waiting.set(peer, { families, release })
    this.#timers.set(peer, maxWaitMs, () => {
      for (const family of this.#missing(families)) this.#absent.add(family)
      this.#release(peer)
    })
    return true
  }

  /** Call when the session has ended. */
  cancel(peer: string): void {
    this.#waiting.delete(peer)
    this.#timers.cancel(peer)
  }

  /**
   * Call after each update of the kernel's table.
   *
   * @param complete the peers whose End-of-RIB had arrived when the routes were selected
   */
  installed(families: ReadonlySet<RouteFamily>, complete: ReadonlySet<string>): void {
    this.#installed = families
    for (const family of families) this.#absent.delete(family)

    for (const [peer, session] of this.#waiting)
      if (complete.has(peer) || this.#missing(session.families).length === 0) this.#release(peer)
  }

  #missing(families: readonly RouteFamily[]): readonly RouteFamily[] {
    return families.filter(
      family => this.#imported.has(family) && !this.#installed.has(family) && !this.#absent.has(family),
    )
  }

  #release(peer: string): void {
    const session = this.#waiting.get(peer)
    this.cancel(peer)
    session?.release()
  }
}
