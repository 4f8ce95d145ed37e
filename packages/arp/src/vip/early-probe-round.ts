import type { Advertisement } from '@carillon/model'
import { readAdvertisement } from '../desired.ts'
import type { InterfaceChoice } from '../interface-choice.ts'
import type { InterfaceResponder } from '../interface-responder.ts'
import type { OwnedAddress } from '../owned.ts'
import { EarlyProbes, type EarlyProbesContext } from './early-probes.ts'
import { timeouts } from './timeouts.ts'

/** Further VIPs are probed for only once gossip has declared the peer dead, so that a false alarm costs few frames. */
const maxEarlyProbes = 32

interface EarlyProbeRoundContext {
  readonly responders: ReadonlyMap<number, InterfaceResponder>
  readonly choice: InterfaceChoice
  /** The addresses that this node is elected for already. */
  readonly desired: Pick<ReadonlySet<string>, 'has'>
}

/** The `EarlyProbes` of all interfaces. A round lasts a second, which limits their rate. */
export class EarlyProbeRound {
  readonly #context: EarlyProbeRoundContext
  readonly #probes = new Map<InterfaceResponder, EarlyProbes>()
  #cancel: (() => void) | undefined

  constructor(context: EarlyProbeRoundContext) {
    this.#context = context
  }

  /** A live view, which is empty between rounds. */
  get byResponder(): ReadonlyMap<InterfaceResponder, EarlyProbes> {
    return this.#probes
  }

  /** Starts a round for these VIPs of the peer, unless one is running. */
  start(advertisements: Iterable<Advertisement>, probeContext: EarlyProbesContext): void {
    if (this.#probes.size > 0) return
    const { responders, choice, desired } = this.#context

    const addresses: OwnedAddress[] = []
    for (const advertisement of advertisements) {
      const { owned } = readAdvertisement(probeContext.protocol, advertisement, undefined)
      if (owned && !desired.has(owned.text)) addresses.push(owned)
      if (addresses.length === maxEarlyProbes) break
    }

    for (const responder of responders.values()) {
      const own = addresses.filter(owned => responder.ready && choice.shouldAnnounce(owned, responder))
      if (own.length > 0) this.#probes.set(responder, new EarlyProbes(probeContext, responder, own))
    }
    if (this.#probes.size > 0) this.#cancel = probeContext.clock.after(timeouts.burstMs, () => this.end())
  }

  end(): void {
    this.#cancel?.()
    for (const probes of this.#probes.values()) probes.close()
    this.#probes.clear()
  }
}
