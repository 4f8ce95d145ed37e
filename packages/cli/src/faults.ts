import type { AddressFault, ServiceStatus, SpeakerStatus } from '@carillon/core'
import { type Printer, paint } from './terminal.ts'

/** Why clients may not reach an address, and what to do about it. */
export const faultText = ({ message, advice }: AddressFault): string => `${message}; ${advice}`

/** The node or MAC address that keeps an address because its elected owner is isolated and defers to it. */
export const leftTo = (
  { addresses, owner }: Pick<ServiceStatus, 'addresses' | 'owner'>,
  faults: readonly AddressFault[] = [],
): string | undefined =>
  faults.find(({ address, node }) => node === owner && addresses.includes(address))?.leftTo

/** Maximum number of faults to print. */
const maxLines = 20

/** One line for each reason why clients may be unable to reach an address. A cause that affects many addresses is printed once. */
export function faultLines(
  { faults = [], moreFaults = 0 }: Pick<SpeakerStatus, 'faults' | 'moreFaults'>,
  terminal: Printer,
): readonly string[] {
  const label = paint(terminal, 'red', 'fault')
  const texts = [...new Set(faults.map(faultText))]
  const more = moreFaults + Math.max(0, texts.length - maxLines)
  return [
    ...texts.slice(0, maxLines).map(text => `${label}: ${text}`),
    ...(more === 0 ? [] : [`${label}: and ${more} more`]),
  ]
}
