import { sameJson } from '@carillon/model/unstable'
import { isFields } from '../fields.ts'

/** Applies a JSON merge patch (RFC 7396). */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch
  const result = new Map(Object.entries(isFields(target) ? target : {}))
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) result.delete(key)
    else result.set(key, mergePatch(result.get(key), value))
  }
  return Object.fromEntries(result)
}

/** The JSON merge patch that turns `from` into `to`; undefined if they are equal. */
export function patchBetween(from: unknown, to: unknown): unknown {
  if (!isFields(to)) return isSame(from, to) ? undefined : to
  const present = isFields(from) ? from : undefined
  const patch = new Map<string, unknown>()
  for (const [key, value] of Object.entries(to)) {
    const part = patchBetween(present?.[key], value)
    if (part !== undefined) patch.set(key, part)
  }
  for (const key of Object.keys(present ?? {})) if (!Object.hasOwn(to, key)) patch.set(key, null)
  return patch.size === 0 && present ? undefined : Object.fromEntries(patch)
}

/** Parsed JSON has no bigints, so a large integer is also compared with its rounded number. */
const isSame = (from: unknown, to: unknown): boolean =>
  typeof to === 'bigint' ? from === to || from === Number(to) : sameJson(from, to)
