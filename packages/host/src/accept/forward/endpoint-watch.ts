import { type Clock, formatEndpoint } from '@carillon/runtime'
import { defaultTiming } from '../../health/check.ts'
import { CheckLoop } from '../../health/check-loop.ts'
import type { HealthProbe } from '../../health/probe.ts'
import type { Target, TargetEndpoint } from '../targets.ts'

export interface EndpointWatchOptions {
  readonly clock: Clock
  /** Called when the health of an endpoint changes. */
  readonly changed: () => void
  /** Creates the probe for an endpoint. */
  readonly probe: (address: string, port: number) => HealthProbe
}

/** Endpoints are probed once per second up to this count, and less often above it, because every host probes all of them. */
const manyEndpoints = 200

/**
 * Health-checks the TCP endpoints of standalone manifests, which have no kubelet to do so. UDP and SCTP
 * endpoints are not probed.
 */
export class EndpointWatch implements Disposable {
  readonly #options: EndpointWatchOptions
  readonly #loops = new Map<string, CheckLoop>()

  constructor(options: EndpointWatchOptions) {
    this.#options = options
  }

  /** Probes exactly the endpoints of these targets from now on. */
  watch(targets: readonly Target[]): void {
    const { clock, changed, probe } = this.#options
    const endpoints = new Map(
      targets
        .filter(({ protocol }) => protocol === 'tcp')
        .flatMap(target => target.endpoints.map(endpoint => [formatEndpoint(endpoint), endpoint] as const)),
    )
    for (const [key, loop] of this.#loops) {
      if (endpoints.has(key)) continue
      loop[Symbol.dispose]()
      this.#loops.delete(key)
    }
    const timing = defaultTiming(Math.max(1, endpoints.size / manyEndpoints))
    for (const [key, { address, port }] of endpoints) {
      if (this.#loops.has(key)) continue
      const loop = new CheckLoop({ ...timing, ask: probe(address, port) }, clock, changed)
      this.#loops.set(key, loop)
      void loop.start().then(() => {
        if (loop.failure !== undefined) changed()
      })
    }
  }

  /** The reason why an endpoint is unhealthy, or undefined. */
  failureOf(endpoint: TargetEndpoint): string | undefined {
    return this.#loops.get(formatEndpoint(endpoint))?.failure
  }

  [Symbol.dispose](): void {
    for (const loop of this.#loops.values()) loop[Symbol.dispose]()
    this.#loops.clear()
  }
}
