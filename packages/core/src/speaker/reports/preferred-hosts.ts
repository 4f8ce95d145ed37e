import type { Problem, Snapshot } from '@carillon/model'
import { isGenerated } from '@carillon/model/unstable'
import type { Clock, Logger } from '@carillon/runtime'
import { Debounce, listed, nearest, sameList } from '@carillon/runtime/unstable'
import type { Vips } from '../inputs/vip-inputs.ts'
import type { Messages } from '../messages.ts'

interface PreferredHostsContext {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly messages: Messages
}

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

const shortNameOf = (host: string): string => host.replace(/\..*/, '').toLowerCase()

/** The member that a name probably means. The usual mistake is a short name in place of a full one. */
const closestHost = (host: string, members: readonly string[]): string | undefined =>
  members.find(member => shortNameOf(member) === shortNameOf(host)) ?? nearest(host, members)

/** Warns about preferred hosts that have never been members and have no Node object. */
export class PreferredHosts implements Disposable {
  readonly #context: PreferredHostsContext
  readonly #warning: Debounce
  readonly #seen = new Set<string>()
  #inputs: readonly unknown[] = []
  /** By host. */
  #problems: ReadonlyMap<string, Problem> = new Map()
  readonly #logged = new Set<string>()

  constructor(context: PreferredHostsContext) {
    this.#context = context
    this.#warning = new Debounce(context.clock, () => this.#logProblems())
  }

  get problems(): readonly Problem[] {
    return [...this.#problems.values()]
  }

  /**
   * @param members the names of the current members, including this node
   * @param named see `SpeakerOptions.namedHosts`
   */
  update(
    { snapshot, list }: Pick<Vips, 'snapshot' | 'list'>,
    members: Iterable<string>,
    named?: readonly string[],
  ): void {
    const { node, messages } = this.#context
    const { l2Advertisements, nodes } = snapshot
    for (const name of members) this.#seen.add(name)
    const inputs = [l2Advertisements, list?.preferredHosts, named, nodes, this.#seen.size]
    if (sameList(inputs, this.#inputs)) return
    this.#inputs = inputs
    /** The advertisement that prefers each host, unless it is generated. */
    const preferred = new Map<string, string | undefined>(list?.preferredHosts.map(host => [host, undefined]))
    for (const host of named ?? []) preferred.set(host, undefined)
    for (const ad of l2Advertisements) {
      const { name } = ad.metadata
      for (const host of preferredBy(ad)) preferred.set(host, isGenerated(ad) ? undefined : name)
    }
    for (const host of this.#seen) preferred.delete(host)
    for (const { metadata } of nodes) preferred.delete(metadata.labels[hostnameLabel] ?? '')
    const known = listed([...this.#seen].sort(), maxHosts)
    this.#problems = new Map(
      Array.from(preferred, ([host, advertisement]) => {
        const unknown = { host, known, closest: closestHost(host, [...this.#seen]), advertisement, node }
        return [host, { severity: 'warning', ...messages.unknownPreferredHost(unknown) }]
      }),
    )
    if ([...preferred.keys()].some(host => !this.#logged.has(host))) this.#warning.within(startupMs)
  }

  #logProblems(): void {
    for (const [host, { message }] of this.#problems) {
      if (!this.#logged.has(host)) this.#context.log.warn({ host }, message)
      this.#logged.add(host)
    }
  }

  [Symbol.dispose](): void {
    this.#warning.cancel()
  }
}
