/**
 * A deep copy of the arrays and plain objects in a value, for a later comparison. Other objects, such as class instances and functions,
 * keep their identity.
 */
export function copyPlain<Value>(value: Value, copies: Map<object, object> = new Map()): Value {
  if (typeof value !== 'object' || value === null) return value
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value
  // The value refers to itself.
  if (copies.has(value)) return copies.get(value) as Value

  const copy = Array.isArray(value) ? [...value] : { ...value }
  copies.set(value, copy)
  for (const [key, item] of Object.entries(value)) Reflect.set(copy, key, copyPlain(item, copies))
  return copy as Value
}
