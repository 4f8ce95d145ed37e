import { CarillonError } from '@carillon/runtime'
import type { EventEmitter } from 'eventemitter3'
import type { Quorum } from '../quorum/quorum.ts'
import type { LeaderTask } from '../tasks/task.ts'
import type { HandOverOptions, LeadOptions } from './election-options.ts'

/** Events of `Elections`. */
export interface ElectionEvents {
  /** The leaders of the tasks with these keys (see `taskKey`) may have changed. Without keys, any leader may have. */
  changed: (keys?: Iterable<string>) => void
}

/** Leader election for named tasks. */
export interface Elections {
  readonly events: EventEmitter<ElectionEvents>
  readonly quorum?: Quorum | undefined
  /**
   * Enters the election for a task. The returned function withdraws, and resolves once the task has stopped. This
   * member must not be a candidate for the task already, which `ReadinessGate` ensures.
   */
  lead(name: string, task: LeaderTask, options?: LeadOptions): () => Promise<void>
  /** Passes a task that this member leads to another candidate. Resolves once the task has stopped. */
  handOver(name: string, options: HandOverOptions): Promise<void>
  /** Has no effect unless this member is a candidate for the task. */
  setPriority(name: string, priority: number): void
  /** Ends the running terms after a stall of the main thread. Peers may have taken over, even if no peer is the leader now. */
  onStall(): void
  /** The leader of a task, as seen by this member. */
  leader(name: string): string | undefined
  /** Withdraws from all elections. Resolves once all tasks have stopped. */
  leave(): Promise<void>
  /** Stops the elections. Returns the names of the tasks that are still running. */
  close(): readonly string[]
}

export const notLeaderError = (task: string): CarillonError =>
  new CarillonError('NOT_LEADER', `this member is not the leader of ${task}`, { task })
