import { CarillonError, Reader, Writer } from '@carillon/runtime'
import { as4PathOf, joinAsPaths } from './as-path.ts'
import { type AttributeRow, attributeTable, type KnownAttributes } from './attributes.ts'
import { notification, type Reaction, type SubcodeName, WireFault } from './fault.ts'
import { AS_TRANS, afis, attributeCodes, attributeFlags, safis } from './iana.ts'
import type { Attributes, Dialect, RouteFamily, UpdateMessage } from './message.ts'
import { readPrefixes, writePrefixes } from './prefix.ts'

type Name = keyof KnownAttributes
type Unknown = NonNullable<Attributes['unknown']>[number]

/** Decoding options that are not negotiated with the peer. */
export interface DecodeOptions {
  /**
   * Set if received routes are dropped. Invalid routes are then harmless, so no attribute error resets the session.
   * @default false
   */
  readonly dropsRoutes?: boolean
}

/** A decoded UPDATE. */
export interface DecodedUpdate {
  readonly message: UpdateMessage
  /** As in `Decoded`. */
  readonly faults: readonly WireFault[]
}

const rows = Object.entries(attributeTable) as [Name, AttributeRow<unknown>][]
const byCode = new Map(rows.map(([name, row]) => [row.code, [name, row] as const]))

function updateError(
  problem: string,
  subcode: SubcodeName<'update'>,
  reaction: Reaction,
  data?: Uint8Array,
  cause?: unknown,
): WireFault {
  return new WireFault(
    'BAD_UPDATE',
    `an UPDATE of the peer: ${problem}`,
    notification('update', subcode, data),
    reaction,
    {
      cause,
    },
  )
}

/**
 * Reads the message body (RFC 4271 section 4.3). Throws `BAD_UPDATE` for an error that resets the
 * session; other errors are returned with the message (RFC 7606).
 *
 * ```text
 * +-------+-----------------------+-------+-----------------------+----------------------+
 * | length| withdrawn prefixes    | length| path attributes       | announced prefixes   |
 * +-------+-----------------------+-------+-----------------------+----------------------+
 * ```
 */
export function readUpdate(
  r: Reader,
  dialect: Dialect,
  { dropsRoutes = false }: DecodeOptions = {},
): DecodedUpdate {
  const part = (): Uint8Array => {
    const length = r.left < 2 ? Infinity : r.u16()
    if (length > r.left)
      throw updateError('its lengths exceed the message', 'malformedAttributeList', 'reset')
    return r.take(length)
  }
  const withdrawnBytes = part()
  const attributeBytes = part()
  const prefixesOf = (of: Reader): UpdateMessage['announced'] => {
    try {
      return readPrefixes(of, 4)
    } catch (cause) {
      throw updateError((cause as Error).message, 'invalidNetwork', 'reset', undefined, cause)
    }
  }
  const withdrawn = prefixesOf(new Reader(withdrawnBytes))
  const found = readAttributes(attributeBytes, dialect, dropsRoutes)
  const announced = prefixesOf(r)
  const faults = [...found.faults, ...missing(found, announced.length > 0)]
  // Without any prefix the affected routes are unknown (RFC 7606 section 5.2).
  const severe = faults.find(error => error.reaction === 'withdraw')
  if (
    severe !== undefined &&
    !dropsRoutes &&
    found.announces &&
    announced.length === 0 &&
    !found.codes.has(attributeCodes.mpReach)
  )
    throw new WireFault('BAD_UPDATE', severe.message, severe.notification, 'reset', { cause: severe })
  return { message: { type: 'update', withdrawn, attributes: mergeAs4(found, dialect), announced }, faults }
}

interface Found {
  /** Codes of all attributes, malformed ones included. */
  readonly codes: ReadonlySet<number>
  /** Whether there is an attribute other than MP_UNREACH_NLRI, or a truncated one. */
  readonly announces: boolean
  readonly known: KnownAttributes
  readonly unknown: readonly Unknown[]
  readonly faults: readonly WireFault[]
}

function readAttributes(bytes: Uint8Array, dialect: Dialect, dropsRoutes: boolean): Found {
  const r = new Reader(bytes)
  const codes = new Set<number>()
  let announces = false
  const known: Partial<Record<Name, unknown>> = {}
  const unknown: Unknown[] = []
  const faults: WireFault[] = []
  const record = (error: WireFault): void => {
    if (error.reaction === 'reset' && !dropsRoutes) throw error
    faults.push(error)
  }
  while (r.left > 0) {
    const attribute = readAttribute(r, bytes)
    announces ||= attribute?.code !== attributeCodes.mpUnreach
    if (attribute === undefined) {
      // RFC 7606 section 4: the prefixes after the attributes can still be read.
      record(updateError('its last attribute is cut off', 'malformedAttributeList', 'withdraw'))
      break
    }
    const { flags, code, value, whole } = attribute
    const [name, row] = byCode.get(code) ?? []
    if (codes.has(code)) {
      // RFC 7606 section 3 g
      const repeated = code === attributeCodes.mpReach || code === attributeCodes.mpUnreach
      record(
        updateError(
          `attribute ${code} comes twice`,
          'malformedAttributeList',
          repeated ? 'reset' : 'discard',
        ),
      )
      continue
    }
    codes.add(code)
    if (name === undefined || row === undefined) {
      if ((flags & attributeFlags.optional) === 0)
        record(
          updateError(
            `the well-known attribute ${code} is not known here`,
            'unrecognizedWellKnown',
            'reset',
            whole,
          ),
        )
      unknown.push({ flags: flags & ~attributeFlags.extendedLength, code, value })
      continue
    }
    const checked = attributeFlags.optional | attributeFlags.transitive
    if ((flags & checked) !== row.flags) {
      // RFC 7606 section 3 c. MP_REACH_NLRI is read nevertheless, as its prefixes have to be withdrawn.
      record(
        updateError(`its attribute ${name} has the flags ${flags & checked}`, 'flags', 'withdraw', whole),
      )
      if (row.onFault !== 'reset') continue
    }
    try {
      if (!row.fits(value.length, dialect))
        throw updateError(`its attribute ${name} has ${value.length} octets`, 'length', row.onFault, whole)
      const read = row.read(new Reader(value), dialect)
      if (read === undefined) unknown.push({ flags: flags & ~attributeFlags.extendedLength, code, value })
      else known[name] = read
    } catch (cause) {
      if (cause instanceof WireFault) record(cause)
      else
        record(
          updateError(
            `its attribute ${name}: ${(cause as Error).message}`,
            row.subcode,
            row.onFault,
            whole,
            cause,
          ),
        )
    }
  }
  return { codes, announces, known: known as KnownAttributes, unknown, faults }
}

interface RawAttribute extends Unknown {
  /** Flags, code, length and value. */
  readonly whole: Uint8Array
}

function readAttribute(r: Reader, bytes: Uint8Array): RawAttribute | undefined {
  const from = r.offset
  if (r.left < 3) return undefined
  const flags = r.u8()
  const code = r.u8()
  const extended = (flags & attributeFlags.extendedLength) !== 0
  if (extended && r.left < 2) return undefined
  const length = extended ? r.u16() : r.u8()
  if (length > r.left) return undefined
  const value = r.take(length)
  return { flags, code, value, whole: bytes.subarray(from, r.offset) }
}

/** Missing mandatory attributes (RFC 4271 section 5), handled by RFC 7606 section 3 d. */
function missing({ codes, known }: Found, announces: boolean): readonly WireFault[] {
  const wanted: Name[] = []
  if (announces || known.mpReach !== undefined) wanted.push('origin', 'asPath')
  if (announces) wanted.push('nextHop')
  return wanted
    .filter(name => !codes.has(attributeTable[name].code))
    .map(name =>
      updateError(
        `it lacks the attribute ${name}`,
        'missingWellKnown',
        'withdraw',
        Uint8Array.of(attributeTable[name].code),
      ),
    )
}

/** Merges the attributes of two-octet sessions (RFC 6793 section 4.2.3). */
function mergeAs4({ known, unknown }: Found, dialect: Dialect): Attributes {
  const { as4Path, as4Aggregator, ...attributes } = known
  const merged: { -readonly [Key in keyof Attributes]: Attributes[Key] } = attributes
  if (!dialect.fourOctetAs) {
    const { aggregator, asPath } = attributes
    const outdated = aggregator !== undefined && aggregator.as !== AS_TRANS && as4Aggregator !== undefined
    if (!outdated && aggregator !== undefined && as4Aggregator !== undefined)
      merged.aggregator = as4Aggregator
    if (!outdated && asPath !== undefined && as4Path !== undefined)
      merged.asPath = joinAsPaths(asPath, as4Path)
  }
  if (unknown.length > 0) merged.unknown = unknown
  return merged
}

/** Writes the message body. Throws `BAD_LENGTH` for a part of more than 65535 octets. */
export function writeUpdate(
  w: Writer,
  { withdrawn, attributes, announced }: UpdateMessage,
  dialect: Dialect,
): void {
  w.sized(16, () => writePrefixes(w, withdrawn))
  w.sized(16, () => writeAttributes(w, attributes, dialect))
  writePrefixes(w, announced)
}

/** Writes path attributes, each with its header. Throws `BAD_LENGTH` for an attribute of invalid size. */
export function writeAttributes(w: Writer, attributes: Attributes, dialect: Dialect): void {
  const known: KnownAttributes = dialect.fourOctetAs ? attributes : withAs4(attributes)
  for (const [name, row] of rows) {
    const value = known[name]
    if (value === undefined) continue
    const inside = new Writer()
    row.write(inside, value, dialect)
    if (!row.fits(inside.length, dialect))
      throw new CarillonError('BAD_LENGTH', `the attribute ${name} cannot have ${inside.length} octets`, {
        name,
      })
    writeAttribute(w, { flags: row.flags, code: row.code, value: inside.finish() })
  }
  for (const attribute of attributes.unknown ?? []) writeAttribute(w, attribute)
}

function withAs4(attributes: Attributes): KnownAttributes {
  const as4Path = as4PathOf(attributes.asPath ?? [])
  const { aggregator } = attributes
  return {
    ...attributes,
    ...(as4Path !== undefined && { as4Path }),
    ...(aggregator !== undefined && aggregator.as > 0xffff && { as4Aggregator: aggregator }),
  }
}

function writeAttribute(w: Writer, { flags, code, value }: Unknown): void {
  const long = value.length > 255
  w.u8((flags & ~attributeFlags.extendedLength) | (long ? attributeFlags.extendedLength : 0)).u8(code)
  w.sized(long ? 16 : 8, () => w.bytes(value))
}

/** The End-of-RIB marker of a family (RFC 4724 section 2). */
export function endOfRib(family: RouteFamily): UpdateMessage {
  const mpUnreach = { afi: afis[family], safi: safis.unicast, prefixes: [] }
  return { type: 'update', withdrawn: [], attributes: family === 'ipv4' ? {} : { mpUnreach }, announced: [] }
}

/** The family of an End-of-RIB marker; undefined for any other UPDATE, and for unsupported families. */
export function endOfRibFamily({ withdrawn, attributes, announced }: UpdateMessage): RouteFamily | undefined {
  if (withdrawn.length > 0 || announced.length > 0) return undefined
  const { mpUnreach, ...others } = attributes
  if (Object.values(others).some(value => value !== undefined)) return undefined
  if (mpUnreach === undefined) return 'ipv4'
  if (mpUnreach.prefixes.length > 0 || mpUnreach.safi !== safis.unicast) return undefined
  return mpUnreach.afi === afis.ipv6 ? 'ipv6' : mpUnreach.afi === afis.ipv4 ? 'ipv4' : undefined
}
