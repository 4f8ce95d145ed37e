import type { Advertisement, PeerRoute } from '@carillon/model'

const isLastResort = ({ options }: Advertisement): boolean =>
  (options.peers as readonly PeerRoute[]).some(({ lastResort }) => lastResort)

/**
 * Keeps an isolated node from starting to announce a VIP whose health check fails here. Its plan has no healthy peer only because
 * it sees no peer. A route that was a last resort before the isolation stays, because the check then failed on the peers too.
 */
export class LastResortGate {
  /** The routes for which this node was eligible when it was last in contact with its peers. */
  #connected: readonly Advertisement[] = []
  #last: { readonly planned: readonly Advertisement[]; readonly passed: readonly Advertisement[] } | undefined

  /** The routes that an isolated node does not announce. */
  withheldOf(planned: readonly Advertisement[]): readonly Advertisement[] {
    const known = new Set(this.#connected.filter(isLastResort).map(({ address }) => address))
    return planned.filter(route => isLastResort(route) && !known.has(route.address))
  }

  /**
   * An unchanged result keeps its identity.
   *
   * @param eligible also has the routes for which this node is only a standby
   */
  filter(
    planned: readonly Advertisement[],
    eligible: readonly Advertisement[],
    isIsolated: boolean,
  ): readonly Advertisement[] {
    if (!isIsolated) {
      this.#connected = eligible
      this.#last = undefined
      return planned
    }
    if (this.#last?.planned === planned) return this.#last.passed

    const withheld = new Set(this.withheldOf(planned))
    const allowed = planned.filter(route => !withheld.has(route))
    const passed = allowed.length === planned.length ? planned : allowed
    this.#last = { planned, passed }
    return passed
  }
}
