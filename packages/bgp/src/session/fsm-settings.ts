import type { Clock } from '@carillon/runtime'
import type { FsmSettings } from '../fsm/settings.ts'
import type { PeerSettings } from '../speaker/peer.ts'

/** Upper limit of the connect timeout. The kernel retransmits its SYN after 1 and 3 s, and then not until 7 s. */
const maxConnectMs = 5000

/** DelayOpenTime of passive sessions (RFC 4271 section 8): a port scanner learns nothing of us. */
const passiveDelayMs = 5000

/** First retry interval after a failed connection. */
const firstRetryMs = 250

/** First retry interval after an error of the protocol. */
const firstErrorRetryMs = 1000

/** A router that has lost its connections answers the next KEEPALIVE with a reset, and has no routes until then. */
const maxKeepaliveMs = 3000

/** The configuration of a BGPPeer fills in a third of the hold time, so that value counts as unset. */
function hasOwnKeepalive({ keepaliveTimeMs, holdTimeMs }: PeerSettings): boolean {
  return Boolean(keepaliveTimeMs) && keepaliveTimeMs !== holdTimeMs / 3
}

/** Settings of a peer's state machine. `node` is sent as the host name. */
export function fsmSettings(
  peer: PeerSettings,
  node: string,
  clock: Clock,
  hasBeenUp: () => boolean,
): FsmSettings {
  const { connectTimeMs, reconnectTimeMs, errorTimeMs, keepaliveTimeMs, restartTime, passive } = peer
  return {
    localAs: peer.localAs,
    remoteAs: peer.remoteAs,
    families: peer.families,
    extendedNextHop: peer.interface !== undefined,
    holdTimeMs: peer.holdTimeMs,
    ...(keepaliveTimeMs !== undefined && { keepaliveTimeMs }),
    ...(!hasOwnKeepalive(peer) && { maxKeepaliveMs }),
    get wallTime() {
      // Before the first session, the router has no connections to rehash.
      return hasBeenUp() ? () => clock.date().getTime() : undefined
    },
    connectTimeoutMs: Math.min(maxConnectMs, connectTimeMs),
    get retry() {
      return { firstMs: firstRetryMs, maxMs: hasBeenUp() ? reconnectTimeMs : connectTimeMs }
    },
    errorRetry: { firstMs: firstErrorRetryMs, maxMs: errorTimeMs },
    passive,
    delayOpenMs: passive ? passiveDelayMs : 0,
    ...(restartTime !== undefined && { restartTime }),
    hostName: node,
    ...(peer.terms && { terms: peer.terms }),
  }
}
