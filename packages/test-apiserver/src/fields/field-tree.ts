/**
 * A set of fields in the format of `fieldsV1`: `f:<name>` is a field, `k:<keys>` an item of a map list,
 * `v:<value>` an item of a set. Leaves are members, and so are nodes with a child `.`.
 */
export interface FieldTree {
  readonly [element: string]: FieldTree
}

/** A set of fields that is being built. */
export type MutableTree = Record<string, FieldTree>

/** A member without children. */
export const leaf: FieldTree = Object.freeze({})
const self = '.'

/** Whether the set is empty. An empty subtree is a leaf. */
export const isEmpty = (tree: FieldTree): boolean => {
  for (const _ in tree) return false
  return true
}

/** Whether the root of a subtree is a member itself. */
const isMember = (tree: FieldTree): boolean => isEmpty(tree) || tree[self] !== undefined

/** The fields in either set. */
export function union(a: FieldTree, b: FieldTree): FieldTree {
  const result: MutableTree = { ...a }
  for (const key in b) {
    const mine = a[key]
    const theirs = b[key] as FieldTree
    result[key] = mine === undefined ? theirs : joined(mine, theirs)
  }
  return result
}

function joined(a: FieldTree, b: FieldTree): FieldTree {
  if (isEmpty(a) && isEmpty(b)) return leaf
  const result = union(a, b) as MutableTree
  if (isMember(a) || isMember(b)) result[self] = leaf
  return result
}

/** The fields in `a` that are not in `b`. */
export function difference(a: FieldTree, b: FieldTree): FieldTree {
  const result: MutableTree = {}
  for (const key in a) {
    const mine = a[key] as FieldTree
    const theirs = b[key]
    if (theirs === undefined) {
      result[key] = mine
      continue
    }
    if (key === self) continue
    const left = remaining(mine, theirs, isMember(mine) && !isMember(theirs))
    if (left !== undefined) result[key] = left
  }
  return result
}

function remaining(mine: FieldTree, theirs: FieldTree, member: boolean): FieldTree | undefined {
  if (isEmpty(mine)) return member ? leaf : undefined
  const children = difference(without(mine), without(theirs))
  return withSelf(children, member)
}

/** The fields in both sets. */
export function intersection(a: FieldTree, b: FieldTree): FieldTree {
  const result: MutableTree = {}
  for (const key in a) {
    const mine = a[key] as FieldTree
    const theirs = b[key]
    if (theirs === undefined) continue
    if (key === self) {
      result[self] = leaf
      continue
    }
    const both = withSelf(intersection(without(mine), without(theirs)), isMember(mine) && isMember(theirs))
    if (both !== undefined) result[key] = both
  }
  return result
}

const without = (tree: FieldTree): FieldTree => {
  if (tree[self] === undefined) return tree
  const { [self]: _, ...rest } = tree
  return rest
}

function withSelf(children: FieldTree, member: boolean): FieldTree | undefined {
  if (isEmpty(children)) return member ? leaf : undefined
  return member ? { [self]: leaf, ...children } : children
}

/** The paths of the fields, as in error messages: `.spec.ports[port=80,protocol="TCP"].name`. */
export function paths(tree: FieldTree, prefix = ''): readonly string[] {
  return Object.entries(tree).flatMap(([element, below]) => {
    if (element === self) return prefix === '' ? [] : [prefix]
    const path = `${prefix}${elementText(element)}`
    return isEmpty(below) ? [path] : paths(below, path)
  })
}

function elementText(element: string): string {
  const rest = element.slice(2)
  if (element.startsWith('f:')) return `.${rest}`
  if (element.startsWith('v:')) return `[=${rest}]`
  const keys = JSON.parse(rest) as Readonly<Record<string, unknown>>
  return `[${Object.entries(keys)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join(',')}]`
}
