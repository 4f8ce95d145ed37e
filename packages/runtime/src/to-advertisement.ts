// Not in the model package, which the network thread does not load.
import { canonicalAddress } from './address.ts'

/** The advertisement of a plain address: it has no Services, and the announcer's default options. */
interface PlainAdvertisement {
  readonly address: string
  readonly services: readonly never[]
  readonly options: Record<never, never>
}

/** Lets an announcer take a plain address in place of an advertisement. */
export function toAdvertisement<Advertisement extends object>(
  desired: Advertisement | string,
): Advertisement | PlainAdvertisement {
  if (typeof desired !== 'string') return desired
  // The announcer reports an invalid address in its status.
  return { address: canonicalAddress(desired) ?? desired, services: [], options: {} }
}
