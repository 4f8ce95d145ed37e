import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { digestOfItems, type PlanRecord } from '@carillon/core/unstable'
import { sameList } from '@carillon/runtime/unstable'
import { planResults } from '../../../../packages/model/src/test-support/plan-results.ts'
import { referencePlan } from '../../../../packages/model/src/test-support/reference-planner.ts'
import type { Trace } from '../trace.ts'

const comparable = (input: unknown): unknown => (input instanceof Set ? [...input].join() : input)

/** Compares every plan and config hash, which the speakers update step by step, with one that is computed from scratch. */
export function checkPlans(trace: Trace): Disposable {
  const hashed = new WeakSet<object>()
  /** By engine. */
  const checked = new WeakMap<object, readonly unknown[]>()
  const check = (message: unknown): void => {
    const { options, vips, inputs, plan, engine } = message as PlanRecord
    const { node } = options
    const compared = [plan, vips.electionConfig, ...Object.entries(inputs).flat().map(comparable)]
    // Most plans have the inputs and the result of their predecessor.
    if (sameList(compared, checked.get(engine) ?? [])) return
    checked.set(engine, compared)
    const actual = {
      plan,
      winners: () => engine.winners(),
      standbyAddresses: (name: string) => engine.standbyAddresses(name),
    }
    const found = JSON.stringify(planResults(actual, [node]))
    const expected = JSON.stringify(planResults(referencePlan(inputs), [node]))
    if (found !== expected) trace.violate('stalePlan', `${node} has ${found}, and not ${expected}`)

    const config = vips.electionConfig
    if (hashed.has(config)) return
    hashed.add(config)
    if (digestOfItems(config.items) !== config.digest)
      trace.violate('staleHash', `${node} publishes ${config.digest} for other items`)
  }
  subscribe('carillon:plan', check)
  return { [Symbol.dispose]: () => unsubscribe('carillon:plan', check) }
}
