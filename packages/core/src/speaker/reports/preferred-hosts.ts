import type { Problem, Snapshot } from '@carillon/model'
import type { Clock, Logger } from '@carillon/runtime'
import { Debounce, listed } from '@carillon/runtime/unstable'

const hostnameLabel = 'kubernetes.io/hostname'

/** How long a preferred host may be unknown before that is logged, because hosts start one by one. */
const startupMs = 5000

/** Maximum number of known hosts listed in the message. */
const maxHosts = 8

/** The host names in the preferences of an L2Advertisement. */
const preferredBy = ({ spec }: Snapshot['l2Advertisements'][number]): readonly string[] =>
  (spec.preferredNodeSelectors ?? []).flatMap(({ preference }) => [
    ...[preference.matchLabels?.[hostnameLabel] ?? []].flat(),
    ...(preference.matchExpressions ?? []).flatMap(({ key, operator, values = [] }) =>
      key === hostnameLabel && operator === 'In' ? values : [],
    ),
  ])

/** Warns about preferred hosts (`--prefer`) that have never been members and have no Node object. */
export class PreferredHosts implements Disposable {
  readonly #warning: Debounce
  readonly #log: Logger
  readonly #seen = new Set<string>()
  /** By host. */
  #problems: ReadonlyMap<string, Problem> = new Map()
  readonly #logged = new Set<string>()

  constructor(clock: Clock, log: Logger) {
    this.#warning = new Debounce(clock, () => this.#logProblems())
    this.#log = log
  }

  get problems(): readonly Problem[] {
    return [...this.#problems.values()]
  }

  /** @param members the names of the current members, including this node */
  update({ l2Advertisements, nodes }: Snapshot, members: Iterable<string>): void {
    for (const name of members) this.#seen.add(name)
    const isKnown = (host: string): boolean =>
      this.#seen.has(host) || nodes.some(({ metadata }) => metadata.labels[hostnameLabel] === host)
    const problemOf = (name: string, host: string): Problem => ({
      severity: 'warning',
      kind: 'L2Advertisement',
      name,
      field: 'spec.preferredNodeSelectors',
      message: `the preferred host "${host}" has not joined the cluster: start it, or correct the name in --prefer or the manifest (known hosts: ${listed([...this.#seen].sort(), maxHosts)})`,
    })
    this.#problems = new Map(
      l2Advertisements.flatMap(ad =>
        preferredBy(ad)
          .filter(host => !isKnown(host))
          .map(host => [host, problemOf(ad.metadata.name, host)]),
      ),
    )
    if ([...this.#problems.keys()].some(host => !this.#logged.has(host))) this.#warning.within(startupMs)
  }

  #logProblems(): void {
    for (const [host, { message }] of this.#problems) {
      if (!this.#logged.has(host)) this.#log.warn({ host }, message)
      this.#logged.add(host)
    }
  }

  [Symbol.dispose](): void {
    this.#warning.cancel()
  }
}
