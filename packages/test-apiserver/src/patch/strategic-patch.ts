import { equal } from '../api/equal.ts'
import { type Fields, isFields } from '../api/object.ts'
import { badRequest } from '../api/status.ts'
import { below, type Schema } from '../schema/schema.ts'

const setOrder = '$setElementOrder/'
const deleteFrom = '$deleteFromPrimitiveList/'

/**
 * Applies a strategic merge patch: like a merge patch, but lists with a merge key in the schema are merged.
 * The value may change in place. @throws Refusal 400
 */
export function strategicPatch(schema: Schema | undefined, value: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch
  const directive = patch.$patch
  if (directive === 'replace') return without(patch)
  if (directive === 'delete') return undefined
  if (directive !== undefined && directive !== 'merge')
    throw badRequest(
      `unknown $patch: ${typeof directive === 'string' ? directive : JSON.stringify(directive)}`,
    )
  const result: Fields = isFields(value) ? value : {}
  const { $retainKeys: retained } = patch
  if (Array.isArray(retained)) for (const key in result) if (!retained.includes(key)) delete result[key]
  for (const [key, part] of Object.entries(patch)) {
    if (key === '$patch' || key === '$retainKeys' || key.startsWith(setOrder)) continue
    if (key.startsWith(deleteFrom)) {
      const name = key.slice(deleteFrom.length)
      const list = result[name]
      if (Array.isArray(list) && Array.isArray(part))
        result[name] = list.filter(item => !part.some(removed => equal(removed, item)))
      continue
    }
    merge(result, key, part, schema && below(schema, key))
  }
  for (const [key, order] of Object.entries(patch))
    if (key.startsWith(setOrder)) sort(result, key.slice(setOrder.length), order, schema)
  return result
}

const without = ({ $patch: _, ...rest }: Fields): Fields => rest

function merge(result: Fields, key: string, part: unknown, field: Schema | undefined): void {
  const merged = Array.isArray(part)
    ? mergeList(field, result[key], part)
    : strategicPatch(field, result[key], part)
  // A patch of null removes the field, and `$patch: delete` yields undefined.
  if (merged === null || merged === undefined) delete result[key]
  else result[key] = merged
}

function mergeList(schema: Schema | undefined, value: unknown, patch: readonly unknown[]): unknown[] {
  if (schema?.['x-kubernetes-patch-strategy'] !== 'merge') return [...patch]
  const list: unknown[] = Array.isArray(value) ? [...value] : []
  const key = schema['x-kubernetes-patch-merge-key']
  if (key === undefined) {
    for (const item of patch) if (!list.some(other => equal(other, item))) list.push(item)
    return list
  }
  if (patch.some(item => isFields(item) && item.$patch === 'replace'))
    return patch.filter(item => isFields(item) && item.$patch !== 'replace')
  for (const item of patch) {
    if (!isFields(item) || item[key] === undefined)
      throw badRequest(`an item of a list has no ${key}, by which the list is merged`)
    const index = list.findIndex(other => isFields(other) && equal(other[key], item[key]))
    const merged = strategicPatch(schema.items, index < 0 ? undefined : list[index], item)
    if (merged === undefined) {
      if (index >= 0) list.splice(index, 1)
    } else if (index < 0) list.push(merged)
    else list[index] = merged
  }
  return list
}

/** Sorts items as in `$setElementOrder`; items that it does not list stay behind their predecessors. */
function sort(result: Fields, name: string, order: unknown, schema: Schema | undefined): void {
  const list = result[name]
  if (!Array.isArray(list) || !Array.isArray(order)) return
  const key = (schema && below(schema, name))?.['x-kubernetes-patch-merge-key']
  const positionOf = (item: unknown): number =>
    order.findIndex(other =>
      key === undefined
        ? equal(other, item)
        : isFields(other) && isFields(item) && equal(other[key], item[key]),
    )
  let last = -1
  result[name] = list
    .map((item, index) => {
      const position = positionOf(item)
      if (position >= 0) last = position
      return { item, place: position >= 0 ? position : last + 0.5, index }
    })
    .sort((a, b) => a.place - b.place || a.index - b.index)
    .map(({ item }) => item)
}
