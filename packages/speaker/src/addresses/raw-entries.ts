import { addressText, checkArgument, isAddressObject, isList } from '@carillon/runtime/unstable'
import type { AddressInput } from '../virtual-address.ts'
import type { RawEntry } from './entry-reader.ts'

/** The argument of `setAddresses` as entries whose IPs are text. Invalid entries pass unchanged, and `EntryReader` reports them. */
export function rawEntries(addresses: Iterable<AddressInput>): readonly RawEntry[] {
  checkArgument(isList(addresses), 'addresses', "a list such as [{ address: '192.0.2.1' }]")
  return [...addresses].map(rawEntry)
}

function rawEntry(input: AddressInput): RawEntry {
  if (typeof input === 'string' || isAddressObject(input)) return { address: addressText(input, 'address') }
  const raw = input as RawEntry
  if (isAddressObject(raw?.address)) return { ...raw, address: addressText(raw.address, 'address') }
  if (!Array.isArray(raw?.addresses) || !raw.addresses.some(isAddressObject)) return raw
  return {
    ...raw,
    addresses: raw.addresses.map(ip => (isAddressObject(ip) ? addressText(ip, 'addresses') : ip)),
  }
}
