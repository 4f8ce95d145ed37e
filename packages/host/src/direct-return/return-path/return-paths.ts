import { type Clock, familyOf, type Link } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'

export interface ReturnPathsOptions {
  readonly clock: Clock
  /** Resolves to whether a packet from the VIP passes the interface, or to undefined if there is no device to test with. */
  readonly probe: (vip: string, link: Link, timeoutMs: number) => Promise<boolean | undefined>
  /** Called when a path has been proven or has lost its proof. */
  readonly changed: () => void
}

/** The way from this node to the clients of a VIP through one interface. */
interface Path {
  readonly vip: string
  link: Link
  isProven: boolean
  /** Consecutive probes without a response. */
  misses: number
  dueAt: number
}

/** The timeout of a probe, and the shortest time between two rounds. */
const roundMs = 500
const maxProbesPerRound = 10
/** A proven path is probed at this interval, or less often so that the node sends about one probe per second. */
const recheckMs = 5000
const maxBackOffMs = 60_000
/** One lost probe, as during a failover, does not revoke a proof. */
const maxMisses = 3

/** Tracks through which interfaces this node can reply with a VIP as the source. A path is not used until a probe has proven it. */
export class ReturnPaths implements Disposable {
  readonly #options: ReturnPathsOptions
  #paths: ReadonlyMap<string, readonly Path[]> = new Map()
  #cancel: (() => void) | undefined
  #isProbing = false
  #roundEndsAt = 0

  constructor(options: ReturnPathsOptions) {
    this.#options = options
  }

  /** Sets the VIPs for which this node replies, and the interfaces towards clients. */
  update(vips: readonly string[], links: readonly Link[]): void {
    const before = this.#paths
    const usable = (vip: string): readonly Link[] =>
      links.filter(({ addresses }) => addresses.some(({ address }) => familyOf(address) === familyOf(vip)))
    this.#paths = new Map(
      vips.map(vip => [
        vip,
        usable(vip).map(link => {
          const known = before.get(vip)?.find(path => path.link.name === link.name)
          return known ? Object.assign(known, { link }) : { vip, link, isProven: false, misses: 0, dueAt: 0 }
        }),
      ]),
    )
    this.#schedule()
  }

  /** The names of the interfaces that are proven for a VIP. */
  provenFor(vip: string): readonly string[] {
    return (this.#paths.get(vip) ?? []).filter(path => path.isProven).map(path => path.link.name)
  }

  /** The names of the interfaces on which probes for a VIP get no response. */
  failedFor(vip: string): readonly string[] {
    return (this.#paths.get(vip) ?? []).filter(path => path.misses >= maxMisses).map(path => path.link.name)
  }

  #schedule(): void {
    if (this.#isProbing) return
    const { clock } = this.#options
    this.#cancel?.()
    const dueAt = [...this.#paths.values()]
      .flat()
      .reduce((first, path) => Math.min(first, path.dueAt), Infinity)
    if (dueAt === Infinity) return
    const delayMs = Math.max(0, Math.max(dueAt, this.#roundEndsAt) - clock.now())
    this.#cancel = clock.after(delayMs, () => void this.#probeDue())
  }

  async #probeDue(): Promise<void> {
    const { clock } = this.#options
    const all = [...this.#paths.values()].flat()
    const due = all.filter(({ dueAt }) => dueAt <= clock.now()).sort((a, b) => a.dueAt - b.dueAt)
    this.#isProbing = true
    this.#roundEndsAt = clock.now() + roundMs
    await Promise.all(due.slice(0, maxProbesPerRound).map(path => this.#probe(path, all.length)))
    this.#isProbing = false
    this.#schedule()
  }

  async #probe(path: Path, paths: number): Promise<void> {
    const { clock, probe, changed } = this.#options
    const wasProven = path.isProven
    const responded = await probe(path.vip, path.link, roundMs)
    // Without a witness, nothing has changed for a proven path: the neighbour table is empty while there is no traffic.
    if (responded !== undefined) path.misses = responded ? 0 : path.misses + 1
    path.isProven = responded === true || (wasProven && path.misses < maxMisses)
    const retryMs = backOffMs({ firstMs: roundMs, maxMs: maxBackOffMs }, path.misses - maxMisses + 1)
    const intervalMs = Math.max(recheckMs, paths * 1000)
    path.dueAt = clock.now() + (responded === false ? retryMs : intervalMs)
    if (path.isProven !== wasProven) changed()
  }

  [Symbol.dispose](): void {
    this.#paths = new Map()
    this.#cancel?.()
  }
}
