// Encodes the nftables commands that the fence and the reply filter need. The numbers are from linux/netfilter/nf_tables.h.
import { littleEndian } from '../linux.ts'
import { concat, request, u32 } from './attributes.ts'
import { align } from './message.ts'

/** The value of an attribute. */
export type Value = number | bigint | string | Uint8Array | Fields | readonly Fields[]

/** Attributes by their number. Integers are big-endian, unlike in rtnetlink. An array is a list of NFTA_LIST_ELEM. */
export interface Fields {
  readonly [type: number]: Value
}

/** One message of a transaction. */
export type Command = readonly [kind: number, flags: number, fields: Fields]

/** The family of the tables in a transaction. */
export type TableFamily = keyof typeof families

const NESTED = 0x8000
const [REQUEST, ACK, EXCL, DUMP, CREATE, APPEND] = [0x1, 0x4, 0x200, 0x300, 0x400, 0x800]
const [BATCH_BEGIN, BATCH_END, SUBSYSTEM] = [16, 17, 10]
const families = { inet: 1, arp: 3, ip6: 10 } as const
const LIST_ELEM = 1
const writeU16 = littleEndian ? 'writeUInt16LE' : 'writeUInt16BE'

/** The length of an attribute is a 16-bit field. */
const maxMessageBytes = 0x1_0000
const maxQueryBytes = 1024

/** Writes attributes into a zeroed buffer, and returns the offset after the last attribute. */
function writeFields(out: Buffer, offset: number, fields: Fields): number {
  let end = offset
  for (const type in fields) end = writeAttribute(out, end, Number(type), fields[type] as Value)
  return end
}

function writeAttribute(out: Buffer, offset: number, type: number, value: Value): number {
  const isNested = typeof value === 'object' && !(value instanceof Uint8Array)
  const end = writeValue(out, offset + 4, value)
  out[writeU16](end - offset, offset)
  out[writeU16](isNested ? type | NESTED : type, offset + 2)
  return align(end)
}

function writeValue(out: Buffer, offset: number, value: Value): number {
  if (typeof value === 'number') return out.writeUInt32BE(value >>> 0, offset)
  if (typeof value === 'bigint') return out.writeBigInt64BE(value, offset)
  if (typeof value === 'string') return offset + out.write(`${value}\0`, offset)
  if (value instanceof Uint8Array) {
    out.set(value, offset)
    return offset + value.length
  }
  if (!Array.isArray(value)) return writeFields(out, offset, value)
  return value.reduce((end: number, item: Fields) => writeListElement(out, end, item), offset)
}

/** Rules share most of their expressions. */
const encodedElements = new WeakMap<Fields, Uint8Array>()

function writeListElement(out: Buffer, offset: number, element: Fields): number {
  const encoded = encodedElements.get(element)
  if (encoded) return writeValue(out, offset, encoded)
  const end = writeAttribute(out, offset, LIST_ELEM, element)
  encodedElements.set(element, new Uint8Array(out.subarray(offset, end)))
  return end
}

/** Encodes an atomic transaction. The first response with this sequence number is its first error, or else its acknowledgement. */
export function transaction(commands: readonly Command[], sequence: number, family: TableFamily): Uint8Array {
  const limit = (kind: number): Uint8Array =>
    request(kind, REQUEST, Uint8Array.of(0, 0, 0, SUBSYSTEM), [], sequence)
  // A fence has thousands of attributes. An array for each would block the lease's renewals for too long.
  const body = Buffer.alloc(maxMessageBytes)
  const messages = commands.map(([kind, flags, fields], i) => {
    const all = REQUEST | flags | (i === commands.length - 1 ? ACK : 0)
    body[0] = families[family]
    const length = writeFields(body, 4, fields)
    const message = request((SUBSYSTEM << 8) | kind, all, body.subarray(0, length), [], sequence)
    body.fill(0, 0, length)
    return message
  })
  return concat([limit(BATCH_BEGIN), ...messages, limit(BATCH_END)])
}

/**
 * Encodes a query, which is no transaction and takes no lock. Its last response is an error, an acknowledgement,
 * or the end of a dump.
 */
export function query([kind, flags, fields]: Command, sequence: number, family: TableFamily): Uint8Array {
  const body = Buffer.alloc(maxQueryBytes)
  body[0] = families[family]
  const length = writeFields(body, 4, fields)
  return request((SUBSYSTEM << 8) | kind, REQUEST | ACK | flags, body.subarray(0, length), [], sequence)
}

export const hooks = { prerouting: 0, output: 3, postrouting: 4, arpOutput: 1 } as const

/** The commands for one table. */
export class Table {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }

  /** Fails with `EEXIST` if the table exists. */
  create(): Command {
    return [0, CREATE | EXCL, { 1: this.name }]
  }

  /** Keeps an existing table. */
  add(): Command {
    return [0, CREATE, { 1: this.name }]
  }

  /** Clears the flag `dormant`. Linux refuses this in a transaction that also changes a base chain. */
  activate(): Command {
    return [0, 0, { 1: this.name, 2: 0 }]
  }

  /** For `query`. */
  get(): Command {
    return [1, 0, { 1: this.name }]
  }

  delete(): Command {
    return [2, 0, { 1: this.name }]
  }

  addChain(chain: string, hook?: number, priority = 0): Command {
    return [
      3,
      CREATE,
      { 1: this.name, 3: chain, ...(hook !== undefined && { 4: { 1: hook, 2: priority }, 7: 'filter' }) },
    ]
  }

  /** For `query`. */
  getChain(chain: string): Command {
    return [4, 0, { 1: this.name, 3: chain }]
  }

  /** For `query`. The kernel visits only this chain, and lists no rules if the chain is missing. */
  getRules(chain: string): Command {
    return [7, DUMP, { 1: this.name, 2: chain }]
  }

  addRule(chain: string, ...expressions: readonly Fields[]): Command {
    return [6, CREATE | APPEND, { 1: this.name, 2: chain, 4: expressions }]
  }

  flushChain(chain: string): Command {
    return [8, 0, { 1: this.name, 2: chain }]
  }

  /** `{ type mark; flags dynamic, timeout; }`. The ID must be unique in the transaction. Expired elements count for a second. */
  addTimedSet(set: string, id: number): Command {
    return [9, CREATE, { 1: this.name, 2: set, 3: 0x30, 4: 19, 5: 4, 9: { 1: 4096 }, 10: id }]
  }

  /** A timeout of 0 would be no timeout. */
  addElement(set: string, key: Uint8Array, timeoutMs: number): Command {
    const timeout = BigInt(Math.floor(timeoutMs))
    return [12, CREATE, { 1: this.name, 2: set, 3: [{ 1: { 1: key }, 4: timeout }] }]
  }

  /** For `query`. Fails with `ENOENT` if the element is missing or has expired. */
  getElement(set: string, key: Uint8Array): Command {
    return [13, 0, { 1: this.name, 2: set, 3: [{ 1: { 1: key } }] }]
  }

  flushSet(set: string): Command {
    return [14, 0, { 1: this.name, 2: set }]
  }
}

/** Each load writes this register, and each match reads it. */
const REGISTER = 1
const operators = ['==', '!=', '<', '<=', '>', '>='] as const

const expression = (name: string, data: Fields): Fields => ({ 1: name, 2: data })
const verdict = (data: Fields): Fields => expression('immediate', { 1: 0, 2: { 2: data } })

/** `meta nfproto` */
export const loadFamily: Fields = expression('meta', { 1: REGISTER, 2: 15 })
/** `meta l4proto` */
export const loadProtocol: Fields = expression('meta', { 1: REGISTER, 2: 16 })

/** `& MASK ^ XOR` on the loaded value. */
export const bitwise = (mask: Uint8Array, xor: Uint8Array = new Uint8Array(mask.length)): Fields =>
  expression('bitwise', { 1: REGISTER, 2: REGISTER, 3: mask.length, 4: { 1: mask }, 5: { 1: xor } })

/** `meta mark & MASK ^ XOR`. With the mask 0 it is a constant, which `nft` would not accept as the key of a lookup. */
export const loadMark = (mask: number, xor = 0): readonly Fields[] => [
  expression('meta', { 1: REGISTER, 2: 3 }),
  bitwise(u32(mask), u32(xor)),
]

/** `ct direction` or `ct status` */
export const loadConnection = (key: 'direction' | 'status'): Fields =>
  expression('ct', { 1: REGISTER, 2: key === 'direction' ? 1 : 2 })

/** Bytes of the TCP or UDP header. */
export const loadTransport = (offset: number, length: number): Fields =>
  expression('payload', { 1: REGISTER, 2: 2, 3: offset, 4: length })

/** Bytes of the IP or ARP header. */
export const loadHeader = (offset: number, length: number): Fields =>
  expression('payload', { 1: REGISTER, 2: 1, 3: offset, 4: length })
/** `fib saddr type` or `fib daddr type` */
export const loadAddressType = (field: 'saddr' | 'daddr'): Fields =>
  expression('fib', { 1: REGISTER, 2: 3, 3: field === 'saddr' ? 1 : 2 })
export const compare = (operator: (typeof operators)[number], value: Uint8Array): Fields =>
  expression('cmp', { 1: REGISTER, 2: operators.indexOf(operator), 3: { 1: value } })
/** `oifname NAME` */
export const leavesBy = (name: string): readonly Fields[] => [
  expression('meta', { 1: REGISTER, 2: 7 }),
  compare('==', Buffer.from(`${name}\0`)),
]
export const isIn = (set: string): Fields => expression('lookup', { 1: set, 2: REGISTER })
/** `update @SET { KEY timeout T }`, for the loaded key. */
export const update = (set: string, timeoutMs: number): Fields =>
  expression('dynset', { 1: set, 3: 1, 4: REGISTER, 6: BigInt(timeoutMs) })
/** `delete @SET { KEY }` */
export const deleteFrom = (set: string): Fields => expression('dynset', { 1: set, 3: 2, 4: REGISTER })
/** `reject with tcp reset` */
export const reset: Fields = expression('reject', { 1: 1 })
export const drop: Fields = verdict({ 1: 0 })
export const accept: Fields = verdict({ 1: 1 })
export const jump = (chain: string): Fields => verdict({ 1: -3, 2: chain })
