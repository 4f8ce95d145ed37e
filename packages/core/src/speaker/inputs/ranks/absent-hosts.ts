import type { Routing } from '@carillon/model/unstable'
import { Debounce, parseJoinTarget } from '@carillon/runtime/unstable'
import type { SpeakerOptions } from '../../options.ts'
import { type HostState, probeHost } from './host-probe.ts'

/** The host of a peer. */
export interface Host extends Pick<Routing, 'routes' | 'via'> {
  /** The gossip address, as `IP:port`. */
  readonly address: string
  /** The epoch of its anycast routes. Undefined if this process has never seen its speaker. */
  readonly anycast?: number | undefined
}

interface Absence {
  readonly host: Host
  /** Until when a router may have routes of the host. */
  routesUntil: number
  /** The latest result that counts. */
  state?: HostState | undefined
  /** The host lost gossip while this node still had peers. It is isolated itself, and takes nothing over. */
  wasLostFirst?: boolean
}

export interface AbsentHostsContext {
  /** See `Announcer.probeSessions`. */
  readonly probeRouters: () => Promise<boolean>
  /** Whether an IP is in a subnet of this host. */
  readonly isOnLink: (address: string) => boolean
  /** Called once for a host that is dead, or whose speaker has exited. */
  readonly failed: (host: Host, state: 'dead' | 'stopped') => void
  readonly changed: () => void
}

/** Longer than the usual hold times, and than a graceful restart. */
export const staleRoutesMs = 300_000

/** A host can also die after its speaker has stopped. */
const reprobeMs = 1000
/** The first probe delays the failover. A later one repeats every second, so it must tolerate the longer pauses of a healthy host. */
const minProbeMs = { first: 40, later: 80 } as const

/** After a long cut, the path to a router may return this much earlier than the paths to the peers. */
const returnMs = 5000

const isDown = (state: HostState | undefined): state is 'dead' | 'stopped' =>
  state === 'dead' || state === 'stopped'

/**
 * Probes the hosts whose speakers do not gossip with this node, for as long as the result matters.
 *
 * A node without any peer may be cut off itself, and all hosts then look dead. So its probes count only while
 * a router answers it, and not during the first seconds after a cut.
 */
export class AbsentHosts implements Disposable {
  /** Whether this node's probes count. Undefined until the first have ended. */
  #isTrusted: boolean | undefined
  readonly #options: SpeakerOptions
  readonly #context: AbsentHostsContext
  readonly #absences = new Map<string, Absence>()
  readonly #rounds: Debounce
  #isAlone = false
  #hadSession = false
  /** The first and the latest probe that no router has answered since this node is alone. */
  #cut: { readonly from: number; readonly until: number } | undefined
  /** Identifies the latest round. The results of an earlier round are discarded. */
  #round = 0

  constructor(options: SpeakerOptions, context: AbsentHostsContext) {
    this.#options = options
    this.#context = context
    this.#rounds = new Debounce(options.clock, () => void this.#probe())
  }

  /** The hosts whose routes a router may still use. */
  get routed(): readonly Host[] {
    return [...this.#absences.values()].filter(this.#mayHaveRoutes).map(({ host }) => host)
  }

  readonly #mayHaveRoutes = ({ routesUntil }: Absence): boolean => this.#options.clock.now() < routesUntil

  /** The hosts for which no probe has completed. */
  get unprobed(): readonly Host[] {
    return [...this.#absences.values()].flatMap(({ host, state }) => (state ? [] : host))
  }

  get isAnyFiltered(): boolean {
    return [...this.#absences.values()].some(({ state }) => state === 'filtered')
  }

  /** Whether no absent host runs a speaker. */
  get areAllDown(): boolean {
    return this.#isTrusted === true && [...this.#absences.values()].every(({ state }) => isDown(state))
  }

  /** Whether a node that is alone may take over. Undefined until the first probes have ended. */
  get allowsTakeover(): boolean | undefined {
    // On a shared link, the ARP or NDP probe of each VIP finds a speaker behind a filter.
    const mayServeUnseen = ({ host, state, wasLostFirst }: Absence): boolean =>
      state === 'filtered' &&
      !wasLostFirst &&
      !this.#context.isOnLink(host.via ?? parseJoinTarget(host.address, 0).at.address)
    return this.#isTrusted && ![...this.#absences.values()].some(mayServeUnseen)
  }

  add(host: Host): void {
    if (this.#absences.has(host.address)) return
    this.#absences.set(host.address, { host, routesUntil: this.#options.clock.now() + staleRoutesMs })
    this.#restart()
  }

  /** Call with each plan. */
  update(isAlone: boolean, isObsolete: (host: Host) => boolean): void {
    for (const [address, absence] of this.#absences) {
      const isSettled = !isAlone && !this.#mayHaveRoutes(absence)
      if (isSettled || isObsolete(absence.host)) this.#absences.delete(address)
    }
    if (isAlone === this.#isAlone) return
    for (const absence of this.#absences.values()) absence.wasLostFirst = absence.state === 'filtered'
    this.#isAlone = isAlone
    this.#isTrusted = undefined
    this.#cut = undefined
    this.#restart()
  }

  /** Call when a BGP session has come up. */
  sessionUp(): void {
    this.#hadSession = true
    if (this.#isAlone && !this.#isTrusted) this.#restart()
  }

  #restart(): void {
    this.#round++
    this.#rounds.within(0)
  }

  async #probe(): Promise<void> {
    if (this.#isAlone && !this.#hadSession) return
    const round = ++this.#round
    const absences = [...this.#absences.values()].filter(each => this.#isAlone || this.#mayHaveRoutes(each))
    const states = await (this.#isAlone ? this.#probeWithRouter(absences) : this.#probeHosts(absences))
    if (round !== this.#round) return

    const allowed = this.allowsTakeover
    this.#isTrusted = states !== undefined
    const changed = absences.filter((absence, i) => states && absence.state !== states[i])
    if (states) for (const [i, absence] of absences.entries()) absence.state = states[i]
    for (const absence of changed) this.#onResult(absence)

    if (changed.length > 0 || allowed !== this.allowsTakeover) this.#context.changed()
    if (this.routed.length > 0 || (this.#isAlone && !this.allowsTakeover)) this.#rounds.within(reprobeMs)
  }

  #onResult(absence: Absence): void {
    const { host, state } = absence
    if (!isDown(state) || !this.#mayHaveRoutes(absence) || this.#absences.get(host.address) !== absence)
      return
    // The kernel has closed the sessions of a speaker that has exited.
    if (state === 'dead' || host.routes !== 'retained') absence.routesUntil = Number.NEGATIVE_INFINITY
    this.#context.failed(host, state)
  }

  #probeHosts(absences: readonly Absence[]): Promise<readonly HostState[]> {
    const { membership } = this.#options
    return Promise.all(
      absences.map(({ host, state }) => {
        const waitMs = Math.max(minProbeMs[state ? 'later' : 'first'], (membership?.takeoverMs ?? 0) / 4)
        return probeHost(this.#options, parseJoinTarget(host.address, 0).at, host.via, waitMs)
      }),
    )
  }

  /** Resolves to undefined if the results would not count. */
  async #probeWithRouter(absences: readonly Absence[]): Promise<readonly HostState[] | undefined> {
    const { clock } = this.#options
    const startedAt = clock.now()
    const router = this.#context.probeRouters()
    const cut = this.#cut
    const isReturning = cut && startedAt - cut.until < Math.min(returnMs, 2 * (cut.until - cut.from))
    const states = isReturning ? undefined : this.#probeHosts(absences)
    if (!(await router)) {
      this.#cut = { from: cut?.from ?? startedAt, until: clock.now() }
      return undefined
    }
    const isLate = clock.now() - startedAt > minProbeMs.later
    if (!states || !isLate) return states

    // A late answer may be the end of a short cut, in which the probes of the hosts were lost. A cut may
    // also begin right after the answer, so a host is dead only if it is silent both times.
    const [before, after] = await Promise.all([states, this.#probeHosts(absences)])
    return after.map((state, i) => (state === 'dead' ? (before[i] ?? state) : state))
  }

  [Symbol.dispose](): void {
    this.#round++
    this.#isAlone = false
    this.#rounds.cancel()
  }
}
