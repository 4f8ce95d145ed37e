import { inspect } from 'node:util'
import type { Check, HealthProbe } from '@carillon/host'
import { parseChecks } from '@carillon/host/checks'
import { addressesIn, CheckLoop, defaultTiming } from '@carillon/host/unstable'
import type { Clock } from '@carillon/runtime'
import { redactUrl, redactUrlsIn } from '@carillon/runtime/unstable'
import type { HealthCheck } from './virtual-address.ts'

/** Why a value is not a `HealthCheck`. A string can only be a URL, never a command, because it may come from a custom resource. */
export function healthCheckError(check: unknown): string | undefined {
  if (typeof check === 'function') return undefined
  const isUrl = typeof check === 'string' && /^(https?|tcp):\/\//.test(check) && URL.canParse(check)
  if (isUrl && !(check.startsWith('tcp:') && new URL(check).port === '')) return undefined
  return `must be a function, or a URL such as http://127.0.0.1/healthz or tcp://127.0.0.1:5432, not ${describe(check)}`
}

/** Describes an invalid check without its credentials. An object, such as a `URL`, may have them in any field. */
function describe(check: unknown): string {
  if (typeof check === 'string') return inspect(redactUrl(check))
  return typeof check === 'object' && check !== null ? 'an object' : inspect(check)
}

function probeOf(check: HealthCheck, clock: Clock): HealthProbe {
  if (typeof check === 'string') return (parseChecks(check)[0] as Check).ask
  return timeoutMs =>
    new Promise(resolve => {
      const timeout = new AbortController()
      const cancel = clock.after(timeoutMs, () => {
        resolve(`the health check timed out after ${Math.round(timeoutMs)} ms`)
        timeout.abort()
      })
      void (async () => check(timeout.signal))()
        .then(
          isHealthy => resolve(isHealthy === false ? 'the health check returned false' : undefined),
          error =>
            resolve(
              `the health check failed: ${redactUrlsIn(error instanceof Error ? error.message : String(error))}`,
            ),
        )
        .finally(cancel)
    })
}

/** Runs a `HealthCheck` periodically, with the thresholds of `carillon run --check`. */
export class HealthMonitor implements Disposable {
  /** Resolves after the first result. */
  readonly started: Promise<void>
  /** May be replaced without resetting the state: programs create a new closure for each address list. */
  check: HealthCheck
  /** The IP addresses in the check's URL. */
  readonly targets: readonly string[]
  readonly #loop: CheckLoop
  readonly #changed: () => void
  #hasResult = false

  constructor(check: HealthCheck, intervalMs: number, clock: Clock, changed: () => void) {
    this.check = check
    this.targets = typeof check === 'string' ? addressesIn(check) : []
    this.#changed = changed
    const ask: HealthProbe = timeoutMs => probeOf(this.check, clock)(timeoutMs)
    this.#loop = new CheckLoop({ ...defaultTiming(intervalMs / 1000), ask }, clock, changed)
    this.started = this.#loop.start().then(() => {
      this.#hasResult = true
      changed()
    })
  }

  /** Discards the result, and resolves once the check has a new one. */
  async recheck(): Promise<void> {
    await this.#loop.start()
    this.#changed()
  }

  get hasResult(): boolean {
    return this.#hasResult
  }

  /** Undefined until the first result, and while the check passes. */
  get failure(): string | undefined {
    return this.#hasResult ? this.#loop.failure : undefined
  }

  get isBusy(): boolean {
    return this.#loop.isBusy
  }

  [Symbol.dispose](): void {
    this.#loop[Symbol.dispose]()
  }
}
