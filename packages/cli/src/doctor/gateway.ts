import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('gateway')

/** A default gateway. */
export interface GatewayFacts {
  readonly address: string
  readonly link: string
  /** Undefined if this process cannot find out. */
  readonly answers: boolean | undefined
}

/** Whether this host has a default gateway, with which an isolated node tests its own link. */
export function checkGateways(gateways: readonly GatewayFacts[]): readonly Finding[] {
  if (gateways.length === 0)
    return [
      finding(
        '',
        'warning',
        'no default gateway: this host cannot tell a failed peer from a failure of its own link',
        'add a default route on the link of the VIPs: ip route add default via ROUTER',
      ),
    ]
  return gateways.map(({ address, link, answers }) => {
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
}
