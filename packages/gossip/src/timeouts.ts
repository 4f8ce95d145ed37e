// The timeouts of failure detection that no profile sets, in milliseconds. timeouts.test.ts checks their relations.

/** Grace period for a member that has just joined and may be slow to respond. */
export const startupMs = 1000
/** A member that cannot receive keeps sending pings and gossip, so those count only this long after its last heartbeat or ack. */
export const oneWayMs = 700
/** How long a watcher waits for a second vote. The other watchers may have failed too, or may receive nothing. */
export const secondVoteMs = 500
/** Minimum interval between suspect messages about the same member, and the lifetime of the vote in such a message. */
export const resendSuspectMs = 100
export const voteLifetimeMs = 2000
/** Any host can replay packets, so a watcher demands an ack this often, and ignores other packets while that proof is overdue. */
export const proofIntervalMs = 5000
export const proofTimeoutMs = 1500
/** Interval between the liveness checks of an isolated node that hears peers. A check costs more in a larger cluster. */
export const checkPerMemberMs = 50
/** Interval at which a watcher notifies a dead member. */
export const notifyDeadMs = 300
/** A TCP handshake starts anew after this time. The kernel's back-off would find a returning peer seconds late. */
export const handshakeMs = 2000
/** Time after a member's rejoin in which its earlier dead messages may still be gossiped. */
export const staleFailureReportsMs = 3000
