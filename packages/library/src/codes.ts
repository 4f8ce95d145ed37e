import { codes as gossip } from '@carillon/gossip'
import { codes as group } from '@carillon/group'
import { codes as runtime } from '@carillon/runtime'
import { codes as sockets } from '@carillon/sockets'
import { codes as speaker } from '@carillon/speaker'

/** The codes of the errors that the functions of `carillon` throw or report, with their meanings. */
export const codes: typeof group &
  Omit<typeof speaker, 'BAD_OPTIONS' | 'NAME_TAKEN'> &
  Pick<typeof runtime, 'BAD_OPTIONS' | 'CLAIM_FAILED' | 'SOURCE_UNREADABLE' | 'THREAD_ENDED'> &
  Pick<typeof gossip, 'BAD_KEY' | 'KEY_FILE_UNREADABLE' | 'MESSAGE_TOO_LARGE'> &
  Pick<typeof sockets, 'EADDRINUSE' | 'EPERM' | 'SOCKETS_UNAVAILABLE'> = {
  // Two of the speaker's codes have a wider meaning below, which replaces the speaker's.
  ...speaker,
  ...group,
  BAD_OPTIONS: runtime.BAD_OPTIONS,
  CLAIM_FAILED: runtime.CLAIM_FAILED,
  SOURCE_UNREADABLE: runtime.SOURCE_UNREADABLE,
  THREAD_ENDED: runtime.THREAD_ENDED,
  BAD_KEY: gossip.BAD_KEY,
  KEY_FILE_UNREADABLE: gossip.KEY_FILE_UNREADABLE,
  MESSAGE_TOO_LARGE: gossip.MESSAGE_TOO_LARGE,
  EADDRINUSE: sockets.EADDRINUSE,
  EPERM: sockets.EPERM,
  SOCKETS_UNAVAILABLE: sockets.SOCKETS_UNAVAILABLE,
}
