// The Services of manifests are accepted locally by default, which needs CAP_NET_ADMIN. A host without Services must run without it.
import type { Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { type HostSettings, nameOf, type Values } from './settings.ts'

/** Whether the manifests have a Service that may get a VIP. */
export const hasServices = ({ services }: Snapshot): boolean =>
  services.some(({ spec }) => spec.type === 'LoadBalancer')

/** Whether the VIPs of a host become its local addresses. */
export const acceptsLocally = ({ accept = 'local' }: Values): boolean => accept === 'local'

/** The remedy for a host that cannot accept the traffic of its Services. */
export const acceptNoneAdvice = (settings: HostSettings): string =>
  `if this host delivers the traffic of its Services by itself, set ${nameOf(settings, 'accept')} to none`

/** Adds that remedy to the error of a start, if the default of `accept` has caused it. */
export function withAcceptAdvice(error: unknown, settings: HostSettings): unknown {
  if (!(error instanceof CarillonError)) return error
  if (error.code !== 'HOST_REFUSES' && error.details.missing !== 'CAP_NET_ADMIN') return error
  const message = `${error.message}; ${acceptNoneAdvice(settings)}`
  return new CarillonError(error.code, message, error.details, { cause: error })
}
