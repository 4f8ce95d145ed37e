import { isFlag } from './setting-error.ts'

/** Suggests repeating a flag that was given a list of valid values; undefined for any other text. */
export function repeatFlagHint(
  flag: string,
  text: string,
  isValid: (value: string) => boolean,
): string | undefined {
  const all = text.split(/[\s,;]+/).filter(value => value !== '')
  if (all.length < 2 || !all.every(isValid)) return undefined
  if (!isFlag(flag)) return 'write one list item for each value'
  return `repeat the flag for each value: ${all.map(value => `${flag} ${value}`).join(' ')}`
}
