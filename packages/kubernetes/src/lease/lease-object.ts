import type { KubeObject } from '../client/object.ts'
import { fieldsOf } from '../fields.ts'
import type { LeaseRecord } from './elector.ts'

/** Reads a Lease. Missing fields mean that it is not held. */
export function readLease(object: KubeObject): LeaseRecord {
  const { metadata, spec } = object
  const { holderIdentity, leaseDurationSeconds, leaseTransitions, acquireTime, renewTime } = fieldsOf(spec)
  return {
    holder: typeof holderIdentity === 'string' ? holderIdentity : '',
    transitions: typeof leaseTransitions === 'number' ? leaseTransitions : 0,
    durationMs: typeof leaseDurationSeconds === 'number' ? leaseDurationSeconds * 1000 : 0,
    ...(typeof acquireTime === 'string' ? { acquireTime } : {}),
    ...(typeof renewTime === 'string' ? { renewTime } : {}),
    resourceVersion: metadata.resourceVersion ?? '',
    object,
  }
}

/** The `spec` of a Lease. */
export interface LeaseSpec {
  readonly holderIdentity: string
  readonly leaseDurationSeconds: number
  readonly acquireTime: string
  readonly renewTime: string
  readonly leaseTransitions: number
}

/** RFC 3339 with microseconds (Kubernetes: MicroTime). */
export const microTime = (date: Date): string => microTimeOf(date.getTime() * 1000)

/** Formats microseconds since the Unix epoch as a MicroTime. */
export const microTimeOf = (microseconds: number): string =>
  new Date(Math.floor(microseconds / 1000))
    .toISOString()
    .replace('Z', `${String(microseconds % 1000).padStart(3, '0')}Z`)

/** Parses a MicroTime to microseconds since the Unix epoch; 0 if it is invalid. */
export function microsecondsOf(microTime = ''): number {
  const [, second = '', fraction = ''] = /^([^.]+?)(?:\.(\d{1,6}))?Z$/.exec(microTime) ?? []
  const milliseconds = Date.parse(`${second}Z`)
  return Number.isNaN(milliseconds) ? 0 : milliseconds * 1000 + Number(fraction.padEnd(6, '0'))
}
