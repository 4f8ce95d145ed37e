import { familyOf } from '@carillon/runtime'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('gateway')

/** A default gateway. */
export interface GatewayFacts {
  readonly address: string
  readonly link: string
  /** Undefined if this process cannot find out. */
  readonly answers: boolean | undefined
}

const missingIpv6 = finding(
  '',
  'warning',
  'no IPv6 default gateway: for its IPv6 VIPs, this host cannot tell a failed peer from a failure of its own link',
  'add a default route on the link of the VIPs: ip -6 route add default via ROUTER',
)

/**
 * Whether this host has a default gateway, with which an isolated node tests its own link.
 *
 * @param vips the layer 2 VIPs
 */
export function checkGateways(
  gateways: readonly GatewayFacts[],
  vips: readonly string[] = [],
): readonly Finding[] {
  if (gateways.length === 0)
    return [
      finding(
        '',
        'warning',
        'no default gateway: this host cannot tell a failed peer from a failure of its own link',
        'add a default route on the link of the VIPs: ip route add default via ROUTER',
      ),
    ]
  const results = gateways.map(({ address, link, answers }) => {
    if (answers === undefined)
      return finding(address, 'skipped', `the default gateway on ${link} was not probed`)
    if (answers) return finding(address, 'ok', `the default gateway answers on ${link}`)
    return finding(
      address,
      'warning',
      `the default gateway does not answer on ${link}`,
      `check the router, the cable and switch port of ${link}, and the address in the default route`,
    )
  })
  const needsIpv6 = vips.some(vip => familyOf(vip) === 6)
  const hasIpv6 = gateways.some(({ address }) => familyOf(address) === 6)
  return needsIpv6 && !hasIpv6 ? [...results, missingIpv6] : results
}
