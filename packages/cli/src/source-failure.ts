import type { SpeakerStatus } from '@carillon/core'
import type { SourceStatus } from '@carillon/kubernetes'
import { ago } from './time.ts'

/** Why the source is out of date, and since when. */
export interface SourceFailure {
  readonly since: string
  readonly message: string
}

/** Undefined while the source is up to date. */
export function sourceFailure({ failingSince, kinds }: SourceStatus): SourceFailure | undefined {
  if (failingSince === undefined) return undefined
  // Report the kind that caused the failure; optional kinds may be failing harmlessly.
  const failing = kinds.find(kind => kind.failing?.since === failingSince)?.failing
  return { since: failingSince, message: failing?.error.message ?? 'no response' }
}

export const apiOutageAdvice =
  'announcements and failover continue, but changes to Services and Pods are not seen; check the API server and the path to it'

/** Describes an outage of the API server, as a speaker in Kubernetes sees it. Undefined without one. */
export function apiOutage(
  status: SpeakerStatus & { readonly sourceFailure?: SourceFailure },
): string | undefined {
  const failure = status.sourceFailure
  if (!failure) return undefined
  return `${status.node} has been unable to watch the API server for ${ago(failure.since, status.now)}: ${failure.message}`
}
