import type { TermLease } from '@carillon/runtime'

/** The part of a `Group` with a quorum that grants the leases. */
export interface QuorumGroup {
  readonly quorum:
    | { readonly needed: number; readonly missingVoters: readonly string[]; readonly ready: boolean }
    | undefined
  lead(
    task: string,
    run: (term: Term) => Promise<void>,
    options: { readonly sticky: boolean; readonly isElected: boolean },
  ): () => Promise<void>
  /** The node that leads a task. */
  leader(task: string): string | undefined
  onLeaderChanged(listener: () => void): void
}

export interface Term {
  readonly signal: AbortSignal
  readonly token: number
  readonly lease: TermLease | undefined
}

/** The task whose leader holds a VIP. */
export const taskOf = (address: string): string => `vip ${address}`
