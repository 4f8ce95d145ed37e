import { LogRateLimiter, type LogRateLimiterOptions } from './rate-limiter.ts'

/**
 * Selects the JSON lines that the text formats show. A move of VIPs is never rate-limited, because the speaker bounds those lines itself.
 * Its message is complete, so its fields and the line with the totals are omitted.
 */
export function textLog(options: LogRateLimiterOptions): { write(line: string): void } {
  const limiter = new LogRateLimiter(options)
  return {
    write(line) {
      const { level, time, msg, takeover, vips, takes } = JSON.parse(line) as Readonly<
        Record<string, unknown>
      >
      if (takeover !== undefined && vips !== undefined) options.write(JSON.stringify({ level, time, msg }))
      else if (takeover === undefined || takes === undefined) limiter.write(line)
    },
  }
}
