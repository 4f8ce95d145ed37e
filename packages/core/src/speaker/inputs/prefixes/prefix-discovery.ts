import type { Clock } from '@carillon/runtime'

/** MAX_RTR_SOLICITATIONS and RTR_SOLICITATION_INTERVAL of RFC 4861, section 10. */
const [solicitations, solicitationIntervalMs] = [3, 4000]

/** Bounds memory under a flood of advertisements. Linux configures 16 addresses per interface by default. */
const maxPrefixes = 64

interface PrefixDiscoveryOptions {
  readonly clock: Clock
  /** Sends a router solicitation. */
  readonly solicit: () => void
  /** Called when `advertised` may have changed. */
  readonly changed: () => void
}

/**
 * Tracks the prefixes that the routers of one link currently advertise as preferred.
 *
 * A router that restarts with a new prefix does not withdraw the old one, which stays preferred on hosts for hours or days
 * (RFC 8978). Lifetimes cannot tell that from a second router, but a solicitation can: every router has to answer it. So an unknown
 * prefix starts a probe, which drops all other prefixes until a router advertises them again.
 *
 * An unknown prefix during a probe may be the answer of a second router, and so drops nothing at once: two routers would displace each
 * other forever. It restarts the probe instead, at whose end only the prefixes advertised since the restart remain. If
 * several remain, one more probe verifies them: a single router may have switched back and forth meanwhile.
 */
export class PrefixDiscovery implements Disposable {
  readonly #options: PrefixDiscoveryOptions
  #advertised = new Set<string>()
  /** The subset of `#advertised` that was received since the probe last started. */
  #confirmed = new Set<string>()
  #solicitationsLeft = solicitations
  /** Whether the probe has received an unknown prefix. */
  #needsVerification = false
  /** Set while a probe runs. */
  #cancelTimer: (() => void) | undefined

  /** Starts the first probe. */
  constructor(options: PrefixDiscoveryOptions) {
    this.#options = options
    this.#step()
  }

  /** Empty while no router has answered. */
  get advertised(): ReadonlySet<string> {
    return this.#advertised
  }

  /** Applies the prefixes of one router advertisement, each with whether it is preferred. */
  receive(prefixes: ReadonlyMap<string, boolean>): void {
    const preferred = [...prefixes.keys()].filter(prefix => prefixes.get(prefix))
    const hasUnknown = preferred.some(prefix => !this.#advertised.has(prefix))
    const startsProbe = hasUnknown && !this.#cancelTimer
    if (startsProbe) this.#advertised.clear()
    if (hasUnknown) this.#restart(true)
    const sizeBefore = this.#advertised.size
    for (const [prefix, isPreferred] of prefixes)
      if (!isPreferred) {
        this.#advertised.delete(prefix)
        this.#confirmed.delete(prefix)
      } else if (this.#advertised.has(prefix) || this.#advertised.size < maxPrefixes) {
        this.#advertised.add(prefix)
        this.#confirmed.add(prefix)
      }
    if (startsProbe) this.#step()
    if (hasUnknown || this.#advertised.size !== sizeBefore) this.#options.changed()
  }

  [Symbol.dispose](): void {
    this.#cancelTimer?.()
  }

  #restart(needsVerification: boolean): void {
    this.#confirmed.clear()
    this.#solicitationsLeft = solicitations
    this.#needsVerification = needsVerification
  }

  /** Sends the next solicitation, or ends the probe one interval after the last. */
  #step(): void {
    const { clock, solicit, changed } = this.#options
    if (this.#solicitationsLeft > 0) {
      this.#solicitationsLeft--
      this.#cancelTimer = clock.after(solicitationIntervalMs, () => this.#step())
      solicit()
      return
    }
    this.#cancelTimer = undefined
    this.#advertised = new Set(this.#confirmed)
    if (this.#needsVerification && this.#advertised.size > 1) {
      this.#restart(false)
      this.#step()
    }
    changed()
  }
}
