import { canonicalAddress } from '@carillon/runtime'

/** The IP addresses that a URL, a command or a file of probes mentions, in canonical text. */
export function addressesIn(text: string): readonly string[] {
  const ipv4 = text.match(/(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/g) ?? []
  const ipv6 = text.match(/(?<![\w:])[\da-f]*:[\da-f:]+/gi) ?? []
  return [...new Set([...ipv4, ...ipv6].flatMap(word => canonicalAddress(word) ?? []))]
}
