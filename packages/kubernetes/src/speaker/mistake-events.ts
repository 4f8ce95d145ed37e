import { findServiceMistakes, type ServiceMistake } from '@carillon/core/unstable'
import type { Plan, Snapshot } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { aboutService } from '../events/event-draft.ts'
import type { EventRecorder } from '../events/event-recorder.ts'
import { eventReasons } from '../events/reasons.ts'

/** A wrong pool can affect thousands of Services, and the recorder drops events that arrive faster. */
const maxEventsPerUpdate = 20

/** Records an event on each Service that has a `ServiceMistake`, once for each mistake. */
export class MistakeEvents {
  readonly #node: string
  readonly #recorder: Pick<EventRecorder, 'record'>
  /** The message of each reported mistake, by Service. */
  readonly #reported = new Map<string, string>()
  /** The inputs of the last update that has left nothing to report. */
  #done: { readonly plan: Plan; readonly snapshot: Snapshot } | undefined

  constructor(node: string, recorder: Pick<EventRecorder, 'record'>) {
    this.#node = node
    this.#recorder = recorder
  }

  /** Call periodically. */
  update(plan: Plan, snapshot: Snapshot): void {
    if (this.#done?.plan === plan && this.#done.snapshot === snapshot) return
    // All nodes find the same mistakes, so the first alive node by name reports them.
    const isReporter = ![...plan.nodes.values()].some(({ name, alive }) => alive && name < this.#node)
    const mistakes = isReporter ? findServiceMistakes(plan, snapshot) : new Map<string, ServiceMistake>()
    for (const key of this.#reported.keys()) if (!mistakes.has(key)) this.#reported.delete(key)

    let budget = maxEventsPerUpdate
    for (const service of mistakes.size > 0 ? snapshot.services : []) {
      const key = serviceKey(service)
      const mistake = mistakes.get(key)
      if (!mistake || this.#reported.get(key) === mistake.message) continue
      if (budget === 0) return

      budget--
      this.#reported.set(key, mistake.message)
      this.#recorder.record({
        about: aboutService(service),
        type: mistake.state === 'hint' ? 'Normal' : 'Warning',
        reason: eventReasons[mistake.cause],
        message: `${mistake.message}; ${mistake.advice}`,
      })
    }
    this.#done = { plan, snapshot }
  }
}
