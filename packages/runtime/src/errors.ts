/** Machine-readable data about a failure, such as the object, field or errno. Never contains secrets. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean | undefined>>

/**
 * The error class of Carillon. `code` is stable, and documented in the `codes` export of its package.
 * `message` describes the failure, its location and the fix.
 */
export class CarillonError extends Error {
  override readonly name = 'CarillonError'
  readonly code: string
  readonly details: ErrorDetails

  constructor(code: string, message: string, details: ErrorDetails = {}, options?: ErrorOptions) {
    super(message, options)
    this.code = code
    this.details = details
  }
}

/** A registered symbol, because an announcer may come from another copy of this package. Its name must not change. */
const brand = Symbol.for('carillon.error')

/** `instanceof CarillonError` holds for the errors of every copy. Subclasses inherit this function, and keep the usual test. */
function hasInstance(this: unknown, value: unknown): boolean {
  if (this !== CarillonError) return Function.prototype[Symbol.hasInstance].call(this, value)
  return typeof value === 'object' && value !== null && brand in value
}

Object.defineProperty(CarillonError.prototype, brand, { value: true })
Object.defineProperty(CarillonError, Symbol.hasInstance, { value: hasInstance })

/** The error codes of core with their meanings. */
export const codes = {
  SHORT_READ: 'the packet ended before its last field',
  BAD_LENGTH: 'a length field does not match the data',
  BAD_ADDRESS: 'the text is not an IP address',
  BAD_RANGE: 'the text is neither a CIDR nor an address range',
  BAD_MANIFEST: 'the manifest is not valid YAML or JSON',
  SOURCE_UNREADABLE: 'the manifests or the informers cannot be read',
  NETWORK_UNSUPPORTED: 'this network does not support the operation',
  BAD_OPTIONS: 'an option is unknown or has an invalid value',
  CLAIM_FAILED: 'the claim function of a custom announcer failed or timed out; it is retried',
  THREAD_ENDED: 'the network worker thread exited; its components are restarted',
} as const satisfies Readonly<Record<string, string>>
