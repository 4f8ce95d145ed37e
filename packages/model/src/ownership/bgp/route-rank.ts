/**
 * What a speaker with `rankRoutes` publishes. Each epoch counts failures, and a higher epoch gives a better route. So the routes of
 * the survivors outrank those that a router still has from a failed node.
 */
export interface RouteRank {
  /** For anycast VIPs. A new epoch makes routers rehash, so it rises only for a host that is confirmed dead. */
  readonly anycast: number
  /** For VIPs with a single owner. It rises whenever a member is gone, because its VIPs then have new owners. */
  readonly owner: number
  /** The local AS and the router's AS of the node's first peer, or 0. Routers compare the MED only between routes from one AS. */
  readonly localAs: number
  readonly routerAs: number
}

/** A member that is no longer alive, with its last rank. */
export interface GoneMember {
  readonly rank: RouteRank
  /** Its host answers no probe. */
  readonly isHostDead: boolean
}

type Epochs = Pick<RouteRank, 'anycast' | 'owner'>

/** Leaves room for more failures than a cluster can have, and for a worse MED. */
const firstMed = 1_000_000_000
const standbyMed = 2 * firstMed

/**
 * The epochs of a node: the highest of the alive members, and higher than that of each gone member. The rank of a gone member is
 * frozen, so the two sides of a partition reach the same epochs, and stop there.
 */
export function epochsOf(alive: readonly Epochs[], gone: readonly GoneMember[]): Epochs {
  const dead = gone.filter(({ isHostDead }) => isHostDead)
  return {
    anycast: Math.max(0, ...alive.map(rank => rank.anycast), ...dead.map(({ rank }) => rank.anycast + 1)),
    owner: Math.max(0, ...alive.map(rank => rank.owner), ...gone.map(({ rank }) => rank.owner + 1)),
  }
}

/** The MED of a node's route. A standby's does not depend on an epoch, so it never overtakes an owner that learns of one later. */
export function medOf(epochs: Epochs, role: 'anycast' | 'owner' | 'standby'): number {
  return role === 'standby' ? standbyMed : Math.max(0, firstMed - epochs[role])
}

export const encodeRouteRank = ({ anycast, owner, localAs, routerAs }: RouteRank): readonly number[] => [
  anycast,
  owner,
  localAs,
  routerAs,
]

export function decodeRouteRank(value: unknown): RouteRank | undefined {
  if (!Array.isArray(value) || value.length < 4) return undefined
  if (!value.slice(0, 4).every(number => Number.isSafeInteger(number) && number >= 0)) return undefined
  const [anycast, owner, localAs, routerAs] = value
  return { anycast, owner, localAs, routerAs }
}
