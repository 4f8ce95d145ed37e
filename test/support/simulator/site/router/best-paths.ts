import type { Attributes } from '@carillon/bgp/wire'

/** A route to one prefix through one neighbour, which is also its next hop. */
export interface Path {
  /** The neighbour's address. */
  readonly peer: string
  readonly isInternal: boolean
  readonly attributes: Attributes
  /** When the connection that has carried the route was opened. */
  readonly connectedAt: number
}

/** The community 65535:0. */
const gracefulShutdown = 0xffff0000
const defaultPreference = 100

export interface ImportPolicy {
  /** The router lacks the policy of RFC 8326 section 4.1, as BIRD does by default. @default false */
  readonly ignoresGracefulShutdown?: boolean | undefined
}

/** Only an internal peer sets LOCAL_PREF (RFC 4271 section 5.1.5). */
function preferenceOf({ isInternal, attributes }: Path, policy: ImportPolicy): number {
  if (!policy.ignoresGracefulShutdown && attributes.communities?.includes(gracefulShutdown)) return 0
  if (!isInternal) return defaultPreference
  return attributes.localPref ?? defaultPreference
}

const asPathOf = ({ attributes }: Path): readonly number[] => attributes.asPath?.flatMap(({ as }) => as) ?? []

/** A missing MED counts as 0, which is the best value. */
const medOf = ({ attributes }: Path): number => attributes.med ?? 0

function withLowest(paths: readonly Path[], costOf: (path: Path) => number): readonly Path[] {
  const lowest = Math.min(...paths.map(costOf))
  return paths.filter(path => costOf(path) === lowest)
}

/** MED is comparable only between paths from the same neighbour AS. */
function withLowestMed(paths: readonly Path[]): readonly Path[] {
  const isBeaten = (path: Path): boolean =>
    paths.some(rival => asPathOf(rival)[0] === asPathOf(path)[0] && medOf(rival) < medOf(path))
  return paths.filter(path => !isBeaten(path))
}

/** The decision process of RFC 4271 section 9.1.2, without its last tie-breakers: all remaining paths share the traffic (ECMP). */
export function bestPaths(paths: readonly Path[], policy: ImportPolicy): readonly Path[] {
  const preferred = withLowest(paths, path => -preferenceOf(path, policy))
  const shortest = withLowest(preferred, path => asPathOf(path).length)
  return withLowest(withLowestMed(shortest), path => Number(path.isInternal))
}
