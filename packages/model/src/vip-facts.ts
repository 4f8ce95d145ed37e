/** What this node knows about a VIP beyond MetalLB's resources. Peers neither hash nor receive these fields. */
export interface VipFacts {
  /**
   * Where the user has configured the VIP: `host` for `--address` or the configuration file, and `list` for a
   * program's address list. Absent for a Service that the user has written.
   */
  readonly origin?: 'host' | 'list' | undefined
  /** With `rankRoutes`, the layer 2 owner gets all routed traffic. */
  readonly singleOwner?: boolean | undefined
  /** The VIP uses layer 2 only by default. Outside the nodes' subnets, it is judged by its BGP routes. */
  readonly impliedLayer2?: boolean | undefined
}

/** A symbol survives a copy by spreading, but no manifest can contain it, and no hash or output includes it. */
const factsKey = Symbol('VIP facts')

export const noFacts: VipFacts = {}

/** A copy of a generated object that carries these facts through the source to the compiler. */
export const withFacts = <Generated extends object>(object: Generated, facts: VipFacts): Generated => ({
  ...object,
  [factsKey]: facts,
})

/** See `withFacts`. */
export const attachedFacts = (object: object): VipFacts =>
  (object as { [factsKey]?: VipFacts })[factsKey] ?? noFacts

/** Whether an object stands for a host's VIPs. Its name then means nothing to the user. */
export const isGenerated = (object: object): boolean => attachedFacts(object).origin !== undefined

/** Whether two VIPs have equal facts. */
export const sameFacts = (a: VipFacts, b: VipFacts): boolean =>
  a.origin === b.origin && a.singleOwner === b.singleOwner && a.impliedLayer2 === b.impliedLayer2
