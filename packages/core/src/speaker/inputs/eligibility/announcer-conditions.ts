import type {
  Announcer,
  AnnouncerCapability,
  Config,
  L2Ad,
  LabelMap,
  NodeConditions,
  SpeakerRole,
} from '@carillon/model'
import { matchesAny, roleOf, withAddressesOf } from '@carillon/model/unstable'
import type { Family } from '@carillon/runtime'

/** The part of an `AnnouncerRunner` that reports whether the announcer works. */
export interface CapabilitySource {
  readonly announcer: Announcer
  ability(): AnnouncerCapability
}

const layer2Roles: readonly (readonly [duty: SpeakerRole, family: Family])[] = [
  ['ipv4', 4],
  ['ipv6', 6],
]

/** Returns the interface names listed by the L2Advertisements that select a node with these labels. */
function interfacesFor({ pools }: Pick<Config, 'pools'>, labels: LabelMap): readonly string[] {
  const ads = new Set(pools.flatMap(pool => pool.l2Advertisements))
  return [...ads].flatMap(ad => (matchesAny(ad.nodeSelectors, labels) ? ad.interfaces : []))
}

/**
 * Filters `subnets` (by interface name) down to the subnets containing pool addresses that this node may
 * announce on that interface.
 */
function subnetsFor(
  { pools }: Pick<Config, 'pools'>,
  labels: LabelMap,
  subnets: ReadonlyMap<string, ReadonlySet<string>>,
): ReadonlySet<string> {
  const found = new Set<string>()
  for (const [name, prefixes] of subnets) {
    const announced = pools.filter(({ l2Advertisements }) =>
      l2Advertisements.some(
        ({ interfaces, nodeSelectors }) =>
          (interfaces.length === 0 || interfaces.includes(name)) && matchesAny(nodeSelectors, labels),
      ),
    )
    for (const prefix of withAddressesOf(announced, prefixes)) found.add(prefix)
  }
  return found
}

/**
 * See `NodeConditions.subnetLinks`.
 *
 * @param published the result of `subnetsFor`
 */
function subnetLinksFor(
  { pools }: Pick<Config, 'pools'>,
  labels: LabelMap,
  subnets: ReadonlyMap<string, ReadonlySet<string>>,
  published: ReadonlySet<string>,
): ReadonlyMap<string, ReadonlySet<string>> {
  const found = new Map<string, ReadonlySet<string>>()
  for (const prefix of published) {
    const links = new Set([...subnets.keys()].filter(name => subnets.get(name)?.has(prefix)))
    const isElsewhere = ({ interfaces, nodeSelectors }: L2Ad): boolean =>
      interfaces.length > 0 && !interfaces.some(name => links.has(name)) && matchesAny(nodeSelectors, labels)
    const restricted = pools.filter(({ l2Advertisements }) => l2Advertisements.some(isElsewhere))
    if (withAddressesOf(restricted, [prefix]).length > 0) found.set(prefix, links)
  }
  return found
}

const isUsable = ({ unable, interfaces }: AnnouncerCapability, name: string): boolean =>
  unable === undefined && interfaces?.has(name) !== false

/**
 * Selects the announcers that determine whether a role is available. An announcer without `ability`, such as
 * a DNS updater, does not make an address reachable, so it counts only if no matching announcer has
 * `ability`.
 */
function announcersFor(
  announcers: readonly CapabilitySource[],
  serves: (announcer: Announcer) => boolean,
): readonly CapabilitySource[] {
  const found = announcers.filter(({ announcer }) => serves(announcer))
  const reporting = found.filter(({ announcer }) => announcer.ability)
  return reporting.length > 0 ? reporting : found
}

/**
 * Derives a node's conditions from its announcers. A role or interface is unavailable only if every announcer
 * for it says so. In the result, `lost` contains only subnets whose link is down; `LocalConditions` adds the
 * other causes.
 */
export function announcerConditions(
  announcers: readonly CapabilitySource[],
  config: Pick<Config, 'pools'>,
  labels: LabelMap,
): NodeConditions {
  const unable: Partial<Record<SpeakerRole, string>> = {}
  const without: Partial<Record<SpeakerRole, ReadonlySet<string>>> = {}
  const linksUp = new Set<SpeakerRole>()
  const names = interfacesFor(config, labels)
  const [reachableSubnets, downSubnets] = [new Map<string, ReadonlySet<string>>(), new Set<string>()]
  const abilities = (serves: (announcer: Announcer) => boolean): readonly AnnouncerCapability[] => {
    const found = announcersFor(announcers, serves).map(entry => entry.ability())
    // A program that passes no announcers reads the plan and announces the addresses itself.
    if (found.length > 0 || announcers.length === 0) return found
    return [{ unable: 'this speaker has no announcer for the protocol' }]
  }
  const reason = (all: readonly AnnouncerCapability[]): string | undefined =>
    all.every(entry => entry.unable !== undefined) ? all[0]?.unable : undefined
  for (const [role, family] of layer2Roles) {
    const all = abilities(
      announcer => roleOf(announcer).advertises === 'layer2' && announcer.families.includes(family),
    )
    const why = reason(all)
    if (why !== undefined) unable[role] = why
    const subnets = all.flatMap(entry => [...(entry.subnets ?? [])])
    const missing = new Set(
      [...names, ...subnets.map(([name]) => name)].filter(
        name => all.length > 0 && !all.some(entry => isUsable(entry, name)),
      ),
    )
    if (why === undefined && missing.size > 0) without[role] = missing
    if (without[role] && !subnets.some(([name]) => missing.has(name))) linksUp.add(role)
    for (const [name, prefixes] of subnets) {
      if (missing.has(name)) for (const prefix of prefixes) downSubnets.add(prefix)
      else reachableSubnets.set(name, new Set([...(reachableSubnets.get(name) ?? []), ...prefixes]))
    }
  }
  const why = reason(abilities(announcer => roleOf(announcer).advertises === 'bgp'))
  if (why !== undefined) unable.bgp = why
  // A subnet is not down while another interface still reaches it.
  for (const prefixes of reachableSubnets.values()) for (const prefix of prefixes) downSubnets.delete(prefix)
  const announced = config.pools.filter(({ l2Advertisements }) => l2Advertisements.length > 0)
  const linkDown = new Set(withAddressesOf(announced, downSubnets))
  const subnets = subnetsFor(config, labels, reachableSubnets)
  const subnetLinks = subnetLinksFor(config, labels, reachableSubnets, subnets)
  return {
    unable,
    without,
    ...(linksUp.size > 0 && { linksUp }),
    ...(subnetLinks.size > 0 && { subnetLinks }),
    ...(linkDown.size > 0 && { lost: linkDown }),
    ...(subnets.size > 0 && { subnets }),
  }
}
