import { type ActiveConfig, collect, type Problem, parseResource } from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'

/** Parses generated objects as a speaker would. */
export function parseGenerated(objects: readonly object[]): ActiveConfig {
  const parsed = objects.map(parseResource)
  const snapshot = collect(
    parsed.flatMap(result => result?.resource ?? []),
    parsed.flatMap(result => result?.problems ?? []),
  )
  return parseConfig(snapshot)
}

/** The errors that a speaker would report for these generated objects. */
export const configErrors = (objects: readonly object[]): readonly Problem[] =>
  parseGenerated(objects).problems.filter(({ severity }) => severity === 'error')
