import { CarillonError, type ErrorDetails } from '@carillon/runtime'
import { isRecord } from '@carillon/runtime/unstable'

/** The fields of an error response. `fails` is the error message. */
export function encodeFailure(error: unknown): Readonly<Record<string, unknown>> {
  const fails = error instanceof Error ? error.message : textOf(error)
  return { fails, error: isRecord(error) ? propertiesOf(error) : undefined }
}

/** The `ANSWER_FAILED` error for an error response. Its cause is a copy of the handler's error, without the stack. */
export function decodeFailure(member: string, fails: unknown, error: unknown): CarillonError {
  const message = textOf(fails)
  const properties = propertiesOf(isRecord(error) ? error : {})
  const { code } = properties
  return new CarillonError(
    'ANSWER_FAILED',
    `${member} failed to handle the request: ${message}`,
    code === undefined ? { member } : { member, code },
    { cause: Object.assign(new Error(message), properties) },
  )
}

interface ErrorProperties {
  readonly name?: string
  readonly code?: string | number
  readonly details?: ErrorDetails
}

/** Keeps only primitive details, which are always serializable. */
const propertiesOf = ({ name, code, details }: Readonly<Record<string, unknown>>): ErrorProperties => ({
  ...(typeof name === 'string' && { name }),
  ...((typeof code === 'string' || typeof code === 'number') && { code }),
  ...(isRecord(details) && { details: Object.fromEntries(Object.entries(details).filter(isPrimitive)) }),
})

const isPrimitive = (entry: [string, unknown]): entry is [string, string | number | boolean] =>
  ['string', 'number', 'boolean'].includes(typeof entry[1])

function textOf(value: unknown): string {
  try {
    return String(value)
  } catch {
    // An object without a usable `toString`.
    return 'unknown error'
  }
}
