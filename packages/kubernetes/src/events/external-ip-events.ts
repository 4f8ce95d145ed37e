import type { Pool, Service } from '@carillon/model'
import { externalIpProblems, serviceKey } from '@carillon/model/unstable'
import { aboutService } from './event-draft.ts'
import type { EventRecorder } from './event-recorder.ts'
import { eventReasons } from './reasons.ts'

/** Records a warning event once for each pool IP in the `externalIPs` of a Service. */
export class ExternalIpEvents {
  readonly #recorder: Pick<EventRecorder, 'record'>
  #recorded: ReadonlySet<string> = new Set()

  constructor(recorder: Pick<EventRecorder, 'record'>) {
    this.#recorder = recorder
  }

  record(services: readonly Service[], pools: readonly Pool[]): void {
    const current = new Set<string>()
    for (const service of services) {
      if (!service.spec.externalIPs) continue
      for (const { field, message } of externalIpProblems([service], pools)) {
        const key = `${serviceKey(service)} ${message}`
        current.add(key)
        if (this.#recorded.has(key)) continue
        const [about, reason] = [aboutService(service), eventReasons.externalIPInPool]
        this.#recorder.record({ about, type: 'Warning', reason, message: `${field}: ${message}` })
      }
    }
    this.#recorded = current
  }
}
