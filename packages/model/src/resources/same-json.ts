import type { Fields } from './value.ts'

/** Whether two JSON values are equal, in any order of their keys. Allocates nothing, because a list compares every object. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false
    for (let i = 0; i < a.length; i++) if (!sameJson(a[i], b[i])) return false
    return true
  }
  if (Array.isArray(b)) return false
  const left = a as Fields
  const right = b as Fields
  let fields = 0
  for (const key in left) {
    fields++
    if (!Object.hasOwn(right, key) || !sameJson(left[key], right[key])) return false
  }
  for (const _ in right) fields--
  return fields === 0
}
