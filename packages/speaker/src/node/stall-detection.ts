import type { AnnouncerFactory, Config } from '@carillon/model'

/** RFC 4271 section 4.2, and the default of section 10. */
const minHoldTimeMs = 3000
const defaultHoldTimeMs = 90_000
/** The hold timer runs from the last keepalive, so a long interval would end sessions well before the timeout. */
const keepaliveTimeMs = 1000

function watchingProfiles({ bfdProfiles }: Config, stallTimeoutMs: number): Config['bfdProfiles'] {
  return new Map(Array.from(bfdProfiles, ([name, profile]) => [name, { ...profile, stallTimeoutMs }]))
}

function withShortTimers(peers: Config['peers'], stallTimeoutMs: number): Config['peers'] {
  const maxMs = Math.max(minHoldTimeMs, 1000 * Math.ceil(stallTimeoutMs / 1000))
  return peers.map(peer => {
    const holdTimeMs = Math.min(peer.holdTimeMs || defaultHoldTimeMs, maxMs)
    return { ...peer, holdTimeMs, keepaliveTimeMs }
  })
}

/**
 * Makes routers drop the routes of a stalled speaker. BGP keepalives come from the main thread, so a hold time of at most the stall
 * timeout suffices. BFD is faster, but has a thread of its own, which therefore watches the main thread.
 *
 * @param stallTimeoutMs 0 sets the shortest hold time, and leaves BFD unchanged
 * @param keepsBgpTimers leaves the hold time and the keepalives unchanged
 */
export function withStallDetection(
  create: AnnouncerFactory,
  stallTimeoutMs: number,
  keepsBgpTimers = false,
): AnnouncerFactory {
  return context => {
    const announcer = create(context)
    const configure = announcer.configure?.bind(announcer)
    if (!configure || !announcer.sessions) return announcer
    announcer.configure = ({ config, labels }) => {
      const limited = {
        // The pools of an address list are computed when they are read.
        get pools() {
          return config.pools
        },
        peers: keepsBgpTimers ? config.peers : withShortTimers(config.peers, stallTimeoutMs),
        bfdProfiles: stallTimeoutMs > 0 ? watchingProfiles(config, stallTimeoutMs) : config.bfdProfiles,
      }
      configure({ config: limited, labels })
    }
    return announcer
  }
}
