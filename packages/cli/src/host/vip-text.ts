// How users write a VIP, in a flag or in the file.
import { canonicalAddress } from '@carillon/runtime'
import { settingError } from '../setting-error.ts'
import type { HostVip } from './settings.ts'

/** The name must be a DNS label, and short enough to be part of a Service name. */
const dhcpName = /^dhcp6?:[a-z]([-a-z0-9]{0,50}[a-z0-9])?$/
const zone = /%([^\s/%,:]{1,15})(?=$|\/)/

/** Whether a canonical VIP is a name such as `dhcp:web`, whose IP a DHCP server assigns. */
export const isFromDhcp = (text: string): boolean => dhcpName.test(text)

/** The canonical form of an address or a `dhcp:` name; undefined for other text. */
export function canonical(text: string): string | undefined {
  const named = /^dhcp6?$/.test(text) ? `${text}:carillon` : text
  if (isFromDhcp(named)) return named
  return canonicalAddress(text.replace(zone, '').replace(/\/\d+$/, ''))
}

/** Converts keepalived's `192.168.1.240 dev eth0`, and a label such as `%eth0:1`. Undefined for any other mistake. */
function suggestZone(text: string): string | undefined {
  const [, address, name] = /^\s*([^\s%]+)(?:%|\s(?:.*\s)?dev\s+)([^\s:/]+)/.exec(text) ?? []
  if (address === undefined) return undefined
  const suggestion = `${address}%${name}`
  return canonical(suggestion) === undefined ? undefined : suggestion
}

function addressIn(setting: string, text: string): string {
  const address = canonical(text)
  if (address !== undefined) return address
  const suggestion = suggestZone(text)
  throw settingError(
    setting,
    text,
    suggestion === undefined
      ? 'expected an address, such as 192.168.1.240, or dhcp, or dhcp:web with a name of lower-case letters and digits'
      : `the interface follows a "%", without a label; did you mean ${suggestion}?`,
  )
}

/** Parses `192.0.2.1/24%eth0`. Throws `USAGE`. */
export function parseVip(
  setting: string,
  text: string,
): Pick<HostVip, 'address' | 'prefixLength' | 'interfaces'> {
  const address = addressIn(setting, text)
  const [, name] = zone.exec(text) ?? []
  const [, digits] = /\/(\d+)$/.exec(text.replace(zone, '')) ?? []
  const isUsable = digits !== undefined && Number(digits) <= (address.includes(':') ? 128 : 32)
  return {
    address,
    ...(isUsable && { prefixLength: Number(digits) }),
    ...(name !== undefined && { interfaces: [name] }),
  }
}
