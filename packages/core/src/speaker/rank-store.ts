/** What `rankRoutes` must know after a restart, if no peer runs. */
export interface StoredRanks {
  /** See `RouteRank`. */
  readonly anycast: number
  readonly owner: number
  /** The peers whose anycast routes a router may use: their gossip address as `IP:port`, and `Routing.via`. */
  readonly hosts: readonly { readonly address: string; readonly via?: string | undefined }[]
}

/** Keeps the ranks across a crash and a reboot. */
export interface RankStore {
  /** What the previous process has left. */
  read(): StoredRanks | undefined
  /** Writes in the background. Never throws. */
  write(ranks: StoredRanks): void
}
