import type { AddressPlan, Plan } from '@carillon/model'
import { canonicalAddress } from '@carillon/runtime'
import { serviceNamed } from './health/check.ts'

/** Limits a health check or hook to one VIP or one Service. With neither, it applies to all. */
export interface VipSelector {
  /** In canonical text. */
  readonly address?: string | undefined
  /** `namespace/name` */
  readonly service?: string | undefined
  /** The Service stands for a configured VIP from DHCP, and exists only while that VIP has a lease. */
  readonly isFromDhcp?: boolean | undefined
}

/** Splits `192.0.2.1=TARGET` or `web=TARGET`. An IP may be written as for `--address`, with a prefix length and an interface. */
export function splitSelector(
  text: string,
): readonly [selector: { address?: string; service?: string }, target: string] {
  const [, prefix = '', target = ''] = /^([^=\s]+)=(.+)$/s.exec(text) ?? []
  const address = canonicalAddress(prefix.replace(/%[^/]+/, '').replace(/\/\d+$/, ''))
  if (address !== undefined) return [{ address }, target]
  return /^[a-z0-9][a-z0-9./-]*$/.test(prefix) ? [{ service: serviceNamed(prefix) }, target] : [{}, text]
}

/** Whether a selector matches a VIP. An empty selector matches every VIP. */
export const selects = (
  { address, service }: VipSelector,
  vip: Pick<AddressPlan, 'address' | 'services'>,
): boolean =>
  (address ?? vip.address) === vip.address && (service === undefined || vip.services.includes(service))

/** Whether the IP or Service of a selector exists. */
export const isMatched = ({ address, service }: VipSelector, plan: Plan): boolean =>
  (address === undefined || plan.addresses.has(address)) &&
  (service === undefined || plan.services.has(service))
