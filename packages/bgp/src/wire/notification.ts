import { Reader, type Writer } from '@carillon/runtime'
import { attributeTable } from './attributes.ts'
import { notification } from './fault.ts'
import { afis, capabilityCodes, notificationCodes } from './iana.ts'
import type { NotificationMessage } from './message.ts'

/** Reads the message body (RFC 4271 section 4.5). */
export function readNotification(r: Reader): NotificationMessage {
  return { type: 'notification', code: r.u8(), subcode: r.u8(), data: r.rest() }
}

/** Writes the message body. */
export function writeNotification(w: Writer, { code, subcode, data }: NotificationMessage): void {
  w.u8(code).u8(subcode).bytes(data)
}

const { cease, header, open, update } = notificationCodes
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })
const MAX_TEXT = 255

const is = (message: NotificationMessage, code: number, ...subcodes: readonly number[]): boolean =>
  message.code === code && subcodes.includes(message.subcode)

/** A Cease with a text for the operator of the peer (RFC 9003), cut at 255 octets of UTF-8. */
export function shutdown(
  subcode: 'administrativeShutdown' | 'administrativeReset',
  text = '',
): NotificationMessage {
  const data = new Uint8Array(1 + MAX_TEXT)
  const { written } = encoder.encodeInto(text, data.subarray(1))
  data[0] = written
  return notification('cease', subcode, data.slice(0, 1 + written))
}

/** The text of a Cease (RFC 9003), without control characters. Undefined if there is none, or it is malformed. */
export function shutdownText(message: NotificationMessage): string | undefined {
  const { administrativeShutdown, administrativeReset } = cease.subcodes
  if (!is(message, cease.code, administrativeShutdown.code, administrativeReset.code)) return undefined
  const length = message.data[0] ?? 0
  if (length === 0 || length !== message.data.length - 1) return undefined
  try {
    const text = decoder.decode(message.data.subarray(1))
    return text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim() || undefined
  } catch {
    return undefined
  }
}

/**
 * A Hard Reset that contains another NOTIFICATION: the peer drops the routes in spite of graceful restart
 * (RFC 8538 section 3.1).
 */
export function hardReset(reason: NotificationMessage): NotificationMessage {
  return notification('cease', 'hardReset', Uint8Array.of(reason.code, reason.subcode, ...reason.data))
}

/** The NOTIFICATION in a Hard Reset; undefined for other messages, and for an empty one. */
export function hardResetReason(message: NotificationMessage): NotificationMessage | undefined {
  if (!is(message, cease.code, cease.subcodes.hardReset.code) || message.data.length < 2) return undefined
  return readNotification(new Reader(message.data))
}

const attributeNames = new Map(Object.entries(attributeTable).map(([name, { code }]) => [code, name]))
function attribute(code: number): string {
  const name = attributeNames.get(code)
  return name === undefined ? `attribute ${code}` : `attribute ${code} (${name})`
}

/** The capabilities that a NOTIFICATION lists (RFC 5492 section 5); none if the list is malformed. */
export function listedCapabilities(
  data: Uint8Array,
): readonly { readonly code: number; readonly value: Uint8Array }[] {
  const found: { code: number; value: Uint8Array }[] = []
  for (let at = 0; at < data.length;) {
    const end = at + 2 + (data[at + 1] ?? data.length)
    if (end > data.length) return []
    found.push({ code: data[at] as number, value: data.subarray(at + 2, end) })
    at = end
  }
  return found
}

/** As routers name them. */
const capabilityNames: Readonly<Record<keyof typeof capabilityCodes, string>> = {
  multiprotocol: 'address family',
  routeRefresh: 'route refresh',
  extendedNextHop: 'extended next hop',
  extendedMessage: 'extended message',
  role: 'role',
  gracefulRestart: 'graceful restart',
  fourOctetAs: '4-octet AS',
  enhancedRouteRefresh: 'enhanced route refresh',
  hostname: 'FQDN',
  linkLocalNextHop: 'link-local next hop',
}
const namesByCode = new Map(
  Object.entries(capabilityNames).map(([name, words]) => [
    capabilityCodes[name as keyof typeof capabilityCodes] as number,
    words,
  ]),
)
const familyNames = new Map<number, string>([
  [afis.ipv4, 'IPv4'],
  [afis.ipv6, 'IPv6'],
])

function capabilityText({ code, value }: ReturnType<typeof listedCapabilities>[number]): string {
  const family = code === capabilityCodes.multiprotocol ? familyNames.get(value[1] ?? 0) : undefined
  const words = family ?? namesByCode.get(code)
  return words === undefined ? `${code}` : `${code} (${words})`
}

/** Maximum number of capabilities listed in a description. */
const maxListed = 8

function capabilitiesText(data: Uint8Array): string {
  const listed = listedCapabilities(data)
  if (listed.length === 0) return hexOf(data)
  const shown = listed.slice(0, maxListed).map(capabilityText).join(', ')
  const more = listed.length > maxListed ? `, and ${listed.length - maxListed} more` : ''
  return `${listed.length === 1 ? 'capability' : 'capabilities'} ${shown}${more}`
}

const number = (bytes: Uint8Array): number => bytes.reduce((sum, byte) => sum * 256 + byte, 0)

/** How to describe the data of a NOTIFICATION: code, subcode, length if it is fixed, and the text. */
const details: readonly (readonly [number, number, number | undefined, (data: Uint8Array) => string])[] = [
  [header.code, header.subcodes.badLength.code, 2, data => `length ${number(data)}`],
  [header.code, header.subcodes.badType.code, 1, data => `type ${data[0]}`],
  [open.code, open.subcodes.unsupportedVersion.code, 2, data => `it speaks version ${number(data)}`],
  [open.code, open.subcodes.badPeerAs.code, 2, data => `AS ${number(data)}`],
  [open.code, open.subcodes.badPeerAs.code, 4, data => `AS ${number(data)}`],
  [open.code, open.subcodes.unacceptableHoldTime.code, 2, data => `${number(data)} s`],
  [open.code, open.subcodes.unsupportedCapability.code, undefined, capabilitiesText],
  [update.code, update.subcodes.missingWellKnown.code, 1, data => attribute(data[0] as number)],
  ...[2, 4, 5, 6, 8, 9].map(
    subcode =>
      [
        update.code,
        subcode,
        undefined,
        (data: Uint8Array) => (data.length < 2 ? hexOf(data) : attribute(data[1] as number)),
      ] as const,
  ),
  [
    cease.code,
    cease.subcodes.maximumPrefixes.code,
    7,
    data => `${number(data.subarray(3))} prefixes of AFI ${number(data.subarray(0, 2))}, SAFI ${data[2]}`,
  ],
]

const SHOWN = 32

function hexOf(data: Uint8Array): string {
  const hex = Array.from(data.subarray(0, SHOWN), byte => byte.toString(16).padStart(2, '0')).join('')
  return `data ${hex}${data.length > SHOWN ? '...' : ''}`
}

function dataOf(message: NotificationMessage): string | undefined {
  const text = shutdownText(message)
  if (text !== undefined) return `"${text}"`
  const { code, subcode, data } = message
  // A Cease without text may have a length octet of 0.
  if (data.length === 0 || (code === cease.code && data.length === 1 && data[0] === 0)) return undefined
  const row = details.find(
    ([a, b, length]) => a === code && b === subcode && (length === undefined || length === data.length),
  )
  return row === undefined ? hexOf(data) : row[3](data)
}

function titleOf({ code, subcode }: NotificationMessage): string {
  const known = Object.values(notificationCodes).find(entry => entry.code === code)
  if (known === undefined) return `error ${code}, subcode ${subcode}`
  const subcodes: readonly { readonly code: number; readonly words: string }[] = Object.values(known.subcodes)
  const named = subcodes.find(entry => entry.code === subcode)
  if (named === undefined) return `${known.words}: subcode ${subcode}`
  return subcode === 0 ? known.words : `${known.words}: ${named.words}`
}

/**
 * Describes a NOTIFICATION in one line: `Cease: Administrative Shutdown, "maintenance until 5"`. Unknown
 * codes and data are shown as numbers. Safe to print for any input from the peer.
 */
export function describeNotification(message: NotificationMessage): string {
  // One level only: a malicious peer could nest thousands.
  const reason = hardResetReason(message)
  const data = reason === undefined ? dataOf(message) : describePlain(reason)
  return data === undefined ? titleOf(message) : `${titleOf(message)}, ${data}`
}

function describePlain(message: NotificationMessage): string {
  const data = dataOf(message)
  return data === undefined ? titleOf(message) : `${titleOf(message)}, ${data}`
}
