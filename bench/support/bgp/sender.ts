import type { Endpoint } from './end.ts'

/** A router that announces routes. */
export interface Sender {
  /** Starts the router without routes. */
  start(): Promise<void>
  /** Starts announcing `count` routes, and may resolve before it is done. Returns the start time (`performance.now()`). */
  announce(count: number): Promise<number>
  /** Starts withdrawing the routes of `announce`. Returns the start time. */
  withdraw(count: number): Promise<number>
  /** Announces or withdraws one extra route. Returns the start time. */
  change(announce: boolean): Promise<number>
  /** PIDs whose memory and CPU time count towards this sender. */
  processes(): readonly number[]
  /** Closes open files. The processes are killed with their segment. */
  close(): Promise<void>
}

/** A sender implementation. `name` appears in the results. */
export interface SenderKind {
  readonly name: string
  /** The executable that must be installed. */
  readonly command: string
  make(end: Endpoint): Sender
}
