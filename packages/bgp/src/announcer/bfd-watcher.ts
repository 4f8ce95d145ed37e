import { definedFields } from '@carillon/runtime/unstable'
import type { Bfd } from '../bfd/index.ts'
import { describeNotUp } from '../bfd/status.ts'
import type { BfdWatcher } from '../session/bfd-watch.ts'

/** Adapts a `Bfd` for use as the `bfd` option of a `BgpSpeaker`. */
export function bfdWatcher(bfd: Bfd): BfdWatcher {
  return (target, observer) => {
    const session = bfd.session(target)
    let peerDetectionMs: number | undefined
    session.on('session:down', ({ cause, reason }) => {
      // AdminDown does not indicate a path failure (RFC 5882 section 3.2).
      if (cause !== 'peer-admin-down') observer.down(reason)
    })
    session.on('session:changed', ({ state, transmitIntervalMs }) => {
      // The value outlasts a failure, because the peer may still be waiting for its detection time.
      if (state === 'up')
        peerDetectionMs = transmitIntervalMs && transmitIntervalMs * target.profile.detectMultiplier
      observer.changed()
    })
    return {
      status: () => {
        const status = session.status()
        const reason = describeNotUp(status)
        return { state: status.state, since: status.since, ...definedFields({ reason, peerDetectionMs }) }
      },
      close: () => void session.close(),
    }
  }
}
