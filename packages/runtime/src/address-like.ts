/** An IP address or prefix: text, or an `Address4` or `Address6` of the package `ip-address`. */
export type AddressLike =
  string | { correctForm(): string; readonly subnetMask: number; readonly zone?: string }

/**
 * The text that `value` stands for, which the caller still validates. An object keeps its zone, and its prefix length unless that
 * is a host's. Objects are recognised by their shape, because the program may have its own copy of `ip-address`.
 * @throws TypeError that names the argument, for any other value.
 */
export function addressText(value: unknown, argumentName: string): string {
  if (typeof value === 'string') return value
  if (!isAddressObject(value))
    throw new TypeError(
      `${argumentName} must be an IP address as a string, an Address4 or an Address6; got ${value === null ? 'null' : typeof value}`,
    )
  const address: string = value.correctForm()
  const isHost: boolean = value.subnetMask === (address.includes(':') ? 128 : 32)
  return `${address}${value.zone ?? ''}${isHost ? '' : `/${value.subnetMask}`}`
}

/** Whether `value` has the shape of an `Address4` or `Address6`. */
export const isAddressObject = (value: unknown): value is Exclude<AddressLike, string> =>
  typeof value === 'object' &&
  value !== null &&
  typeof Reflect.get(value, 'correctForm') === 'function' &&
  typeof Reflect.get(value, 'subnetMask') === 'number'
