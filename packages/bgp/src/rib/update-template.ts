import { type AddressBytes, Writer } from '@carillon/runtime'
import { writeHeader } from '../wire/header.ts'
import {
  type Attributes,
  afis,
  attributeCodes,
  attributeFlags,
  type Dialect,
  HEADER,
  type RouteFamily,
  safis,
} from '../wire/index.ts'
import { writeAttributes } from '../wire/update.ts'

/** An UPDATE without its prefixes: the bytes before and after them, and the length fields that count them. */
export interface UpdateTemplate {
  /** Includes the header. */
  readonly before: Uint8Array
  readonly after: Uint8Array
  /** 16-bit length fields in `before`: offset, and octets that they count besides the prefixes. */
  readonly lengths: readonly { readonly at: number; readonly plus: number }[]
}

const nothing = new Uint8Array(0)
const EXTENDED = attributeFlags.optional | attributeFlags.extendedLength
/** Offset of the path attributes in an UPDATE that withdraws nothing. */
const ATTRIBUTES = HEADER + 4
/** Offset of the first attribute's value. */
const VALUE = ATTRIBUTES + 4

function template(
  before: (w: Writer) => void,
  after: Uint8Array,
  lengths: (size: number) => UpdateTemplate['lengths'],
): UpdateTemplate {
  const w = new Writer().bytes(new Uint8Array(HEADER))
  before(w)
  const bytes = w.finish()
  writeHeader(bytes, 'update')
  return { before: bytes, after, lengths: lengths(bytes.length) }
}

/** For prefixes in MP_REACH_NLRI or MP_UNREACH_NLRI, which comes first. */
const multiprotocol = (code: number, head: (w: Writer) => void, others: Uint8Array): UpdateTemplate =>
  template(
    w => {
      w.u16(0).u16(0).u8(EXTENDED).u8(code).u16(0)
      head(w)
    },
    others,
    size => [
      { at: HEADER + 2, plus: size - ATTRIBUTES + others.length },
      { at: ATTRIBUTES + 2, plus: size - VALUE },
    ],
  )

/**
 * Template of an UPDATE that announces prefixes. IPv4 prefixes go in the NLRI field at the end (RFC 4271
 * section 4.3). IPv6 prefixes, and IPv4 prefixes with an IPv6 next hop (RFC 8950), go in MP_REACH_NLRI.
 * Throws `BAD_LENGTH` for an attribute of invalid size.
 */
export function announcement(
  family: RouteFamily,
  nextHops: readonly AddressBytes[],
  attributes: Attributes,
  dialect: Dialect,
): UpdateTemplate {
  const [nextHop] = nextHops
  const w = new Writer()
  if (family === 'ipv4' && nextHop?.length === 4) {
    writeAttributes(w, { ...attributes, nextHop }, dialect)
    return template(
      out => out.u16(0).sized(16, () => out.bytes(w.finish())),
      nothing,
      () => [],
    )
  }
  writeAttributes(w, attributes, dialect)
  return multiprotocol(
    attributeCodes.mpReach,
    out => {
      out
        .u16(afis[family])
        .u8(safis.unicast)
        .sized(8, () => {
          for (const hop of nextHops) out.bytes(hop)
        })
      out.u8(0)
    },
    w.finish(),
  )
}

/** An UPDATE that withdraws prefixes: in MP_UNREACH_NLRI where `announcement` uses MP_REACH_NLRI. */
export function withdrawal(family: RouteFamily, nextHops: readonly AddressBytes[]): UpdateTemplate {
  if (family === 'ipv4' && nextHops[0]?.length !== 16)
    return template(
      w => w.u16(0),
      new Uint8Array(2),
      () => [{ at: HEADER, plus: 0 }],
    )
  return multiprotocol(attributeCodes.mpUnreach, w => w.u16(afis[family]).u8(safis.unicast), nothing)
}
