/** Text that overwrites the characters of a string from an offset on. */
export type TextPatch = readonly (readonly [offset: number, text: string])[]

/** Granularity of a patch, in characters. */
const blockLength = 32

/** The blocks in which `after` differs from `before`. Undefined if the lengths differ. */
export function diffText(before: string, after: string): TextPatch | undefined {
  if (before.length !== after.length) return undefined
  const patch: [number, string][] = []
  for (let at = 0; at < after.length; at += blockLength) {
    const block = after.slice(at, at + blockLength)
    if (!before.startsWith(block, at)) patch.push([at, block])
  }
  return patch
}

/** Applies a patch from the network. Returns undefined if the patch is malformed. */
export function applyPatch(before: string, patch: unknown): string | undefined {
  if (!Array.isArray(patch)) return undefined
  let after = ''
  for (const block of patch as readonly unknown[]) {
    const [offset, text]: readonly unknown[] = Array.isArray(block) ? block : []
    if (typeof offset !== 'number' || typeof text !== 'string' || offset < after.length) return undefined
    after += before.slice(after.length, offset) + text
  }
  return after + before.slice(after.length)
}
