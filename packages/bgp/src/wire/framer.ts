import { HEADER, readHeader, refuseTextMessage } from './header.ts'

const nothing: Uint8Array = new Uint8Array(0)

/**
 * Splits a byte stream into messages. The bytes of a partial message are copied a bounded number of times,
 * however small the chunks are.
 *
 * @example
 * ```ts
 * import { connect } from 'node:net'
 * import { decodeMessage, describeNotification, encodeMessage, Framer } from 'carillon/bgp/wire'
 *
 * const dialect = { fourOctetAs: true, extendedMessage: false }
 * const framer = new Framer()
 * const socket = connect(179, '10.0.0.254')
 * socket.on('data', piece => {
 *   framer.push(piece)
 *   for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) {
 *     const { message, faults } = decodeMessage(bytes, dialect)
 *     if (message.type === 'notification') console.log(describeNotification(message))
 *     else console.log(message, faults)
 *   }
 * })
 * const open = { type: 'open', version: 4, as: 65001, holdTime: 90, routerId: '10.0.0.1' } as const
 * socket.write(encodeMessage({ ...open, capabilities: [{ name: 'fourOctetAs', as: 65001 }] }, dialect))
 * ```
 */
export class Framer {
  /** Whether messages may be longer than 4096 octets (RFC 8654); may change between two messages. */
  extendedMessage: boolean
  #chunk = nothing
  #offset = 0
  /** The beginning of a message that is not complete. */
  #partial = nothing
  #partialLength = 0
  /** Its length by the header; 0 until that is complete. */
  #length = 0

  constructor(extendedMessage = false) {
    this.extendedMessage = extendedMessage
  }

  /** Number of bytes that `next` has not returned yet. */
  get pending(): number {
    return this.#partialLength + this.#chunk.length - this.#offset
  }

  /**
   * Adds a chunk, which must not be overwritten later: messages are views of it. Call `next` until it returns
   * undefined before the next chunk.
   */
  push(chunk: Uint8Array): void {
    refuseTextMessage(chunk, 'chunk')
    const left = this.#chunk.subarray(this.#offset)
    this.#offset = 0
    if (left.length === 0) this.#chunk = chunk
    else {
      const joined = new Uint8Array(left.length + chunk.length)
      joined.set(left)
      joined.set(chunk, left.length)
      this.#chunk = joined
    }
  }

  /**
   * The next whole message with its header; undefined when none is complete. Throws `BAD_HEADER` for an
   * invalid header, and again on each further call.
   */
  next(): Uint8Array | undefined {
    if (this.#partialLength === 0) {
      const at = this.#offset
      const left = this.#chunk.length - at
      if (left >= HEADER) {
        const { length } = readHeader(this.#chunk, at, this.extendedMessage)
        if (left >= length) {
          this.#offset = at + length
          return this.#chunk.subarray(at, at + length)
        }
      }
    }
    if (!this.#fill(HEADER)) return undefined
    if (this.#length === 0) this.#length = readHeader(this.#partial, 0, this.extendedMessage).length
    if (!this.#fill(this.#length)) return undefined
    const message = this.#partial.subarray(0, this.#length)
    this.#partial = nothing
    this.#partialLength = 0
    this.#length = 0
    return message
  }

  /** Moves bytes from the chunk to the partial message until that has `wanted`; false if there are too few. */
  #fill(wanted: number): boolean {
    const count = Math.min(wanted - this.#partialLength, this.#chunk.length - this.#offset)
    if (count > 0) {
      const need = this.#partialLength + count
      if (need > this.#partial.length) {
        const grown = new Uint8Array(
          Math.min(Math.max(need, 2 * this.#partial.length), Math.max(wanted, HEADER)),
        )
        grown.set(this.#partial.subarray(0, this.#partialLength))
        this.#partial = grown
      }
      this.#partial.set(this.#chunk.subarray(this.#offset, this.#offset + count), this.#partialLength)
      this.#partialLength = need
      this.#offset += count
    }
    return this.#partialLength >= wanted
  }
}
