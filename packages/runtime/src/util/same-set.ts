/** Whether two sets have the same elements. Undefined equals only undefined. */
export function sameSet(a: ReadonlySet<string> | undefined, b: ReadonlySet<string> | undefined): boolean {
  if (!a || !b) return a === b
  if (a === b) return true
  if (a.size !== b.size) return false
  for (const name of a) if (!b.has(name)) return false
  return true
}

/** Whether two maps have the same entries. Undefined equals only undefined. */
export function sameMap<Value>(
  a: ReadonlyMap<string, Value> | undefined,
  b: ReadonlyMap<string, Value> | undefined,
): boolean {
  if (a === b) return true
  if (!a || a.size !== b?.size) return false
  for (const [key, value] of a) if (b.get(key) !== value) return false
  return true
}

/** The elements that are in exactly one of two sets. */
export const differingElements = (a: ReadonlySet<string>, b: ReadonlySet<string>): readonly string[] =>
  a === b ? [] : [...[...a].filter(element => !b.has(element)), ...[...b].filter(element => !a.has(element))]
