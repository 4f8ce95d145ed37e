/** Minimum time in `rejoining`, so that nodes that rejoin together receive each other's metadata. */
export const settleMs = 100

/**
 * Timeout for unconfirmed peers to confirm their membership. A peer that never does is isolated, so clients
 * cannot reach it either.
 */
export const peerConfirmationMs = 3000

/** How long a starting node ignores the hold-down of its peers, if all have one. Their VIPs have no owner if they are not starting. */
export const coldStartMs = 1500

/** Timeout for refreshing the source. The API server may be down, so the node then uses its cached state. */
export const refreshTimeoutMs = 10_000

/** Upper bound for `Membership.takeoverMs`. If gossip runs over another link, peers learn of a link failure at once. */
export const maxTakeoverMs = 200

/** Time after regaining contact in which a refutation still refers to the isolation that has just ended. */
export const refutationMs = 1000

/** Time after a partition or a suspicion in which a sticky owner defends its addresses against a takeover. */
export const defenceMs = 3000

/** How long a sticky owner waits before it decides a challenge. Both nodes announce meanwhile, and an overlap may last 100 ms. */
export const challengeMs = 80

/** Time for a peer that was declared dead to withdraw this node's addresses, before this node re-announces. */
export const reannounceMs = 300

/**
 * Margin for kube-proxy after a partition. The API server retransmits the watch events that kube-proxy missed
 * with exponential back-off, so they can arrive as long after the partition as the partition lasted. kube-proxy
 * then needs this margin to process them, because it writes its rules at most once a second.
 */
export const kubeProxySyncMs = 2000

/** Upper bound for the wait for kube-proxy. By then it has abandoned the stalled connection and reconnected. */
export const maxKubeProxyWaitMs = 60_000

/** How long a node of a small cluster is isolated before it assumes that all its peers have failed together. */
export const survivorMs = 700

/** After an outage of this node, the peers that still run have rejoined within this time, and the others are declared dead. */
export const missingPeerMs = 2000

/** A peer that has returned reports its external claims within this time. */
export const reportMs = 1000

/** In a clean handover, the previous owner releases a VIP within this time of its takeover. */
export const handoverMs = 50

/** How long flags or election configs may differ before a warning, because they are rolled out host by host. */
export const rolloutMs = 5000

/** Nodes get the same objects or address list up to three seconds apart. The rest is for gossip. */
export const skewMs = 3500

/** How long a peer's previous health counts while its new details have not arrived. Allows for one repeated request. */
export const detailsTimeoutMs = 1500

/** Linux checks the lifetimes of addresses about once a second, so a prefix ends at different times on the hosts. */
export const prefixSkewMs = 1500

/** Interval at which a link that does not count as working is checked. */
export const linkPollMs = 300

/** Flap damping: the hold-down of a link that keeps failing within `maxMs` of its last recovery. */
export const flapBackOff = { firstMs: 5000, maxMs: 60_000 } as const

/** How long an isolated node that has released a sync group waits for a peer to answer for it. */
export const groupTakeoverMs = 3000

/**
 * The requests to the default gateway. The first is delayed, because a switch's rate limit would drop it at the end of a burst of
 * announcements. The interval grows to a sixtieth of the time without a change. A last member is cut off after `maxMisses` requests without a reply.
 * While other neighbours reply, a silent one counts as failed after `partialMs`.
 */
export const uplinkCheck = {
  delayMs: 100,
  timeoutMs: 400,
  firstMs: 1000,
  backOffRatio: 60,
  maxMs: 60_000,
  maxMisses: 3,
  partialMs: 600_000,
} as const
