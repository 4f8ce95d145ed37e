import type { AnnouncerFactory } from '@carillon/model'

/** RFC 4271 section 4.2, and the default of section 10. */
const minHoldTimeMs = 3000
const defaultHoldTimeMs = 90_000
/** The hold timer runs from the last keepalive, so a long interval would end sessions well before the timeout. */
const keepaliveTimeMs = 1000

/** BGP keepalives come from the main thread, so with a hold time of at most the stall timeout, routers detect a stall themselves. */
export function limitHoldTime(create: AnnouncerFactory, stallTimeoutMs: number): AnnouncerFactory {
  const maxMs = Math.max(minHoldTimeMs, 1000 * Math.ceil(stallTimeoutMs / 1000))
  return context => {
    const announcer = create(context)
    const configure = announcer.configure?.bind(announcer)
    if (!configure || !announcer.sessions) return announcer
    announcer.configure = ({ config, labels }) => {
      const peers = config.peers.map(peer => {
        const holdTimeMs = Math.min(peer.holdTimeMs || defaultHoldTimeMs, maxMs)
        return { ...peer, holdTimeMs, keepaliveTimeMs }
      })
      const limited = {
        // The pools of an address list are computed when they are read.
        get pools() {
          return config.pools
        },
        peers,
        bfdProfiles: config.bfdProfiles,
      }
      configure({ config: limited, labels })
    }
    return announcer
  }
}
