import type { NamespacedName } from '@carillon/runtime/unstable'

/** Guesses whether a pool of a speaker's status stands for the VIPs of a host. The status of 1.0.0-rc.1 has no origin. */
export const isGeneratedPool = (pool: string | null): boolean => /^host-addresses(-|$)/.test(pool ?? '')

/** `namespace/name`, or the key of an embedded speaker's address, which has no namespace. */
export const serviceName = ({ namespace, name }: NamespacedName): string =>
  namespace === '' ? name : `${namespace}/${name}`

interface Named extends NamespacedName {
  readonly pool: string | null
  readonly addresses: readonly string[]
  readonly refusedVip?: string
}

/** The IP of a VIP from `--address` or the configuration file. Undefined for a Service that the user has written. */
export const hostVipOf = ({ pool, addresses, refusedVip }: Named): string | undefined =>
  isGeneratedPool(pool) ? addresses[0] : refusedVip

/** What the user calls a Service. Generated names mean nothing to the user, so that is the IP. */
export const displayName = (service: Named): string => hostVipOf(service) ?? serviceName(service)

/** Returns a function that turns the `namespace/name` of one of these Services into its `displayName`. */
export function displayNames(services: readonly Named[]): (key: string) => string {
  const names = new Map(
    services.map(service => [`${service.namespace}/${service.name}`, displayName(service)]),
  )
  return key => names.get(key) ?? key
}

/** The name of a sync group without the default namespace. `--sync-group` names a group after its first VIP. */
export const groupName = (key: string): string => key.replace(/^default\//, '')
