import {
  CarillonError,
  type Clock,
  type Endpoint,
  type Network,
  type SocketOptions,
  type Stream,
} from '@carillon/runtime'
import { definedFields, sleep } from '@carillon/runtime/unstable'
import { findOtherSession } from './session/other-speaker.ts'
import { decodeMessage, describeNotification, Framer } from './wire/index.ts'

/** How a BGP peer is probed. */
export interface PeerProbeOptions extends SocketOptions {
  readonly network: Network
  readonly clock: Clock
  readonly to: Endpoint
  readonly from?: Partial<Endpoint>
  /** TCP-MD5 key of the session. */
  readonly password?: string
  /**
   * Milliseconds to wait for the connection, and again for the first message.
   *
   * @default 1000
   */
  readonly timeoutMs?: number
}

/** Result of a probe. */
export type PeerProbe =
  /** The peer accepted the connection and sent nothing: it may wait for our OPEN. */
  | { readonly came: 'nothing' }
  /** The peer accepted the connection and closed it. */
  | { readonly came: 'closed' }
  /** The peer sent something other than BGP. */
  | { readonly came: 'noise' }
  /** The peer sent its OPEN. */
  | { readonly came: 'open'; readonly as: number; readonly routerId: string }
  /** The peer refused a session. */
  | {
      readonly came: 'notification'
      readonly code: number
      readonly subcode: number
      /** A description of the NOTIFICATION, such as `Cease: Connection Rejected`. */
      readonly words?: string
    }
  /** The connection failed, with this error code. */
  | { readonly came: 'error'; readonly code: string }

/**
 * Connects to a peer and reads its first message without sending anything. Returns the error `SESSION_TAKEN`
 * without connecting if this host already has a session with the peer, because the router could mistake a
 * second connection for a restart. Never rejects for network errors.
 */
export async function probePeer(options: PeerProbeOptions): Promise<PeerProbe> {
  const { network, clock, to, password, timeoutMs = 1000, from, device, ttl, minimumTtl } = options
  if (await findOtherSession(network, { to, from: from?.address, device }))
    return { came: 'error', code: 'SESSION_TAKEN' }
  let stream: Stream
  try {
    stream = await network.connect(to, {
      timeoutMs,
      ...(from && { from }),
      ...(password === undefined ? {} : { md5: { address: to.address, key: password } }),
      ...definedFields({ device, ttl, minimumTtl }),
    })
  } catch (error) {
    const code = error instanceof CarillonError ? error.code : (error as NodeJS.ErrnoException).code
    return { came: 'error', code: code ?? String(error) }
  }
  const framer = new Framer()
  const response = sleep<PeerProbe>(clock, timeoutMs)
  for (const event of ['error', 'end', 'close']) stream.on(event, () => response.wake({ came: 'closed' }))
  stream.on('data', (chunk: Uint8Array) => {
    const result = readFirstMessage(framer, chunk)
    if (result) response.wake(result)
  })
  return (await response.finally(() => stream.destroy())) ?? { came: 'nothing' }
}

function readFirstMessage(framer: Framer, chunk: Uint8Array): PeerProbe | undefined {
  try {
    framer.push(Uint8Array.from(chunk))
    const bytes = framer.next()
    if (!bytes) return undefined
    const { message } = decodeMessage(bytes, { fourOctetAs: false, extendedMessage: false })
    if (message.type === 'notification')
      return {
        came: 'notification',
        code: message.code,
        subcode: message.subcode,
        words: describeNotification(message),
      }
    if (message.type !== 'open') return { came: 'noise' }
    const fourOctet = message.capabilities.find(capability => capability.name === 'fourOctetAs')
    return { came: 'open', as: fourOctet?.as ?? message.as, routerId: message.routerId }
  } catch (error) {
    if (error instanceof CarillonError) return { came: 'noise' }
    throw error
  }
}
