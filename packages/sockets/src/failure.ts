import { constants } from 'node:os'
import { CarillonError, type ErrorDetails } from '@carillon/runtime'

/** Describes an operation for its error messages. */
export interface ErrorContext {
  /** For example "UDP on 10.0.0.1:7946". */
  readonly operation: string
  /** The capability to recommend if permission is denied. */
  readonly needs?: 'CAP_NET_RAW' | 'CAP_NET_ADMIN' | 'CAP_NET_BIND_SERVICE'
  /** The kernel's own text for the error, which replaces the usual hint. */
  readonly explanation?: string | undefined
  readonly details?: ErrorDetails
}

// Where two names share a number, the first is used, as in Node.
const names = new Map<number, string>()
for (const [name, number] of Object.entries(constants.errno)) if (!names.has(number)) names.set(number, name)

/** The errno's name for a negative errno: `EPERM` for -1. */
export function errnoName(result: number): string {
  return names.get(-result) ?? `errno ${-result}`
}

/** The negative errno of a name that Node knows. */
export function errnoOf(name: keyof typeof constants.errno): number {
  return -constants.errno[name]
}

const hints: Readonly<Record<string, string>> = {
  EACCES: 'a security module denies access, or IPv6 is disabled on the interface (disable_ipv6)',
  ENOTSUP: 'this kernel lacks the feature, or its module',
  EADDRINUSE: 'another socket has this address and port',
  EADDRNOTAVAIL: 'the address is not assigned to this host',
  ENODEV: 'there is no such interface',
  ENXIO: 'the interface was removed',
  ENETDOWN: 'the interface is down',
  ENOPROTOOPT: 'this kernel lacks the option',
  EAFNOSUPPORT: 'this kernel lacks the address family',
  EMFILE: 'the process has too many open files (ulimit -n)',
  ECONNREFUSED: 'no program listens there',
  EHOSTUNREACH: 'the host does not answer',
  ENETUNREACH: 'there is no route to the destination',
  ETIMEDOUT: 'no response before the timeout',
}

/** The capability whose absence explains an error. Without CAP_NET_ADMIN, netlink fails with EPERM, never with EACCES. */
function missingCapability(errno: string, { needs, explanation }: ErrorContext): ErrorContext['needs'] {
  if (explanation !== undefined) return undefined
  return errno === 'EPERM' || (errno === 'EACCES' && needs !== 'CAP_NET_ADMIN') ? needs : undefined
}

function hint(errno: string, needs: ErrorContext['needs']): string {
  if (needs) {
    const bit = needs.toLowerCase()
    return (
      `${needs} is missing; run as root, add the capability to the pod or unit ` +
      `(capabilities.add: ["${needs.slice(4)}"], AmbientCapabilities=${needs}), or setcap ${bit}+ep on the node binary`
    )
  }
  return hints[errno] ?? 'the kernel refused'
}

/** Builds the error for an errno name. */
export function failureNamed(errno: string, step: string, context: ErrorContext): CarillonError {
  const missing = missingCapability(errno, context)
  const cause = context.explanation ?? hint(errno, missing)
  return new CarillonError(errno, `${context.operation}: ${step}: ${errno}, ${cause}`, {
    ...context.details,
    errno,
    step,
    opening: context.operation,
    ...(missing && { missing }),
  })
}

/** Builds the error for a negative errno. */
export const failure = (result: number, step: string, context: ErrorContext): CarillonError =>
  failureNamed(errnoName(result), step, context)

/** Returns a count, or throws for a negative errno. */
export function check(result: number, step: string, context: ErrorContext): number {
  if (result < 0) throw failure(result, step, context)
  return result
}

/** Rethrows a handler's error as an uncaught exception, so that the rest of the batch is still handled. */
export function throwLater(error: unknown): void {
  queueMicrotask(() => {
    throw error
  })
}

/** Resolves to the `CarillonError` that `done` rejects with, or to undefined on success. Rethrows other errors. */
export async function errorOf(done: Promise<unknown>): Promise<CarillonError | undefined> {
  try {
    await done
    return undefined
  } catch (error) {
    if (error instanceof CarillonError) return error
    throw error
  }
}
