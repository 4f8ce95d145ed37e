import type { ManifestFile } from '@carillon/core'
import { excerpt } from '@carillon/core/unstable'
import type { Problem } from '@carillon/model'
import { compareText } from '@carillon/runtime/unstable'
import { type Printer, paint } from '../terminal.ts'

/** Sorts errors before warnings, then by file and line. */
const byPlace = (a: Problem, b: Problem): number =>
  compareText(a.severity, b.severity) ||
  compareText(a.place?.file ?? '', b.place?.file ?? '') ||
  (a.place?.line ?? 0) - (b.place?.line ?? 0)

/**
 * Formats problems, errors first: file, line, severity, object, field and cause, followed by the marked line
 * of the manifest. Unknown parts are omitted.
 */
export function problemLines(
  problems: readonly Problem[],
  terminal: Printer,
  files: readonly ManifestFile[] = [],
): readonly string[] {
  return problems.toSorted(byPlace).flatMap(({ severity, kind, namespace, name, field, message, place }) => {
    const object = namespace === undefined || name === '' ? name : `${namespace}/${name}`
    const words =
      place && kind === 'Manifest'
        ? []
        : [kind === 'Configuration' && field ? '' : kind, object, field].filter(Boolean)
    const parts = [
      ...(place ? [`${place.file}:${place.line}`] : []),
      paint(terminal, severity === 'error' ? 'red' : 'yellow', severity),
      ...(words.length > 0 ? [words.join(' ')] : []),
      message,
    ]
    return [parts.join(': '), ...(place ? excerpt(place, files) : [])]
  })
}
