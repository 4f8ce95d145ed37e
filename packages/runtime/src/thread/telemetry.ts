import { coalesce } from '../debounce.ts'
import { type Logger, type LogLevel, levels } from '../logger.ts'
import type { Labels, Metrics } from '../metrics.ts'
import { deserializeError, type SerializedError, serializeError } from './channel.ts'

type Fields = Readonly<Record<string, unknown>>

/** One operation on a metric. */
interface InstrumentCall {
  readonly kind: 'counter' | 'gauge'
  readonly name: string
  readonly help: string
  readonly labelNames: readonly string[]
  readonly labels?: Labels | undefined
  /** The counter increment or gauge value. If undefined, the call creates the metric or, with `labels`, removes a series. */
  readonly value?: number
}

/** A batch of log records and metric updates, for the thread that owns the logger and the registry. */
export interface Telemetry {
  readonly logged: readonly {
    readonly level: LogLevel
    readonly fields: Fields
    readonly error: SerializedError | undefined
    readonly message: string
  }[]
  readonly counted: readonly InstrumentCall[]
}

/** The lowest level that a logger writes. Assumes `trace` unless the logger has pino's `isLevelEnabled`. */
export function minLogLevel(log: Logger): LogLevel {
  const { isLevelEnabled } = log as { isLevelEnabled?: (level: string) => boolean }
  return isLevelEnabled ? (levels.find(level => isLevelEnabled.call(log, level)) ?? 'error') : 'trace'
}

/** A logger and metrics that forward everything to another thread, batched per microtask. */
export function forwardingTelemetry(
  least: LogLevel,
  post: (telemetry: Telemetry) => void,
): { readonly log: Logger; readonly metrics: Metrics } {
  const logged: Telemetry['logged'][number][] = []
  const counted: Telemetry['counted'][number][] = []
  const schedule = coalesce(() => post({ logged: logged.splice(0), counted: counted.splice(0) }))
  const logger = (context: Fields): Logger => {
    const at = (level: LogLevel): Logger['info'] => {
      if (levels.indexOf(level) < levels.indexOf(least)) return () => {}
      return (fields, message) => {
        const { err, ...rest } = fields as Fields
        const error = err === undefined ? undefined : serializeError(err)
        logged.push({ level, fields: { ...context, ...rest }, error, message })
        schedule()
      }
    }
    return {
      trace: at('trace'),
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child: fields => logger({ ...context, ...fields }),
    }
  }
  const instrument = (
    kind: InstrumentCall['kind'],
    name: string,
    help: string,
    labelNames: readonly string[] = [],
  ): ((labels?: Labels, value?: number) => void) => {
    const count = (labels?: Labels, value?: number): void => {
      counted.push({ kind, name, help, labelNames, labels, ...(value !== undefined && { value }) })
      schedule()
    }
    count()
    return count
  }
  const metrics: Metrics = {
    counter: (...of) => {
      const count = instrument('counter', ...of)
      return { inc: (labels, by = 1) => count(labels, by), remove: labels => count(labels) }
    },
    gauge: (...of) => {
      const count = instrument('gauge', ...of)
      return { set: (value, labels) => count(labels, value), remove: labels => count(labels) }
    },
    histogram: name => {
      throw new TypeError(`${name}: histograms cannot be forwarded from a worker thread`)
    },
  }
  return { log: logger({}), metrics }
}

/** Writes a batch from another thread to the logger and the registry. */
export function writeTelemetry({ logged, counted }: Telemetry, log: Logger, metrics: Metrics): void {
  for (const { level, fields, error, message } of logged)
    log[level](error ? { ...fields, err: deserializeError(error) } : fields, message)
  for (const { kind, name, help, labelNames, labels, value } of counted) {
    if (kind === 'counter') {
      const counter = metrics.counter(name, help, labelNames)
      if (value !== undefined) counter.inc(labels, value)
      else if (labels) counter.remove?.(labels)
    } else {
      const gauge = metrics.gauge(name, help, labelNames)
      if (value !== undefined) gauge.set(value, labels)
      else if (labels) gauge.remove(labels)
    }
  }
}
