import type { ManifestTranslation } from '@carillon/core'
import type { Problem, Snapshot } from '@carillon/model'

/** Adds the problems of the configuration file to the status of the speaker. */
export class ConfigProblems implements ManifestTranslation {
  readonly kinds: readonly never[] = []
  #problems: readonly Problem[] = []
  #last: { readonly from: Snapshot; readonly to: Snapshot } | undefined
  #changed = (): void => {}

  async start(changed: () => void): Promise<void> {
    this.#changed = changed
  }

  set(problems: readonly Problem[]): void {
    this.#problems = problems
    this.#last = undefined
    this.#changed()
  }

  translate(from: Snapshot): Snapshot {
    if (this.#problems.length === 0) return from
    if (this.#last?.from !== from)
      this.#last = { from, to: { ...from, problems: [...from.problems, ...this.#problems] } }
    return this.#last.to
  }
}
