import { isRecord, nearest } from '@carillon/runtime/unstable'

/** A warning for each field that resembles a missing known field. Other fields are allowed, because programs pass their own objects. */
export function nearMisses(subject: string, value: unknown, known: readonly string[]): string[] {
  if (!isRecord(value)) return []
  return Object.keys(value).flatMap(name => {
    const meant = known.includes(name) ? undefined : nearest(name, known)
    return meant === undefined || meant in value
      ? []
      : `${subject}: "${name}" is ignored; did you mean "${meant}"?`
  })
}
