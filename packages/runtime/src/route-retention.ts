/** Milliseconds that routers get to process a withdrawal, before this host stops accepting the traffic. */
export const routeConvergenceMs = 1000

/** What the routers may do with the BGP routes of this node. */
export interface RouteRetention {
  /** For how long some router keeps them if this process stops running now. */
  readonly ms: number
  /** Some router may have routes that this node cannot withdraw now, because the session has ended or loses packets. */
  readonly hasStaleRoutes: boolean
}
