import type { Advertisement, AnnouncementStatus } from '@carillon/model'
import { CarillonError, familyOf, tryParseAddress } from '@carillon/runtime'
import { isUnicast, sameList } from '@carillon/runtime/unstable'
import { readInterfaces } from './options.ts'
import { OwnedAddress } from './owned.ts'
import type { Protocol } from './protocol.ts'

/** A validated advertisement and its last status. */
export interface DesiredAddress {
  readonly advertisement: Advertisement
  /** Undefined if the advertisement is invalid; see `rejection`. */
  readonly owned: OwnedAddress | undefined
  readonly rejection: CarillonError | undefined
  /** The last reported status; undefined before the first. */
  status: AnnouncementStatus | undefined
}

/** Validates an advertisement; `known` is its previous state. */
export function readAdvertisement(
  { name, family }: Protocol,
  advertisement: Advertisement,
  known: DesiredAddress | undefined,
): DesiredAddress {
  const { address } = advertisement
  const status = known?.status
  const reject = (code: string, why: string): DesiredAddress => {
    const rejection = new CarillonError(code, `${address} cannot be announced by ${name}: ${why}`, {
      address,
    })
    return { advertisement, owned: undefined, rejection, status }
  }
  const bytes = tryParseAddress(address)
  if (!bytes) return reject('NOT_ANNOUNCEABLE', 'it is not an IP address')
  if (familyOf(bytes) !== family) return reject('NOT_ANNOUNCEABLE', 'it is of the other address family')
  if (!isUnicast(bytes)) return reject('NOT_ANNOUNCEABLE', 'it is not a unicast address')
  const interfaces = readInterfaces(advertisement.options.interfaces)
  if (!interfaces) return reject('BAD_OPTIONS', "options.interfaces must be 'all' or a list of names")
  const owned = known?.owned ?? new OwnedAddress(address, interfaces, bytes)
  owned.interfaces = interfaces
  return { advertisement, owned, rejection: undefined, status }
}

/** Whether two advertisements of an address select the same interfaces. */
export function sameInterfaces(a: Advertisement, b: Advertisement): boolean {
  if (a === b) return true
  const x = a.options.interfaces
  const y = b.options.interfaces
  return Array.isArray(x) && Array.isArray(y) ? sameList(x, y) : x === y
}
