import type { CarillonError } from '@carillon/runtime'
import { type ErrorContext, failure } from '../failure.ts'
import { type NetlinkMessage, readErrno, readErrorText } from './message.ts'

/** The error in an error or done message, with the kernel's explanation if there is one. Undefined for an acknowledgement. */
export function errorIn(
  message: NetlinkMessage,
  step: string,
  context: ErrorContext,
): CarillonError | undefined {
  const errno = readErrno(message)
  return errno < 0 ? failure(errno, step, { ...context, explanation: readErrorText(message) }) : undefined
}
