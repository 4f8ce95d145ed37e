/** The last error of a session. */
export interface SessionError {
  readonly at: Date
  /** In `codes` of the package whose announcer raises it. */
  readonly code: string
  /** Human-readable. */
  readonly message: string
}

/** The negotiated parameters of a session. Times in milliseconds. */
export interface SessionAgreement {
  /** AS number of the peer. */
  readonly peerAs: number
  /** BGP identifier of the peer. */
  readonly peerRouterId: string
  /** The host name that the peer sends, if any. */
  readonly peerHostName?: string
  /** Both are in the same AS (iBGP). */
  readonly internal: boolean
  /** `ipv4`, `ipv6`: the address families of both. */
  readonly families: readonly string[]
  readonly fourOctetAs: boolean
  /** Messages of up to 65535 octets. */
  readonly extendedMessage: boolean
  readonly routeRefresh: boolean
  readonly enhancedRefresh: boolean
  /** IPv4 prefixes may have an IPv6 next hop. */
  readonly extendedNextHop: boolean
  /** Present when both offer graceful restart: the peer's capability. */
  readonly gracefulRestart?: {
    readonly restarting: boolean
    /** Seconds. */
    readonly restartTime: number
    /** It lasts through a NOTIFICATION (RFC 8538). */
    readonly notification?: boolean
    /** The families for which the peer keeps forwarding while it restarts. */
    readonly families: readonly string[]
  }
  /** 0: none. */
  readonly holdTimeMs: number
  /** 0: none. */
  readonly keepaliveTimeMs: number
}

/** The routes of a session, by progress. */
export interface SessionRoutes {
  readonly desired: number
  /** Sent to the peer. */
  readonly announced: number
  /** Waiting for the peer to read them. */
  readonly pending: number
  /** Impossible to send on this session. */
  readonly failed: number
}

/** The present state of an announcer's session with a neighbour. */
export interface SessionStatus {
  /** Name of the BGPPeer. */
  readonly peer: string
  /** Absent until the peer on an interface is discovered. */
  readonly address?: string
  readonly port?: number
  readonly interface?: string
  readonly vrf?: string
  /** `Established` when routes flow; other states are the protocol's own. */
  readonly state: string
  /** When it entered this state. */
  readonly since: Date
  /** When routes stopped flowing, or when the session was configured. Absent while it is established. */
  readonly downSince?: Date
  /** A message that describes the event for which the session is waiting. */
  readonly waiting?: string
  readonly lastError?: SessionError
  /** Our end of the connection. */
  readonly local?: { readonly address: string; readonly port: number }
  readonly localAs?: number
  /** Our BGP identifier. */
  readonly routerId?: string
  /** Absent when there is no session. */
  readonly negotiated?: SessionAgreement
  readonly routes: SessionRoutes
  /**
   * For how long the peer may keep this node's routes if it hears nothing more from this node: the hold time or BFD's detection time,
   * plus a graceful restart. Counts down while the session is not established.
   */
  readonly routeRetentionMs?: number
  /** The session is established, but TCP retransmits, so the peer may lack this node's latest messages. */
  readonly isRetransmitting?: boolean
  /** Messages and prefixes since the peer was configured, by name. */
  readonly counters: Readonly<Record<string, number>>
  /** The BFD session with the peer; absent without one. */
  readonly bfd?: {
    readonly state: string
    readonly since: Date
    /** Why the BFD session is not up, if known. */
    readonly reason?: string
  }
}

/** The JSON form of a type. */
type Json<T> = T extends Date
  ? string
  : T extends readonly unknown[]
    ? T
    : T extends object
      ? { readonly [Key in keyof T]: Json<T[Key]> }
      : T

/** A session in the status of a speaker; dates are ISO 8601. */
export type SessionDocument = Json<SessionStatus> & {
  /** Name of the announcer that has the session. */
  readonly announcer: string
}

/** The JSON form of a session. */
export function describeSession(announcer: string, session: SessionStatus): SessionDocument {
  const { since, downSince, lastError, bfd, ...rest } = session
  return {
    announcer,
    ...rest,
    since: since.toISOString(),
    ...(downSince && { downSince: downSince.toISOString() }),
    ...(lastError && { lastError: { ...lastError, at: lastError.at.toISOString() } }),
    ...(bfd && { bfd: { ...bfd, since: bfd.since.toISOString() } }),
  }
}
