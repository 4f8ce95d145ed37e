import { env } from 'node:process'

/** Reads a positive integer from an environment variable. Throws if the value is invalid. */
export function count(name: string, fallback: number): number {
  const text = env[name]
  if (text === undefined || text === '') return fallback
  return positiveInteger(name, text)
}

/** Reads comma-separated positive integers from an environment variable, without duplicates. Throws if one is invalid. */
export function counts(name: string, fallback: readonly number[]): readonly number[] {
  const text = env[name]
  if (text === undefined || text === '') return fallback
  return [...new Set(text.split(',').map(word => positiveInteger(name, word)))]
}

function positiveInteger(name: string, text: string): number {
  const value = Number(text)
  if (!Number.isInteger(value) || value < 1)
    throw new Error(`${name} must be a positive integer, not "${text}"`)
  return value
}

/** Reads a comma-separated subset of `all` from an environment variable. Throws on an unknown value. */
export function choice<Word extends string>(
  name: string,
  all: readonly Word[],
  fallback: readonly NoInfer<Word>[] = all,
): readonly Word[] {
  const text = env[name]
  if (text === undefined || text === '') return fallback
  return text.split(',').map(word => {
    const found = all.find(candidate => candidate === word.trim())
    if (found === undefined)
      throw new Error(`${name}: unknown value "${word}"; valid values are ${all.join(', ')}`)
    return found
  })
}
