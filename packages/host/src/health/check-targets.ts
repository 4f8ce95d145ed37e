import { canonicalAddress } from '@carillon/runtime'

/** The IP addresses that a URL, a command or a file of probes mentions, in canonical text. */
export function addressesIn(text: string): readonly string[] {
  const ipv4 = text.match(/(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/g) ?? []
  const ipv6 = text.match(/(?<![\w:])[\da-f]*:[\da-f:]+/gi) ?? []
  return [...new Set([...ipv4, ...ipv6].flatMap(word => canonicalAddress(word) ?? []))]
}

/** Whether the text of a check is a URL, and not a command or a file of probes. */
export const isCheckUrl = (text: string): boolean => /^(?:https?|tcp):/.test(text)

/** The IP to which a URL check connects, in canonical text. Undefined for a host name, and for any other check. */
export function urlAddressOf(text: string): string | undefined {
  if (!isCheckUrl(text) || !URL.canParse(text)) return undefined
  return canonicalAddress(new URL(text).hostname.replace(/^\[|\]$/g, ''))
}

/** Why a check must not connect to a layer 2 VIP that it guards. */
export const selfCheckMessage = (address: string): string =>
  `a check of the VIP ${address} tests its owner, not this host, so a failed host can take the VIP back: check localhost or the server's process instead`
