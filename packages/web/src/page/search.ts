/** Tests the fields of an item, which are in lower case. */
export type Matcher = (fields: readonly string[]) => boolean

/**
 * Plain text matches any part of a field. Text with a comma is a list of names, one of which must equal a field,
 * so that an alert about 10.0.0.1 does not lead to 10.0.0.10 too.
 */
export function matcherOf(text: string): Matcher {
  const search = text.trim().toLowerCase()
  if (!search.includes(',')) return fields => fields.some(field => field.includes(search))

  const names = new Set(search.split(',').map(name => name.trim()))
  names.delete('')
  return fields => fields.some(field => names.has(field))
}

/** Returns the items that match a search. */
export function matching<Item>(
  items: readonly Item[],
  search: string,
  fieldsOf: (item: Item) => readonly (string | undefined)[],
): readonly Item[] {
  if (search === '') return items
  const matches = matcherOf(search)
  return items.filter(item => matches(fieldsOf(item).map(field => field?.toLowerCase() ?? '')))
}

/** The search for exactly one name. */
export const exactly = (name: string): string => `${name},`
