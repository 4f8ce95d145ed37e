import { type AddressBytes, formatAddress, type HostRouteHop, type Link } from '@carillon/runtime'
import { isOnLink } from '../local/on-link.ts'
import { GRACEFUL_SHUTDOWN } from '../rib/path-attributes.ts'
import { lengthOf } from '../wire/as-path.ts'
import { originCodes } from '../wire/iana.ts'
import type { AsSegment, Attributes } from '../wire/message.ts'

/** A received path to a prefix. */
export interface Path {
  /** One address, or a global and a link-local one. */
  readonly nextHops: readonly string[]
  readonly localPref: number
  readonly length: number
  readonly origin: number
  /** The first AS of the path; undefined for a path of our AS, and for an aggregate. */
  readonly neighbourAs: number | undefined
  readonly med: number
}

/** The session properties that a path depends on. */
export interface PathSource {
  /** The peer is in our AS. */
  readonly internal: boolean
  /** Our AS on the session. */
  readonly localAs: number
}

/** The usual router default for a missing LOCAL_PREF. */
const defaultLocalPref = 100

function neighbourAsOf(path: readonly AsSegment[]): number | undefined {
  const first = path.find(({ type }) => type === 'sequence' || type === 'set')
  return first?.type === 'sequence' ? first.as[0] : undefined
}

function localPrefOf({ communities, localPref = defaultLocalPref }: Attributes, internal: boolean): number {
  // The router is about to stop forwarding, so any other path is better (RFC 8326 section 4).
  if (communities?.includes(GRACEFUL_SHUTDOWN)) return 0
  return internal ? localPref : defaultLocalPref
}

/** The path of an UPDATE; undefined if the AS_PATH contains our own AS, which is a loop (RFC 4271 section 9.1.2). */
export function pathOf(
  attributes: Attributes,
  nextHops: readonly AddressBytes[],
  { internal, localAs }: PathSource,
): Path | undefined {
  const { asPath = [], origin = 'incomplete', med = 0 } = attributes
  if (asPath.some(({ as }) => as.includes(localAs))) return undefined
  return {
    nextHops: nextHops.map(formatAddress),
    localPref: localPrefOf(attributes, internal),
    length: lengthOf(asPath),
    origin: originCodes[origin],
    neighbourAs: neighbourAsOf(asPath),
    med,
  }
}

/** Selects all equally best paths, using the steps of RFC 4271 section 9.1.2.2 that apply to a host. */
export function bestPaths<Candidate extends Path>(paths: readonly Candidate[]): readonly Candidate[] {
  const order = (a: Path, b: Path): number =>
    b.localPref - a.localPref || a.length - b.length || a.origin - b.origin
  const [first] = [...paths].sort(order)
  const equal = first ? paths.filter(path => order(first, path) === 0) : []
  // MEDs are comparable only between paths from the same neighbouring AS (section 9.1.2.2 c).
  return equal.filter(({ neighbourAs, med }) =>
    equal.every(other => other.neighbourAs !== neighbourAs || other.med >= med),
  )
}

/**
 * The gateway of a path, which has to be on a subnet of this host. `link`: index of the interface of the
 * session, for link-local addresses.
 */
export function hopOf(
  { nextHops }: Path,
  links: readonly Link[],
  link: number | undefined,
): HostRouteHop | undefined {
  const usable = links.filter(({ up, carrier, loopback }) => up && carrier && !loopback)
  const own = new Set(links.flatMap(({ addresses }) => addresses.map(({ address }) => address)))
  for (const address of nextHops) {
    if (own.has(address)) continue
    const found = /^fe[89ab]/.test(address)
      ? usable.find(({ index }) => index === link)
      : usable.find(candidate => isOnLink(address, [candidate]))
    if (found) return { address, link: found.index }
  }
  return undefined
}
