import type { Winner } from '@carillon/runtime'
import type { StandbyAddress } from '../announcer.ts'
import { ResourceCompiler } from '../compile/resource-compiler.ts'
import { Engine } from './engine/engine.ts'
import type { Plan } from './plan.ts'
import type { PlanInputs } from './plan-inputs.ts'

/** Computes a single plan. */
export function plan(inputs: PlanInputs): Plan {
  return new Planner().update(inputs)
}

/**
 * Computes successive plans. Each plan depends only on the inputs of its `update`; earlier results serve as a cache.
 * Inputs are compared by identity, and every part of a plan that did not change keeps its identity.
 */
export class Planner {
  readonly #compiler = new ResourceCompiler()
  readonly #engine = new Engine()

  /** Computes the plan for these inputs. Returns the previous plan if nothing changed. */
  update(inputs: PlanInputs): Plan {
    const specs = this.#compiler.update(inputs)
    return this.#engine.apply({
      ...inputs,
      specs,
      nodes: inputs.snapshot.nodes,
      pools: inputs.allocation.pools,
    })
  }

  /** The winner of each address in the latest plan, for nodes with a divergent election config. */
  winners(): ReadonlyMap<string, Winner> {
    return this.#engine.winners()
  }

  /** The addresses of the latest plan that fail over to `node` if their current owner fails. */
  successions(node: string): readonly StandbyAddress[] {
    return this.#engine.standbyAddresses(node)
  }
}
