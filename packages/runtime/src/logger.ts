/** The logger interface, which pino satisfies. Fields first, then a constant message. */
export interface Logger {
  trace(fields: object, message: string): void
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  child(fields: Record<string, unknown>): Logger
}

const nothing = (): void => {}

/** A logger without output. */
export const silentLogger: Logger = {
  trace: nothing,
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
  child: () => silentLogger,
}

/** The log levels, in order of increasing severity. */
export const levels = ['trace', 'debug', 'info', 'warn', 'error'] as const

/** The severity of a log message. */
export type LogLevel = (typeof levels)[number]

/** A simple logger that writes messages of level `least` and above, with their fields, to the console. */
export function consoleLogger(
  least: LogLevel = 'info',
  context: Readonly<Record<string, unknown>> = {},
): Logger {
  return loggerOn(console, least, context)
}

type ConsoleLike = Exclude<LoggerLike, Logger>

/**
 * A `Logger`, such as pino's; or a logger that takes the message first, such as `console` or winston's, which gets the messages of
 * level `info` and above.
 */
export type LoggerLike =
  Logger | Record<'debug' | 'info' | 'warn' | 'error', (message: string, fields: object) => void>

/** winston has `child` too, but takes the message first. It has `trace` only with custom levels. */
const takesFieldsFirst = (log: LoggerLike): log is Logger =>
  'child' in log && 'trace' in log && !('transports' in log)

/** Adapts a logger that takes the message first, and returns a `Logger` unchanged. Throws a `TypeError` for anything else. */
export function toLogger(log: LoggerLike): Logger {
  if (typeof log?.warn !== 'function')
    throw new TypeError('the option log must be console, a pino or winston logger, or a Logger')
  return takesFieldsFirst(log) ? log : loggerOn(log, 'info', {})
}

function loggerOn(output: ConsoleLike, least: LogLevel, context: Readonly<Record<string, unknown>>): Logger {
  const at = (level: LogLevel): Logger['info'] => {
    if (levels.indexOf(level) < levels.indexOf(least)) return nothing
    // console.trace would print a stack.
    const method = level === 'trace' ? 'debug' : level
    return (fields, message) => output[method](message, { ...context, ...fields })
  }
  return {
    trace: at('trace'),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: fields => loggerOn(output, least, { ...context, ...fields }),
  }
}
