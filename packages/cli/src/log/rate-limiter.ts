/** Maximum number of lines with the same message within `periodMs`. */
const maxLines = 5
const periodMs = 60_000

interface Repeated {
  lines: number
  readonly last: { readonly level: string; readonly component?: string }
}

/** Options of a `LogRateLimiter`. */
export interface LogRateLimiterOptions {
  readonly write: (line: string) => void
  /** Schedules a callback without keeping the process alive. */
  readonly later: (run: () => void, ms: number) => void
}

/**
 * Rate-limits repeated log messages, such as one for each of thousands of addresses. The first lines are
 * written, and after a minute a summary counts the rest.
 */
export class LogRateLimiter {
  readonly #options: LogRateLimiterOptions
  readonly #messages = new Map<string, Repeated>()

  constructor(options: LogRateLimiterOptions) {
    this.#options = options
  }

  /** @param line JSON with `level` and `msg` */
  write(line: string): void {
    const { level, component, msg } = JSON.parse(line) as Repeated['last'] & { readonly msg?: string }
    const key = `${level} ${component} ${msg}`
    const known = this.#messages.get(key)
    if (known) known.lines++
    else {
      this.#messages.set(key, { lines: 1, last: { level, ...(component !== undefined && { component }) } })
      this.#options.later(() => this.#report(key, msg ?? ''), periodMs)
    }
    if ((known?.lines ?? 1) <= maxLines) this.#options.write(line)
  }

  #report(key: string, msg: string): void {
    const { lines, last } = this.#messages.get(key) ?? { lines: 0, last: { level: 'info' } }
    this.#messages.delete(key)
    const more = lines - maxLines
    if (more <= 0) return
    const time = new Date().toISOString()
    this.#options.write(JSON.stringify({ ...last, time, msg: `${msg}: ${more} more times within a minute` }))
  }
}
