import type { AnnouncerContext } from '@carillon/model'
import {
  consoleLogger,
  type LoggerLike,
  type MetricsLike,
  noMetrics,
  silentLogger,
  systemClock,
} from '@carillon/runtime'
import { checkMisspelledOptions, toLogger, toMetrics } from '@carillon/runtime/unstable'

const optionNames: readonly string[] = Object.keys({
  node: true,
  network: true,
  clock: true,
  random: true,
  log: true,
  metrics: true,
} satisfies Record<keyof AnnouncerContext, true>)

/**
 * Creates the context for running an announcer without a speaker. Defaults to the system clock,
 * `Math.random`, and no logs or metrics. `log` may be `console` or a pino logger, and `metrics` a prom-client registry.
 */
export function announcerContext(
  given: Pick<AnnouncerContext, 'node' | 'network'> &
    Partial<Omit<AnnouncerContext, 'log' | 'metrics'>> & {
      readonly log?: LoggerLike
      readonly metrics?: MetricsLike
    },
): AnnouncerContext {
  const { log = silentLogger, metrics = noMetrics } = given
  const warn = checkMisspelledOptions('announcerContext', given, optionNames, { name: 'node', logger: 'log' })
  warn(toLogger(given.log ?? consoleLogger('warn')))
  return {
    clock: systemClock,
    random: Math.random,
    ...given,
    log: toLogger(log),
    metrics: toMetrics(metrics),
  }
}
