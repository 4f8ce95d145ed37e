import type { AnnouncerContext } from '@carillon/model'
import { type LoggerLike, type MetricsLike, noMetrics, silentLogger, systemClock } from '@carillon/runtime'
import { checkKnownOptions, toLogger, toMetrics } from '@carillon/runtime/unstable'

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
  checkKnownOptions('announcerContext', given, optionNames, { name: 'node', logger: 'log' })
  const {
    node,
    network,
    clock = systemClock,
    random = Math.random,
    log = silentLogger,
    metrics = noMetrics,
  } = given
  return { node, network, clock, random, log: toLogger(log), metrics: toMetrics(metrics) }
}
