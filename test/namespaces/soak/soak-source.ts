import type { DesiredState } from './desired-state.ts'
import type { SharedFault, Undo } from './fault.ts'
import type { SoakProcess } from './soak-process.ts'

/** The source of the nodes' configuration in a soak run. */
export interface SoakSource extends AsyncDisposable {
  /** Processes other than the speakers. */
  readonly processes: readonly SoakProcess[]
  /** The command line of a node's speaker. */
  speakerArgs(node: string): readonly string[]
  /** Applies a new desired state. */
  apply(wanted: DesiredState): Promise<void>
  /** Injects a source-specific fault and returns its undo step. */
  inject(fault: SharedFault, choice: number): Promise<Undo>
}
