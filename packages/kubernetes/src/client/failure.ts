import { CarillonError, type ErrorDetails } from '@carillon/runtime'
import { isFields } from '../fields.ts'
import { type Action, describeAction, describeObject } from './action.ts'
import { resourceName } from './resource-type.ts'

/** The fields of `metav1.Status` that are read. */
interface Status {
  readonly message?: string
  readonly reason?: string
  readonly details?: {
    readonly name?: string
    readonly kind?: string
    readonly retryAfterSeconds?: number
    /** The reason of the first cause, such as `ResourceVersionTooLarge`. */
    readonly cause?: string
  }
}

/** Reads a `metav1.Status`; empty for anything else. */
function statusOf(body: unknown): Status {
  if (!isFields(body)) return {}
  const { message, reason, details } = body
  const from = isFields(details) ? details : {}
  const [cause] = Array.isArray(from.causes) ? from.causes : []
  return {
    ...(typeof message === 'string' ? { message } : {}),
    ...(typeof reason === 'string' ? { reason } : {}),
    details: {
      ...(typeof from.name === 'string' ? { name: from.name } : {}),
      ...(typeof from.kind === 'string' ? { kind: from.kind } : {}),
      ...(typeof from.retryAfterSeconds === 'number' ? { retryAfterSeconds: from.retryAfterSeconds } : {}),
      ...(isFields(cause) && typeof cause.reason === 'string' ? { cause: cause.reason } : {}),
    },
  }
}

/** The longest `Retry-After` that is obeyed. */
const maxRetryAfterMs = 60_000

/** The delay that the response requests, in milliseconds. Kubernetes sends `Retry-After` in seconds only. */
function retryAfter(status: Status, header: string | undefined): number | undefined {
  const seconds = header !== undefined && /^\d+$/.test(header) ? Number(header) : undefined
  const waitSeconds = seconds ?? status.details?.retryAfterSeconds
  return waitSeconds === undefined ? undefined : Math.min(Math.max(0, waitSeconds * 1000), maxRetryAfterMs)
}

/** HTTP status codes for a request that has to be changed before it is sent again. */
const invalidCodes: ReadonlySet<number> = new Set([400, 413, 415, 422])

/** Matches a denial by an admission webhook or policy, which may use any status code. */
const deniedByAdmission = /\b(admission webhook|ValidatingAdmissionPolicy) .* denied (the )?request\b/s

/** Matches a denial by the API server's authorizer: `User "x" cannot patch resource "services/status"`. */
const deniedByAuthorizer = /\bUser ".*" (groups .*)?cannot \w+ /s

/**
 * Whether a 403 means a missing RBAC permission, which affects all objects of the kind. Otherwise admission
 * denied only this object: a webhook, a policy, a quota, or a terminating namespace.
 */
const lacksPermission = ({ verb }: Action, reported: string): boolean =>
  verb === 'get' || verb === 'list' || verb === 'watch' || deniedByAuthorizer.test(reported)

/** Whether admission denied one object; other objects of the kind are unaffected. The same request may succeed later. */
export const isRefusedObject = (error: unknown): error is CarillonError =>
  error instanceof CarillonError && error.details.refused === 'object'

/** Whether the account lacks a permission. */
export const isMissingPermission = (error: unknown): error is CarillonError =>
  error instanceof CarillonError && error.code === 'API_FORBIDDEN' && !isRefusedObject(error)

/**
 * Builds the error for an unsuccessful response.
 *
 * @param code the HTTP status, or the `code` of a `metav1.Status` in a watch
 * @param body the parsed body, or its text if it is not JSON
 * @param header the value of `Retry-After`
 */
export function failureOf(action: Action, code: number, body: unknown, header?: string): CarillonError {
  const status = statusOf(body)
  const reported = status.message ?? (typeof body === 'string' ? body.trim().slice(0, 200) : '')
  const because = reported === '' ? '' : `: ${reported}`
  const operation = describeAction(action)
  const wait = retryAfter(status, header)
  const details: ErrorDetails = {
    verb: action.verb,
    resource: resourceName(action.type),
    namespace: action.namespace,
    name: action.name,
    status: code,
    reason: status.reason,
    cause: status.details?.cause,
    retryAfterMs: wait,
  }
  const error = (name: string, message: string): CarillonError => new CarillonError(name, message, details)
  const denied = deniedByAdmission.test(reported)
  if (denied || (code === 403 && !lacksPermission(action, reported))) {
    const name = invalidCodes.has(code) ? 'API_INVALID' : 'API_FORBIDDEN'
    return new CarillonError(name, `cannot ${operation}: the API server refuses this object${because}`, {
      ...details,
      refused: 'object',
    })
  }
  if (code === 410 || status.reason === 'Expired' || status.reason === 'Gone')
    return error('API_GONE', `cannot ${operation}: the resource version is too old${because}`)
  // A 500 or 504 may also carry `Retry-After`.
  if (code === 429 || (code >= 500 && wait !== undefined)) {
    const when = wait === undefined ? 'later' : `in ${wait / 1000} s`
    return error('API_BUSY', `cannot ${operation} now: the API server is busy, retry ${when}${because}`)
  }
  switch (code) {
    case 401:
      return error(
        'API_UNAUTHORIZED',
        `cannot ${operation}: the API server does not accept the credentials${because}`,
      )
    case 403:
      return error(
        'API_FORBIDDEN',
        `may not ${operation}: grant the account the verb "${action.verb}" on this resource in RBAC${because}`,
      )
    case 404:
      // The Status names a missing object, but has no name if the resource type is unknown.
      if (action.name !== undefined && status.details?.name !== undefined)
        return error('API_NOT_FOUND', `cannot ${operation}: there is no such object`)
      if (status.details?.kind === 'namespaces')
        return error(
          'API_NOT_FOUND',
          `cannot ${operation}: there is no namespace ${status.details.name ?? ''}`,
        )
      return error(
        'API_NO_SUCH_RESOURCE',
        `cannot ${operation}: the API server does not know this resource; install its CustomResourceDefinition`,
      )
    case 409:
      if (status.reason === 'AlreadyExists')
        return error('API_EXISTS', `cannot ${operation}: an object of this name exists already`)
      return error('API_CONFLICT', `cannot ${operation}: the object was modified concurrently${because}`)
    default:
      if (invalidCodes.has(code))
        return error(
          'API_INVALID',
          `cannot ${operation}: the API server rejected the request as invalid${because}`,
        )
      return error('API_FAILED', `cannot ${operation}: the API server returned ${code}${because}`)
  }
}

/** Error codes of Node.js for certificates that are not trusted. */
const untrusted =
  /^(CERT_|ERR_TLS_CERT|UNABLE_TO_|SELF_SIGNED_CERT|DEPTH_ZERO|INVALID_CA|INVALID_PURPOSE|HOSTNAME_MISMATCH|PATH_LENGTH|ERR_SSL_)/

const errnoMessages: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection reset',
  ETIMEDOUT: 'connection timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ENOTFOUND: 'host name not found in DNS',
  EAI_AGAIN: 'temporary DNS failure',
}

/** The error for a failed connection; it names the server. */
export function connectionFailure(action: Action, server: string, cause: unknown): CarillonError {
  if (cause instanceof CarillonError) return cause
  const errno = (cause as NodeJS.ErrnoException | undefined)?.code
  const reported = cause instanceof Error ? cause.message : String(cause)
  const details = { verb: action.verb, resource: resourceName(action.type), server, errno }
  const operation = describeAction(action)
  if (errno !== undefined && untrusted.test(errno)) {
    return new CarillonError(
      'API_UNTRUSTED',
      `cannot ${operation}: the certificate of ${server} is not trusted: ${reported}`,
      details,
      { cause },
    )
  }
  const why = (errno !== undefined && errnoMessages[errno]) || reported
  return new CarillonError(
    'API_UNREACHABLE',
    `cannot ${operation}: ${server} is unreachable: ${why}`,
    details,
    {
      cause,
    },
  )
}

export const timeout = (action: Action, server: string, ms: number): CarillonError =>
  new CarillonError(
    'API_TIMEOUT',
    `cannot ${describeAction(action)}: ${server} did not respond within ${Math.round(ms / 100) / 10} s`,
    { verb: action.verb, resource: resourceName(action.type), server },
  )

export const cancelled = (action: Action): CarillonError =>
  new CarillonError('API_CANCELLED', `${describeAction(action)} was cancelled`, {
    verb: action.verb,
    resource: resourceName(action.type),
  })

/** The response violates the API. */
export const badResponse = (action: Action, why: string): CarillonError =>
  new CarillonError('API_BAD_ANSWER', `cannot ${describeAction(action)}: ${why}`, {
    verb: action.verb,
    resource: resourceName(action.type),
    object: describeObject(action),
  })

/** Returns a `CarillonError` unchanged, and wraps any other error as `API_BAD_ANSWER`. `context` starts its message. */
export function asFailure(error: unknown, context: string): CarillonError {
  if (error instanceof CarillonError) return error
  return new CarillonError('API_BAD_ANSWER', `${context}: ${String(error)}`, {}, { cause: error })
}
