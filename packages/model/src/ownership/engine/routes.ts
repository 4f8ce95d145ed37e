import type { VersionedMap } from '@carillon/runtime/unstable'
import { RoutePlan, type RouteSource } from '../bgp/route-plan.ts'
import type { Draft } from './draft.ts'

/** Groups the BGP routes of the Services that have changed by prefix. */
export function routesAfter(draft: Draft, routes: VersionedMap<RoutePlan>): VersionedMap<RoutePlan> {
  const changed = new Set<string>()
  const byPrefix = new Map<string, { readonly before: RoutePlan; readonly added: RouteSource[] }>()
  for (const [key, after] of draft.changes) {
    const before = draft.before.get(key)
    if (before?.bgp === after?.bgp && before?.entry === after?.entry) continue
    changed.add(key)
    for (const route of [...(before?.bgp?.routes ?? []), ...(after?.bgp?.routes ?? [])]) {
      const { prefix } = route
      if (!byPrefix.has(prefix))
        byPrefix.set(prefix, { before: routes.get(prefix) ?? new RoutePlan(route, []), added: [] })
    }
    for (const { prefix } of after?.bgp?.routes ?? []) byPrefix.get(prefix)?.added.push(after as RouteSource)
  }
  return routes.with(
    new Map(Array.from(byPrefix, ([prefix, { before, added }]) => [prefix, before.with(changed, added)])),
  )
}
