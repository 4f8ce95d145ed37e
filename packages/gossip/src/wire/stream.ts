import { CarillonError, Writer } from '@carillon/runtime'
import { ByteQueue } from './byte-queue.ts'
import { compress as compressed, expand } from './compress.ts'
import { copyOf } from './copy.ts'
import type { DropCause } from './drop-cause.ts'
import { open, seal, sealedLength } from './encrypt.ts'
import { takeLabel, withLabel } from './label.ts'
import { messageTypes, type NodeEntry, type StreamMessage, structs } from './messages.ts'
import type { IntegerForm } from './msgpack.ts'
import { outgoingKey, type WireOptions } from './options.ts'
import type { Struct } from './struct.ts'
import { NO_BYTES, Unpacker } from './unpacker.ts'

/** The role in a TCP connection. Dialer and acceptor follow different rules. */
export type StreamSide = 'dialer' | 'acceptor'

/** Limits on the memory for one stream. */
export interface StreamLimits {
  /**
   * Bytes of an encrypted frame, and of a compressed message before it is expanded.
   *
   * @default 20 MiB
   */
  readonly frameBytes: number
  /**
   * Bytes that a compressed message may expand to.
   *
   * @default 40 MiB
   */
  readonly expandedBytes: number
  /**
   * Maximum size of one msgpack map, such as a header or a node entry. Legitimate maps stay below 1 KiB.
   *
   * @default 16 KiB
   */
  readonly mapBytes: number
  /**
   * Rows of a node table.
   *
   * @default 1048576
   */
  readonly nodes: number
  /**
   * Bytes of a user state or user message.
   *
   * @default 20 MiB
   */
  readonly userBytes: number
}

const MiB = 1024 * 1024

/** The default limits: those of current memberlist, plus `mapBytes`, which memberlist lacks. */
export const streamLimits: StreamLimits = {
  frameBytes: 20 * MiB,
  expandedBytes: 40 * MiB,
  mapBytes: 16 * 1024,
  nodes: 1024 * 1024,
  userBytes: 20 * MiB,
}

/** The message read from one direction of a stream, or the cause for dropping it. */
export type StreamResult =
  | { readonly message: StreamMessage }
  | {
      readonly dropped: DropCause
      /** For an acceptor: the text of the `err` message to respond with. If undefined, close without a response. */
      readonly answer?: string
    }

/** Error responses of an acceptor for failures in decryption or decompression. On later errors it closes without a response. */
const errorResponses: Readonly<Partial<Record<DropCause, string>>> = {
  encryptedRefused: 'the stream is encrypted, and this node has no keys',
  plaintextRefused: 'the stream is not encrypted, and this node requires it',
  noKeyFits: 'no key of this node can decrypt the stream',
  badEncryption: 'the encrypted frame is invalid',
  tooLarge: 'the stream exceeds the size limit of this node',
  badCompression: 'the compressed stream cannot be decompressed',
  malformed: 'the compressed stream cannot be read',
  overflow: 'the compressed stream cannot be read',
  empty: 'the stream has no content',
}

/** Message types that each side accepts. */
const expected: Readonly<Record<StreamSide, readonly number[]>> = {
  acceptor: [messageTypes.ping, messageTypes.pushPull, messageTypes.user],
  dialer: [messageTypes.ack, messageTypes.pushPull, messageTypes.err],
}

const FRAME_HEADER = 5

type Stage =
  'label' | 'wrapping' | 'frame' | 'compressed' | 'type' | 'body' | 'nodes' | 'userState' | 'userMessage'

/**
 * Incremental parser for one direction of a stream. It finishes at the last byte of the message and never
 * waits for the end of the stream. Memory is bounded by `limits` and by the bytes actually received,
 * regardless of length fields.
 *
 * The stages are label, decryption, decompression, type and body. A push/pull continues with its node entries
 * and user state. Each step consumes its input and sets `#needed` for the next step.
 */
export class StreamReader {
  readonly #side: StreamSide
  readonly #options: WireOptions
  readonly #limits: StreamLimits
  #stage: Stage
  #bytes: ByteQueue = new ByteQueue()
  /** Number of buffered bytes required before the next step can succeed. */
  #needed = 1
  /** The buffer holds a decrypted or decompressed payload, so no more bytes will follow. */
  #isComplete = false
  #received = false
  #type = -1
  #join = false
  #nodesLeft = 0
  #nodes: NodeEntry[] = []
  #userBytes = 0
  #result: StreamResult | undefined

  /** @param side the local role: an acceptor reads a request, a dialer reads the response */
  constructor(side: StreamSide, options: WireOptions = {}, limits: StreamLimits = streamLimits) {
    this.#side = side
    this.#options = options
    this.#limits = limits
    // Only the dialer writes a label.
    this.#stage = side === 'acceptor' ? 'label' : 'wrapping'
  }

  /** Appends a copy of `bytes`. Returns the result as soon as it is known, and the same result on later calls. */
  push(bytes: Uint8Array): StreamResult | undefined {
    if (this.#result !== undefined || bytes.length === 0) return this.#result
    this.#received = true
    if (!this.#isComplete) this.#bytes.push(bytes)
    while (this.#result === undefined && this.#bytes.length >= this.#needed && this.#step()) {
      // All work happens in `#step`.
    }
    if (this.#result === undefined && this.#isComplete) this.#drop('truncated')
    return this.#result
  }

  /** The peer has closed: returns the result, `truncated` for a partial message, `empty` without any bytes. */
  end(): StreamResult {
    this.#result ??= { dropped: this.#received ? 'truncated' : 'empty' }
    return this.#result
  }

  /** Runs the current stage. Returns false if more bytes are needed or the result is set. */
  #step(): boolean {
    switch (this.#stage) {
      case 'label':
        return this.#label()
      case 'wrapping':
        return this.#wrapping()
      case 'frame':
        return this.#frame()
      case 'compressed':
        return this.#compressed()
      case 'type':
        return this.#readType()
      case 'body':
        return this.#body()
      case 'nodes':
        return this.#readNodes()
      case 'userState':
        return this.#userState()
      case 'userMessage':
        return this.#userMessage()
    }
  }

  #label(): boolean {
    const { bytes, from, to } = this.#bytes
    const length = takeLabel(bytes, from, to, this.#options)
    if (length === 'truncated') return this.#wait(this.#bytes.length + 1)
    if (typeof length === 'string') return this.#drop(length)
    this.#bytes.drop(length)
    return this.#next('wrapping', 1)
  }

  #wrapping(): boolean {
    const { keys, verifyIncoming = true } = this.#options
    const encrypted = this.#bytes.first === messageTypes.encrypt
    const haveKeys = keys !== undefined && keys.keys.length > 0
    if (encrypted) return haveKeys ? this.#next('frame', FRAME_HEADER) : this.#refuse('encryptedRefused')
    return haveKeys && verifyIncoming ? this.#refuse('plaintextRefused') : this.#next('compressed', 1)
  }

  #frame(): boolean {
    const header = this.#bytes.peek(FRAME_HEADER)
    const length = new DataView(header.buffer, header.byteOffset).getUint32(1)
    if (length > this.#limits.frameBytes) return this.#refuse('tooLarge')
    if (this.#bytes.length < FRAME_HEADER + length) return this.#wait(FRAME_HEADER + length)
    const { keys = { keys: [] }, label = NO_BYTES } = this.#options
    const sealed = this.#bytes.peek(FRAME_HEADER + length).subarray(FRAME_HEADER)
    const plain = open(keys, sealed, frameData(header, label))
    if (typeof plain === 'string') return this.#refuse(plain)
    return this.#replace(plain, 'compressed')
  }

  #compressed(): boolean {
    if (this.#bytes.first !== messageTypes.compress) return this.#next('type', 1)
    const { frameBytes, expandedBytes } = this.#limits
    const map = this.#map(structs.compress, 1, frameBytes, true)
    if (map === undefined) return false
    const message = expand(map, expandedBytes)
    return typeof message === 'string' ? this.#refuse(message) : this.#replace(message, 'type')
  }

  #readType(): boolean {
    this.#type = this.#bytes.first
    if (!expected[this.#side].includes(this.#type)) return this.#drop('unknownType')
    this.#bytes.drop(1)
    return this.#next('body', 1)
  }

  #body(): boolean {
    switch (this.#type) {
      case messageTypes.pushPull:
        return this.#header()
      case messageTypes.user: {
        const header = this.#map(structs.userHeader)
        return header !== undefined && this.#expectUserBytes(header.userMsgLen, 'userMessage')
      }
      case messageTypes.ping:
        return this.#finish(this.#map(structs.ping))
      case messageTypes.ack:
        return this.#finish(this.#map(structs.ack))
      default:
        return this.#finish(this.#map(structs.err))
    }
  }

  #header(): boolean {
    const header = this.#map(structs.pushPullHeader)
    if (header === undefined) return false
    const { join, nodes, userStateLen } = header
    if (nodes < 0) return this.#drop('malformed')
    if (nodes > this.#limits.nodes) return this.#drop('tooLarge')
    this.#join = join
    this.#nodesLeft = nodes
    return this.#expectUserBytes(userStateLen, 'nodes')
  }

  #expectUserBytes(length: number, stage: 'nodes' | 'userMessage'): boolean {
    if (length < 0) return this.#drop('malformed')
    if (length > this.#limits.userBytes) return this.#drop('tooLarge')
    this.#userBytes = length
    return stage === 'nodes' ? this.#next(stage, 0) : this.#next(stage, length)
  }

  #readNodes(): boolean {
    for (; this.#nodesLeft > 0; this.#nodesLeft--) {
      const node = this.#map(structs.nodeEntry)
      if (node === undefined) return false
      this.#nodes.push(node)
    }
    return this.#next('userState', this.#userBytes)
  }

  #userState(): boolean {
    const [join, nodes] = [this.#join, this.#nodes]
    return this.#finish({ type: 'pushPull', join, nodes, userState: this.#user() })
  }

  #userMessage(): boolean {
    return this.#finish({ type: 'user', payload: this.#user() })
  }

  #user(): Uint8Array {
    return this.#userBytes === 0 ? NO_BYTES : copyOf(this.#bytes.peek(this.#userBytes))
  }

  /** Consumes `skip` bytes and the map after them. Returns undefined if the map is incomplete or invalid. */
  #map<T extends object>(
    struct: Struct<T>,
    skip = 0,
    limit: number = this.#limits.mapBytes,
    respondOnError = false,
  ): T | undefined {
    const { bytes, from, to } = this.#bytes
    // Only scan the map until it is complete, so that input that trickles in is not decoded and copied
    // repeatedly.
    const scanner = new Unpacker(bytes, from + skip, to)
    scanner.skip()
    const complete = scanner.error !== 'truncated'
    const size = (complete ? scanner.at : scanner.needed) - from
    let error = complete ? scanner.error : undefined
    if (error === undefined && size > limit) error = 'tooLarge'
    if (error === undefined && complete) {
      const u = new Unpacker(bytes, from + skip, scanner.at)
      const value = struct.read(u)
      this.#bytes.drop(size)
      if (u.error === undefined) return value
      error = u.error
    }
    if (error === undefined) this.#wait(size)
    else if (respondOnError) this.#refuse(error)
    else this.#drop(error)
    return undefined
  }

  /** Continues with the decrypted or decompressed payload as the input. */
  #replace(inside: Uint8Array, stage: Stage): boolean {
    this.#bytes = new ByteQueue(inside)
    this.#isComplete = true
    return this.#next(stage, 1)
  }

  #next(stage: Stage, needed: number): boolean {
    this.#stage = stage
    this.#needed = needed
    return true
  }

  #wait(needed: number): false {
    this.#needed = needed
    return false
  }

  #finish(message: StreamMessage | undefined): false {
    if (message !== undefined) this.#setResult({ message })
    return false
  }

  #drop(dropped: DropCause): false {
    this.#setResult({ dropped })
    return false
  }

  /** Like `#drop`, but an acceptor also responds with an error. */
  #refuse(dropped: DropCause): false {
    const answer = this.#side === 'acceptor' ? errorResponses[dropped] : undefined
    this.#setResult(answer === undefined ? { dropped } : { dropped, answer })
    return false
  }

  #setResult(result: StreamResult): void {
    this.#result = result
    this.#bytes = new ByteQueue()
    this.#nodes = []
  }
}

/** Authenticated data of a frame: its header and the stream's label, even where that was not written. */
function frameData(header: Uint8Array, label: Uint8Array): Uint8Array {
  const data = new Uint8Array(FRAME_HEADER + label.length)
  data.set(header)
  data.set(label, FRAME_HEADER)
  return data
}

/**
 * Longer messages are sent uncompressed, which peers accept. Compressing 10 MB blocks the thread, and so the
 * heartbeats, for a second.
 */
const maxCompressed = 1024 * 1024

/** `WireOptions` plus the options for a single stream. */
export interface StreamOptions extends WireOptions {
  /** @default 'signed' */
  readonly integers?: IntegerForm
}

/**
 * Encodes all that `side` sends on a stream: the message, compressed unless it is long, encrypted as one
 * frame, and preceded by the label for a dialer. Throws `MESSAGE_TOO_LARGE` above the peers' size limits.
 */
export function encodeStream(
  side: StreamSide,
  message: StreamMessage,
  options: StreamOptions = {},
): Uint8Array {
  const { compress = true, label = NO_BYTES, integers = 'signed' } = options
  let bytes = encodeBody(message, integers)
  checkSize(bytes.length, streamLimits.expandedBytes)
  if (compress && bytes.length <= maxCompressed) bytes = compressed(bytes)
  const key = outgoingKey(options)
  if (key !== undefined) bytes = frame(key, bytes, options)
  return side === 'dialer' ? withLabel(label, bytes) : bytes
}

function encodeBody(message: StreamMessage, integers: IntegerForm): Uint8Array {
  const { type } = message
  const w = new Writer(256).u8(messageTypes[type])
  switch (type) {
    case 'ping':
      structs.ping.write(w, message)
      break
    case 'ack':
      structs.ack.write(w, message)
      break
    case 'err':
      structs.err.write(w, message)
      break
    case 'user':
      checkSize(message.payload.length, streamLimits.userBytes)
      structs.userHeader.write(w, { userMsgLen: message.payload.length }, integers)
      w.bytes(message.payload)
      break
    case 'pushPull': {
      const { join, nodes, userState } = message
      checkSize(userState.length, streamLimits.userBytes)
      structs.pushPullHeader.write(w, { join, nodes: nodes.length, userStateLen: userState.length }, integers)
      for (const node of nodes) structs.nodeEntry.write(w, node, integers)
      w.bytes(userState)
    }
  }
  return w.finish()
}

/**
 * ```text
 *  0    1                5
 * +----+----------------+---------~
 * | 10 | length (4)     | sealed
 * +----+----------------+---------~
 * ```
 */
function frame(key: Uint8Array, plain: Uint8Array, options: WireOptions): Uint8Array {
  const { encryptionVersion = 1, label = NO_BYTES, nonce } = options
  const length = sealedLength(plain.length, encryptionVersion)
  checkSize(length, streamLimits.frameBytes)
  const header = new Writer(FRAME_HEADER).u8(messageTypes.encrypt).u32(length).finish()
  const sealed = seal(key, plain, frameData(header, label), encryptionVersion, nonce?.())
  return new Writer(FRAME_HEADER + length).bytes(header).bytes(sealed).finish()
}

function checkSize(length: number, limit: number): void {
  if (length <= limit) return
  throw new CarillonError(
    'MESSAGE_TOO_LARGE',
    `the stream would be ${length} bytes; peers accept at most ${limit}`,
    {
      length,
      limit,
    },
  )
}
