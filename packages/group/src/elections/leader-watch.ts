import { taskKey } from '../task-claims/task-claims.ts'
import type { Elections } from './elections.ts'

/** Reports leader changes of the watched tasks. */
export class LeaderWatch {
  readonly #elections: Elections
  readonly #changed: (task: string, leader: string | undefined) => void
  readonly #leaders = new Map<string, string | undefined>()
  /** The watched tasks, by key. */
  readonly #tasks = new Map<string, string>()

  constructor(elections: Elections, changed: (task: string, leader: string | undefined) => void) {
    this.#elections = elections
    this.#changed = changed
  }

  /** Starts watching a task, and returns its current leader. */
  watch(task: string): string | undefined {
    const leader = this.#elections.leader(task)
    if (this.#leaders.has(task)) return leader
    this.#leaders.set(task, leader)
    this.#tasks.set(taskKey(task), task)
    return leader
  }

  /** Checks the tasks with these keys; by default, all tasks. */
  check(keys: Iterable<string> = this.#tasks.keys()): void {
    for (const key of keys) {
      const task = this.#tasks.get(key)
      if (task === undefined) continue
      const leader = this.#elections.leader(task)
      if (leader === this.#leaders.get(task)) continue
      this.#leaders.set(task, leader)
      this.#changed(task, leader)
    }
  }
}
