// Not in the model package, which the network thread does not load.
import { canonicalAddress } from './address.ts'
import { type AddressLike, addressText, isAddressObject } from './address-like.ts'
import { checkArgument } from './argument-checks.ts'

/** The advertisement of a plain address: it has no Services, and the announcer's default options. */
interface PlainAdvertisement {
  readonly address: string
  readonly services: readonly never[]
  readonly options: Record<never, never>
}

/** Lets an announcer take plain addresses in place of advertisements. Throws a `TypeError` for a value of another type. */
export function toAdvertisements<
  Advertisement extends { readonly address: string; readonly options: object },
>(desired: readonly (Advertisement | AddressLike)[]): readonly (Advertisement | PlainAdvertisement)[] {
  checkArgument(typeof desired?.map === 'function', 'announce: desired', 'an array of addresses')
  return desired.map((entry, at) => {
    // An `Address4` has a field `address` too.
    if (typeof entry !== 'object' || entry === null || isAddressObject(entry))
      return plain(entry, `announce: desired[${at}]`)
    if (typeof entry.address === 'string' && entry.options) return entry
    return {
      services: [],
      ...entry,
      options: entry.options ?? {},
      address: addressText(entry.address, `announce: desired[${at}].address`),
    }
  })
}

function plain(address: unknown, name: string): PlainAdvertisement {
  const text: string = addressText(address, name)
  // The announcer reports an invalid address in its status.
  return { address: canonicalAddress(text) ?? text, services: [], options: {} }
}
