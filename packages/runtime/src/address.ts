import { Address6 } from 'ip-address'
import { CarillonError } from './errors.ts'

/** An address family: IPv4 or IPv6. */
export type Family = 4 | 6

/** An IP address as bytes: 4 of them or 16. Compare as text (`formatAddress`) or byte by byte. */
export type AddressBytes = Uint8Array

const v4Text = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/

/** `Address4` takes four times as long, which slows down plans of thousands of VIPs. */
function parseV4(text: string): Uint8Array | undefined {
  const match = v4Text.exec(text)
  if (!match) return undefined
  const bytes = new Uint8Array(4)
  for (let i = 0; i < 4; i++) {
    const part = match[i + 1] as string
    // Leading zeros are refused, as in Go's net package: some programs read them as octal.
    if (part.length > 1 && part.startsWith('0')) return undefined
    const value = Number(part)
    if (value > 255) return undefined
    bytes[i] = value
  }
  return bytes
}

function parseV6(text: string): Uint8Array | undefined {
  // `Address6` also accepts zones and prefix lengths.
  if (!/^[\da-f:.]+$/i.test(text)) return undefined
  let groups: readonly string[]
  try {
    groups = new Address6(text).parsedAddress
  } catch {
    return undefined
  }
  const bytes = new Uint8Array(16)
  for (let i = 0; i < 8; i++) {
    const word = Number.parseInt(groups[i] as string, 16)
    bytes[2 * i] = word >>> 8
    bytes[2 * i + 1] = word & 0xff
  }
  return bytes
}

/**
 * Parses an IPv4 or IPv6 literal (no zone, no prefix length). An IPv4-mapped IPv6 literal gives the IPv4
 * address, as Go's `net.IP` does, so that one address has one text. Returns undefined for anything else.
 */
export function tryParseAddress(text: string): AddressBytes | undefined {
  const bytes = text.includes(':') ? parseV6(text) : parseV4(text)
  return bytes && unmap(bytes)
}

/** As `tryParseAddress`, but throws `BAD_ADDRESS`. */
export function parseAddress(text: string): AddressBytes {
  const bytes = tryParseAddress(text)
  if (!bytes) throw new CarillonError('BAD_ADDRESS', `"${text}" is not an IP address`, { text })
  return bytes
}

/** The IPv4 address inside an IPv4-mapped IPv6 address; any other address as it is. */
export function unmap(bytes: AddressBytes): AddressBytes {
  if (bytes.length !== 16) return bytes
  for (let i = 0; i < 10; i++) if (bytes[i] !== 0) return bytes
  return bytes[10] === 0xff && bytes[11] === 0xff ? bytes.subarray(12) : bytes
}

/** The family of an address, as bytes or as text. */
export function familyOf(address: AddressBytes | string): Family {
  if (typeof address === 'string') return address.includes(':') ? 6 : 4
  return address.length === 4 ? 4 : 6
}

/** Canonical text: dotted quad, or RFC 5952 (lower case, the first longest run of zero words as "::"). */
export function formatAddress(bytes: AddressBytes): string {
  // `Address4` is constructed from this same text.
  if (bytes.length === 4) return `${bytes[0]}.${bytes[1]}.${bytes[2]}.${bytes[3]}`
  const groups: string[] = []
  for (let i = 0; i < 16; i += 2)
    groups.push((((bytes[i] as number) << 8) | (bytes[i + 1] as number)).toString(16))
  return new Address6(groups.join(':')).correctForm()
}

/** The canonical text of an address in any spelling; undefined when it is not an address. */
export function canonicalAddress(text: string): string | undefined {
  const bytes = tryParseAddress(text)
  const canonical = bytes && formatAddress(bytes)
  // Return the input string if it is canonical, to avoid keeping a copy for each of thousands of addresses.
  return canonical === text ? text : canonical
}

/** Byte order; an IPv4 address comes before any IPv6 address. */
export function compareAddresses(a: AddressBytes, b: AddressBytes): number {
  if (a.length !== b.length) return a.length - b.length
  for (let i = 0; i < a.length; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return 0
}

/** The first address of the block that contains `address`. */
export function maskAddress(address: AddressBytes, prefixLength: number): AddressBytes {
  const out = address.slice()
  for (let i = 0; i < out.length; i++) {
    const bits = Math.min(8, Math.max(0, prefixLength - 8 * i))
    out[i] = (out[i] as number) & (0xff << (8 - bits))
  }
  return out
}

/** Parses a colon-separated MAC address. Returns undefined for invalid text. */
export function tryParseMac(text: string): Uint8Array | undefined {
  if (!/^[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}$/.test(text)) return undefined
  return Uint8Array.from(text.split(':'), part => Number.parseInt(part, 16))
}

/** `02:00:00:00:00:01` */
export function formatMac(bytes: Uint8Array): string {
  let text = ''
  for (const byte of bytes) text += `${text && ':'}${byte < 16 ? '0' : ''}${byte.toString(16)}`
  return text
}

/** `10.0.0.1:80`, `[2001:db8::1]:80` */
export function formatEndpoint({
  address,
  port,
}: {
  readonly address: string
  readonly port: number
}): string {
  return familyOf(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`
}

/** Neither multicast, broadcast, unspecified, loopback nor "this network". */
export function isUnicast(bytes: AddressBytes): boolean {
  const first = bytes[0] as number
  if (bytes.length === 4)
    return first !== 0 && first !== 127 && (first < 224 || (first >= 240 && bytes.some(b => b !== 255)))
  return first !== 0xff && bytes.subarray(0, 15).some(byte => byte !== 0)
}
