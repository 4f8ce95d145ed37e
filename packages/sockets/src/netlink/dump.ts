import type { Native } from '../native.ts'
import { errorIn } from './error.ts'
import { exchange, type NetlinkRequest } from './exchange.ts'
import { kinds, type NetlinkMessage } from './message.ts'

/** A netlink request with a callback for the response messages. */
export interface Dump extends NetlinkRequest {
  /** Called with each message of the response. The body is valid only during the call. */
  readonly each?: ((message: NetlinkMessage) => void) | undefined
  /** Names the request in errors. */
  readonly step?: string
}

/** Sends a request on a new netlink socket. Resolves on NLMSG_DONE or an ack, and rejects on an errno. */
export function dump(native: Native, { each, step = 'dump', ...request }: Dump): Promise<void> {
  return exchange(native, request, message => {
    const isLast = message.kind === kinds.error || message.kind === kinds.done
    if (!isLast) each?.(message)
    const error = isLast ? errorIn(message, step, request.context) : undefined
    if (error) throw error
    return isLast
  })
}
