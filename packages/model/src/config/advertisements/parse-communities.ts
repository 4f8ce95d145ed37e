import type { FieldPath } from '../../resources/field-path.ts'
import type { Community } from '../../resources/types.generated.ts'
import { invalidValue } from '../../resources/value-kinds.ts'
import { appliedAfter, byAge } from '../age.ts'
import { canonicalCommunity } from './community.ts'

/** Maps each alias of the Community objects to its value, or to undefined if the value is invalid. Names must be unique. */
export function parseCommunityAliases(
  communities: readonly Community[],
  pathOf: (community: Community) => FieldPath,
): ReadonlyMap<string, string | undefined> {
  const aliases = new Map<string, string | undefined>()
  const definedAt = new Map<string, { readonly path: FieldPath; readonly metadata: Community['metadata'] }>()
  for (const community of [...communities].sort((a, b) => byAge(a.metadata, b.metadata))) {
    const list = pathOf(community).at('spec').at('communities')
    for (const [i, { name = '', value = '' }] of (community.spec.communities ?? []).entries()) {
      const path = list.at(i)
      const canonical = canonicalCommunity(value)
      if (canonical === undefined) path.at('value').error(invalidValue('community', value))
      const earlier = definedAt.get(name)
      if (earlier !== undefined) {
        const isEarlier = appliedAfter(earlier.metadata, community.metadata)
        const [at, other] = isEarlier ? [earlier.path, path] : [path, earlier.path]
        const definition = `Community "${other.name}" (${other.field})`
        at.at('name').error(
          `"${name}" is defined already by ${definition}: remove or rename one of them`,
          'whole',
          'conflict',
        )
        continue
      }
      definedAt.set(name, { path, metadata: community.metadata })
      aliases.set(name, canonical)
    }
  }
  return aliases
}
