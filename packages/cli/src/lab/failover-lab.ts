import type { SpeakerStatus } from '@carillon/core'
import type { Answer } from './answers.ts'

/** The VIPs of the demo's Service. The client uses the first. */
export const labAddresses = ['10.77.0.100', 'fd77::100'] as const

export type LabSignal = 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'

/** The nodes and the client of the failover demo: in network namespaces, or simulated. */
export interface FailoverLab extends AsyncDisposable {
  readonly nodes: readonly string[]
  /** What the machines are. */
  readonly title: string
  /** What runs on each node. */
  readonly programs: string
  /** The responses that the client has received, oldest first. */
  readonly answers: readonly Answer[]
  /** Starts the nodes and the client. */
  build(): Promise<void>
  /** The lab's monotonic time, in milliseconds. */
  now(): number
  /** Lets the lab run. Rejects once the lab is disposed, so that no wait keeps the process alive. */
  pause(ms: number): Promise<void>
  /** Replaces the manifests by some in which these nodes are not eligible. */
  edit(without: readonly string[]): Promise<void> | void
  /** Disconnects or reconnects a node. Its interface keeps its carrier, as behind a failed switch. */
  cut(node: string, isCut: boolean): Promise<void> | void
  /** Signals the speaker of a node. Its web server keeps running. */
  signal(node: string, signal: LabSignal): void
  start(node: string): Promise<void> | void
  status(node: string): Promise<SpeakerStatus | undefined>
  /** The client's neighbour entry for the VIP, or an empty string. */
  neighbour(): Promise<string>
}
