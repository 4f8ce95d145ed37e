/** Rules, routes, addresses or sysctls that this host cannot apply. */
export interface KernelRefusal {
  /** What needs them, as in "cannot set up direct server return". */
  readonly feature: string
  readonly cause: string
  /** The affected VIPs. @default all */
  readonly addresses?: readonly string[]
}

/** Replaces the refusals that the caller reported last. An empty list ends them. */
export type ReportRefusals = (refusals: readonly KernelRefusal[]) => void

/** The option of each component that changes kernel state. */
export interface RefusalOptions {
  /** Called when the refusals of this component may have changed. @default they are only logged */
  readonly reportRefusals?: ReportRefusals | undefined
}
