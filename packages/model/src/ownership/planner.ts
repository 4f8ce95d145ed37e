import type { Winner } from '@carillon/runtime'
import type { StandbyAddress } from '../announcer.ts'
import { ResourceCompiler } from '../compile/resource-compiler.ts'
import type { Holding } from '../deprecated.ts'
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
  #plan: Plan | undefined

  /** @param _hasher ignored */
  // biome-ignore lint/complexity/noUselessConstructor: existing callers pass a `Hasher`.
  constructor(_hasher?: unknown) {}

  /** Computes the plan for these inputs. Returns the previous plan if nothing changed. */
  update(inputs: PlanInputs): Plan {
    const specs = this.#compiler.update(inputs)
    this.#plan = this.#engine.apply({
      ...inputs,
      specs,
      nodes: inputs.snapshot.nodes,
      pools: inputs.allocation.pools,
    })
    return this.#plan
  }

  /** The winner of each address in the latest plan, for nodes with a divergent election config. */
  winners(): ReadonlyMap<string, Winner> {
    return this.#engine.winners()
  }

  /** @deprecated Use `PlanInputs.spread`. The owned addresses of the latest plan, with their candidates. */
  holdings(): readonly Holding[] {
    return this.#engine.spread().shares.flatMap(({ address, size, candidateSets: [candidates] }) => {
      const node = this.#plan?.addresses.get(address)?.node
      return node === undefined ? [] : { address, node, size, candidates }
    })
  }

  /** The addresses of the latest plan that fail over to `node` if their current owner fails. */
  successions(node: string): readonly StandbyAddress[] {
    return this.#engine.standbyAddresses(node)
  }
}
