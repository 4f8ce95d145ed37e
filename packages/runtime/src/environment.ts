import { type Clock, systemClock } from './clock.ts'
import { consoleLogger, type Logger, type LoggerLike, toLogger } from './logger.ts'
import { type Metrics, noMetrics } from './metrics.ts'
import { type MetricsLike, toMetrics } from './registry-metrics.ts'

/** The options that every component accepts. */
export interface EnvironmentOptions {
  /** For tests: a `FakeClock`. @default the system clock */
  readonly clock?: Clock
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
  /** `console`, pino, winston or a `Logger`. @default warnings and errors go to the console */
  readonly log?: LoggerLike
  /** A prom-client registry or a `Metrics`. @default none */
  readonly metrics?: MetricsLike
}

/** Fills in the defaults, and adapts the logger and the metrics to Carillon's interfaces. */
export function withDefaults({
  clock = systemClock,
  random = Math.random,
  log = consoleLogger('warn'),
  metrics = noMetrics,
}: EnvironmentOptions): { clock: Clock; random: () => number; log: Logger; metrics: Metrics } {
  return { clock, random, log: toLogger(log), metrics: toMetrics(metrics) }
}
