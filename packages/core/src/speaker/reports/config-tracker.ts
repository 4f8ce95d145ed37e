import type { Config, Problem } from '@carillon/model'
import type { Gauge, Logger, Metrics } from '@carillon/runtime'

/** The effect of a new configuration. */
export interface ConfigChange {
  /** A new configuration is active, or the last error was fixed. */
  readonly applied: boolean
  /** The errors, if they changed. */
  readonly refused: readonly Problem[]
}

/** Maximum number of problems listed in a log line. */
const maxLogged = 20

/** Tracks the active configuration and its problems, and reports them in the log and in MetalLB's metrics. */
export class ConfigTracker {
  readonly #log: Logger
  readonly #locate: (problems: readonly Problem[]) => readonly Problem[]
  readonly #loaded: Gauge
  readonly #stale: Gauge
  #config: Config | undefined
  #problems: readonly Problem[] = []
  #errors = ''

  /** @param locate adds the file and line to each logged problem */
  constructor(
    log: Logger,
    metrics: Metrics,
    locate: (problems: readonly Problem[]) => readonly Problem[] = problems => problems,
  ) {
    this.#log = log
    this.#locate = locate
    this.#loaded = metrics.gauge(
      'metallb_k8s_client_config_loaded_bool',
      '1 once a configuration has been loaded',
    )
    this.#stale = metrics.gauge(
      'metallb_k8s_client_config_stale_bool',
      '1 while the configuration has invalid objects',
    )
  }

  get config(): Config | undefined {
    return this.#config
  }

  get problems(): readonly Problem[] {
    return this.#problems
  }

  /** @param context fields for the log line. The default is the number of pools. */
  update(
    config: Config,
    problems: readonly Problem[],
    context: () => object = () => ({ pools: config.pools.length }),
  ): ConfigChange {
    const errors = problems.filter(({ severity }) => severity === 'error')
    const text = errors.length === 0 ? '' : JSON.stringify(errors)
    const applied = config !== this.#config || (text === '' && this.#errors !== '')
    const refused = text === this.#errors ? [] : errors
    this.#config = config
    this.#problems = problems
    this.#errors = text
    this.#loaded.set(1)
    this.#stale.set(errors.length > 0 ? 1 : 0)
    if (applied)
      this.#log.info({ ...context(), warnings: problems.length - errors.length }, 'configuration applied')
    if (refused.length > 0)
      this.#log.error(
        { errors: this.#locate(refused.slice(0, maxLogged)), count: refused.length },
        'the configuration has invalid objects; using the last valid version of each, if any',
      )
    return { applied, refused }
  }
}
