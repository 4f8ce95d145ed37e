import { CarillonError, Reader, Writer } from '@carillon/runtime'
import { notification, WireFault } from './fault.ts'
import { HEADER, maxLength, readHeader, refuseTextMessage, writeHeader } from './header.ts'
import type { Dialect, Message } from './message.ts'
import { readNotification, writeNotification } from './notification.ts'
import { readOpen, writeOpen } from './open.ts'
import { readRouteRefresh, writeRouteRefresh } from './route-refresh.ts'
import { type DecodeOptions, readUpdate, writeUpdate } from './update.ts'

/** A decoded message. */
export interface Decoded {
  readonly message: Message
  /**
   * Errors in an UPDATE that do not end the session. If one of them has the reaction `withdraw`, all prefixes
   * of the message count as withdrawn (RFC 7606 section 2), announced ones included. Malformed attributes are
   * left out of the message.
   */
  readonly faults: readonly WireFault[]
}

interface Row<M extends Message> {
  read(r: Reader, dialect: Dialect, whole: Uint8Array, options: DecodeOptions): Decoded
  write(w: Writer, message: M, dialect: Dialect): void
}

const valid = (message: Message): Decoded => ({ message, faults: [] })
const keepalive = valid({ type: 'keepalive' })

const table: { readonly [Type in Message['type']]: Row<Extract<Message, { readonly type: Type }>> } = {
  open: { read: r => valid(readOpen(r)), write: writeOpen },
  update: { read: (r, dialect, _, options) => readUpdate(r, dialect, options), write: writeUpdate },
  notification: { read: r => valid(readNotification(r)), write: writeNotification },
  keepalive: { read: () => keepalive, write: () => undefined },
  routeRefresh: { read: (r, _, whole) => valid(readRouteRefresh(r, whole)), write: writeRouteRefresh },
}

/**
 * Decodes one whole message with its header, as `Framer` returns them. Byte fields are views of `bytes`.
 * Throws a `WireFault` with the NOTIFICATION to send when the session has to end.
 */
export const decodeMessage = (bytes: Uint8Array, dialect: Dialect): Decoded => decodeWith(bytes, dialect, {})

/** As `decodeMessage`, with options. */
export function decodeWith(bytes: Uint8Array, dialect: Dialect, options: DecodeOptions): Decoded {
  refuseTextMessage(bytes, 'bytes')
  if (bytes.length < HEADER)
    throw new WireFault(
      'BAD_HEADER',
      `${bytes.length} bytes are too few for a message`,
      notification('header', 'badLength', Uint8Array.of(0, bytes.length)),
    )
  const { length, type } = readHeader(bytes, 0, dialect.extendedMessage)
  if (length !== bytes.length)
    throw new WireFault(
      'BAD_HEADER',
      `a message of ${bytes.length} octets claims ${length}`,
      notification('header', 'badLength', bytes.slice(16, 18)),
    )
  return table[type].read(new Reader(bytes.subarray(HEADER)), dialect, bytes, options)
}

const noHeader = new Uint8Array(HEADER)

/**
 * Encodes one whole message with its header. Throws `MESSAGE_TOO_LARGE` if it is too long for the session,
 * and `BAD_LENGTH` if a part is too long for its length field.
 */
export function encodeMessage(message: Message, dialect: Dialect): Uint8Array {
  const w = new Writer().bytes(noHeader)
  const row = table[message.type] as Row<Message>
  row.write(w, message, dialect)
  const max = maxLength(message.type, dialect.extendedMessage)
  if (w.length > max)
    throw new CarillonError(
      'MESSAGE_TOO_LARGE',
      `a BGP message (${message.type}) of ${w.length} octets exceeds the ${max} that the session can carry`,
      { type: message.type, length: w.length, max },
    )
  const bytes = w.finish()
  writeHeader(bytes, message.type)
  return bytes
}
