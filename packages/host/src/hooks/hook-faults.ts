import type { Faults } from '@carillon/core'
import type { Clock, Logger } from '@carillon/runtime'
import type { HookKind } from './hook-order.ts'

interface HookFaultsContext {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  /** The flag or field that sets the hook. */
  readonly setting: string
  readonly faults: Pick<Faults, 'report' | 'resolve'> | undefined
}

/** Returns why a hook cannot run, without running it. */
export type HookProblem = () => string | undefined

const recheckMs = 5000

/** Reports the failed calls of one hook as faults, and a missing script before its first call. */
export class HookFaults implements Disposable {
  readonly #kind: HookKind
  readonly #context: HookFaultsContext
  /** Undefined once the hook has been found runnable. */
  #problem: HookProblem | undefined
  /** Resolves each fault that may be open. */
  readonly #reported = new Map<string, () => void>()
  #cancel: (() => void) | undefined

  constructor(kind: HookKind, problem: HookProblem | undefined, context: HookFaultsContext) {
    this.#kind = kind
    this.#context = context
    const why = problem?.()
    if (why === undefined) return
    this.#problem = problem
    context.log.error({}, `${context.setting}: ${why}`)
  }

  /** A fault belongs to a VIP, so a missing script is reported for this one until the script exists. */
  check(address: string): void {
    const problem = this.#problem
    if (!problem || this.#cancel) return
    const recheck = (): void => {
      const why = problem()
      this.#set(address, problem, why && `cannot run: ${why}`)
      if (why !== undefined) this.#cancel = this.#context.clock.after(recheckMs, recheck)
      else this.#problem = undefined
    }
    recheck()
  }

  readonly onResult = (address: string, failure?: string): void =>
    this.#set(address, this, failure && `fails for ${address}: ${failure}`)

  #set(address: string, detector: object, what: string | undefined): void {
    const { node, faults, setting } = this.#context
    const message = `the ${this.#kind} hook on ${node} ${what}`
    const advice = `check ${setting} on that node`
    this.#reported.set(`${address} ${detector === this}`, () => faults?.resolve(address, 'hook', detector))
    if (what === undefined) faults?.resolve(address, 'hook', detector)
    else faults?.report({ address, code: 'hook', node, message, advice }, detector)
  }

  /** Call when the hook is removed from the configuration. */
  resolveAll(): void {
    this[Symbol.dispose]()
    for (const resolve of this.#reported.values()) resolve()
  }

  [Symbol.dispose](): void {
    this.#cancel?.()
    this.#problem = undefined
  }
}
