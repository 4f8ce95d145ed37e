const units: readonly (readonly [seconds: number, name: string])[] = [
  [86_400, 'd'],
  [3600, 'h'],
  [60, 'min'],
]

/** Formats a duration: `4 s`, `12 min`, `3 h`, `8 d`. */
export function duration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  for (const [size, name] of units) if (seconds >= 2 * size) return `${Math.floor(seconds / size)} ${name}`
  return `${seconds} s`
}

/** Formats a short duration: `260 ms`, `1.4 s`. */
export function shortDuration(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}

const numbers = new Intl.NumberFormat('en')

/** Formats a number: `10,000`. */
export const number = (value: number): string => numbers.format(value)

/** Formats a fraction: `7 %`. Never rounds to 0 % or 100 %. */
export function percent(share: number): string {
  if (share > 0 && share < 0.01) return '< 1 %'
  if (share < 1 && share > 0.99) return '> 99 %'
  return `${Math.round(share * 100)} %`
}

/** A count with its noun: `1 address`, `3 addresses`. */
export const plural = (count: number, singular: string, many = `${singular}s`): string =>
  `${number(count)} ${count === 1 ? singular : many}`

const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' })
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })

/** Formats the time of day, with the date unless it is today: `14:03:21`, `3 Feb 14:03:21`. */
export function timeOfDay(at: string, now: number): string {
  const date = new Date(at)
  const today = new Date(now).toDateString() === date.toDateString()
  return today ? clock.format(date) : `${day.format(date)} ${clock.format(date)}`
}

/** Formats bytes: `84 MB`. */
export const megabytes = (bytes: number): string => `${number(Math.round(bytes / 1_000_000))} MB`

/** Lists the first names and counts the rest: `a, b, c and 7 more`. */
export function truncatedList(names: readonly string[], limit = 4): string {
  if (names.length <= limit + 1) return names.join(', ')
  return `${names.slice(0, limit).join(', ')} and ${number(names.length - limit)} more`
}

/** The noun for what fails over. */
export const unitOf = (totals: { readonly areGenerated?: true } | undefined): string =>
  totals?.areGenerated ? 'VIP' : 'Service'

/** The words for each verdict. */
export const verdictNames = {
  serving: 'serving',
  noStandby: 'no standby',
  degraded: 'degraded',
  down: 'down',
  unknown: 'unknown',
} as const
