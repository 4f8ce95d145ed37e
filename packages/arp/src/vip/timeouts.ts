/** The timeouts of an isolated node's probing, in milliseconds. timeouts.test.ts checks their relations. */
export const timeouts = {
  /** Reply timeout of each probe. Several probes are sent because a probe or its reply may be lost or late. */
  probesMs: [10, 10, 10],
  /** The same for `EarlyProbes`. The first and the last are far enough apart for `IgnoredReplies`. */
  earlyProbesMs: [8, 8, 4],
  /** For how long after their start those probes count. */
  earlyResultMs: 60,
  /** Assumed until a round-trip time has been measured. */
  unknownRoundTripMs: 30,
  /** A long round-trip time raises each timeout up to this. */
  maxProbeMs: 100,
  /**
   * The same after another host has claimed the VIP. That host may be a virtual machine that is paused for half a second, or
   * behind a lossy link, and a takeover would break its connections.
   */
  retriesMs: [100, 100, 100, 100, 100, 100, 100, 100, 100, 100],
  /** The same on an active node. The claim has taken its own clients, which must be back within a second. */
  defenceMs: [100, 100, 100, 100],
  /** Switches count frames per second, so an announcement within this time of another is brief, or waits if it needs probes. */
  burstMs: 1000,
  /** From a reply until the next probe. */
  deferMs: 300,
  /** From another host's announcement until this node probes. If a partition has just healed, gossip settles the conflict first. */
  contestMs: 500,
  /** A host that defers keeps probing, even if it is overloaded. A probe after this much silence is from a host that was not deferring. */
  unheardMs: 15_000,
  /** Interval and timeout of the requests that show whether a link works. */
  linkCheckMs: 400,
} as const
