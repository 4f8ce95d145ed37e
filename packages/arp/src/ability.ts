import type { AnnouncerCapability } from '@carillon/model'
import { CarillonError, type Link } from '@carillon/runtime'
import { exclusionReason } from './eligibility.ts'
import type { InterfaceResponder } from './interface-responder.ts'
import type { Layer2Settings } from './options.ts'
import { formatReasons, type UnusableInterfaces } from './unusable-interfaces.ts'

const none: ReadonlySet<string> = new Set()
const noSubnets: NonNullable<AnnouncerCapability['subnets']> = new Map()

/** Builds the `Ability` of an announcer from its ready interfaces. If there are none, `why` supplies the reasons. */
export function abilityOn(
  protocol: string,
  names: Iterable<string>,
  subnets: NonNullable<AnnouncerCapability['subnets']>,
  why: () => readonly string[],
): AnnouncerCapability {
  const interfaces = new Set([...names].sort())
  if (interfaces.size > 0) return { interfaces, subnets }
  const reasons = why()
  const reason = reasons.length > 0 ? formatReasons(reasons) : 'none is eligible'
  // The subnets tell the speaker which links are down, also if they are the only ones.
  return {
    ...unable(`no interface is usable for ${protocol.toUpperCase()}: ${reason}`),
    ...(subnets.size > 0 && { subnets }),
  }
}

/** Explains, for each interface that the options select, why it is unusable. */
export function unusableReasons(
  responders: readonly InterfaceResponder[],
  links: readonly Link[],
  settings: Layer2Settings,
  unusable: UnusableInterfaces,
): readonly string[] {
  const failure = responders.find(responder => responder.error)?.error
  // Report only the first socket failure: the other interfaces most likely fail for the same reason.
  if (failure) {
    const { cause } = failure
    const missing = cause instanceof CarillonError ? cause.details.missing : undefined
    return [missing === undefined ? String(failure.details.why) : `${missing} is missing`]
  }
  const { interfaces } = settings
  const reasons = new Map<string, string>()
  if (interfaces !== 'all') for (const name of interfaces) reasons.set(name, 'does not exist')
  for (const link of links) {
    if (exclusionReason(link, settings) !== undefined) continue
    const opening = responders.find(responder => responder.link.index === link.index)?.state === 'opening'
    const why = unusable.reason(link.name) ?? (opening ? 'is not open yet' : 'has no carrier')
    reasons.set(link.name, why)
  }
  return Array.from(reasons, ([name, why]) => `${name} ${why}`)
}

/** The ability of an announcer that can announce nothing. */
export function unable(why: string): AnnouncerCapability {
  return { unable: why, interfaces: none }
}

export function sameAbility(a: AnnouncerCapability, b: AnnouncerCapability): boolean {
  const same = (x = none, y = none): boolean => x.size === y.size && [...x].every(name => y.has(name))
  const [before, after] = [a.subnets ?? noSubnets, b.subnets ?? noSubnets]
  return (
    a.unable === b.unable &&
    same(a.interfaces, b.interfaces) &&
    before.size === after.size &&
    [...before].every(([name, subnets]) => after.has(name) && same(subnets, after.get(name)))
  )
}
